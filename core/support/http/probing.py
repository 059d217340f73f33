"""The agent's probe, for an event loop on this computer."""

from __future__ import annotations

from collections.abc import Sequence

from core.agent.common.probe import Answer, Request, ask
from core.agent.common.threads import in_thread


async def ask_all(requests: Sequence[Request]) -> list[Answer]:
    """The answers, in the order of the requests."""
    return await in_thread(lambda: _ask(requests)) if requests else []


def _ask(requests: Sequence[Request]) -> list[Answer]:
    from core.support.http.trust import client_tls

    return ask(requests, client_tls() if any(request.verify for request in requests) else None)
