"""Checks whether an endpoint is reachable from this computer."""

from __future__ import annotations

from core.agent.common.probe import SILENT, Request
from core.api.status import EndpointStatus
from core.api.views import Reachability
from core.support.http.probing import ask_all

_TIMEOUT_SECONDS = 3.0
"""An address that does not answer within this time is unreachable."""

_INTERNAL_SCOPES = {"host": "only from within", "internal": "only in its cluster"}


async def reachability(endpoint: EndpointStatus) -> Reachability:
    """Knock at a TCP endpoint; other endpoints cannot be checked from here."""
    if endpoint.scope in _INTERNAL_SCOPES:
        return Reachability(None, None, _INTERNAL_SCOPES[endpoint.scope])
    if endpoint.protocol.lower() != "tcp":
        return Reachability(None, None, "UDP is not checked")
    if endpoint.simulated and not endpoint.address.startswith("127."):
        return Reachability(None, None, "the name is simulated: ask a gateway for it")
    (answer,) = await ask_all([Request(endpoint.address, endpoint.port, timeout=_TIMEOUT_SECONDS)])
    if answer.error:
        return Reachability(
            False, None, f"{SILENT} in {_TIMEOUT_SECONDS:.0f} s" if answer.error == SILENT else answer.error
        )
    return Reachability(True, answer.seconds, f"answers in {answer.seconds * 1000:.0f} ms")
