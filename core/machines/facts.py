"""Gathers a machine's facts in one read-only round trip."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from core.machines.facts_parser import parse_facts, parse_host_facts, requests
from core.machines.observed import Facts, GatheredFacts, HostFacts
from core.machines.scripts import script
from core.machines.ssh.connection import Connection
from core.machines.ssh.errors import last_lines
from core.machines.state import DesiredState, combine
from core.support.errors import Trouble
from core.support.shared_requests import BatchedRequests

_FACTS = script("facts.sh")

_TIMEOUT = 270
"""The timeout in seconds, just below a step's deadline.

A node's first answer takes long, because it has the checksums of 700 MB of programs.
"""


async def gather(connection: Connection, desired: DesiredState) -> Facts:
    """Gather the facts that the desired state refers to, together with those of other pending requests.

    Only one request per machine runs at a time; this one starts after the call.

    Raises:
        Trouble: the machine's systemd or shell returns unexpected output.
        Unreachable: the connection was lost.
    """
    return (await _requests(connection).answer(desired)).state


async def gather_host(connection: Connection) -> HostFacts:
    """Gather the facts about the machine itself with the next request.

    Raises:
        Trouble: the output is not that of a Linux machine.
        Unreachable: the connection was lost.
    """
    gathered = await _requests(connection).answer(None)
    if gathered.host is None:
        raise _unexpected_output(connection, ValueError("the facts about the host are missing"))
    return gathered.host


def _requests(connection: Connection) -> BatchedRequests[DesiredState | None, GatheredFacts]:
    if connection.fact_requests is None:
        connection.fact_requests = BatchedRequests(partial(_gather, connection))
    return connection.fact_requests


async def _gather(connection: Connection, states: Sequence[DesiredState | None]) -> GatheredFacts:
    """Run one request for all desired states; None asks for the facts about the machine itself."""
    desired = combine([state for state in states if state is not None])
    host, checksums = None in states, connection.checksums
    output = await _run_script(connection, "\n".join([*requests(desired, checksums), *(["host"] if host else [])]))
    try:
        state, machine = checksums.complete(parse_facts(desired, output)), parse_host_facts(output) if host else None
    except (ValueError, KeyError) as error:
        raise _unexpected_output(connection, error) from error
    return await _gather(connection, states) if state is None else GatheredFacts(state, machine)


async def _run_script(connection: Connection, request: str) -> str:
    completed = await connection.feed(_FACTS, [f"{request}\n".encode()], timeout=_TIMEOUT)
    if completed.status:
        error_output = last_lines(completed.stderr, 3)
        raise Trouble(f"its facts cannot be read (status {completed.status}): {error_output}", where=connection.name)
    return completed.stdout


def _unexpected_output(connection: Connection, error: Exception) -> Trouble:
    return Trouble(
        f"unexpected output while gathering its facts: {error}", where=connection.name, fix="use a Debian-based machine"
    )
