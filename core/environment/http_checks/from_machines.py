"""Sends requests from a machine."""

from __future__ import annotations

import json
import math
from collections.abc import Sequence

from core.agent.common.probe import AT_ONCE, Answer, Request
from core.machines.agent import agent_command
from core.machines.ssh.connection import Connection
from core.support.errors import Trouble

_START_SECONDS = 10.0


async def ask_from(connection: Connection, requests: Sequence[Request]) -> list[Answer]:
    """The answers that a machine gets. Raises `Trouble` if it fails."""
    if not requests:
        return []
    batches = math.ceil(len(requests) / AT_ONCE)
    patience = _START_SECONDS + batches * max(request.timeout for request in requests)
    completed = await connection.run(
        await agent_command(connection, "probe"), stdin=json.dumps(requests), timeout=patience
    )
    try:
        return [Answer(*fields) for fields in json.loads(completed.stdout)]
    except (ValueError, TypeError) as error:
        raise Trouble(f"the answers to our requests cannot be read: {error}", where=connection.name) from None
