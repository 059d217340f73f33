"""Sends requests from a machine."""

from __future__ import annotations

import json
import math
import shlex
from collections.abc import Sequence
from functools import cache
from pathlib import Path

from core.machines.ssh.connection import Connection
from core.support import visitor
from core.support.errors import Trouble
from core.support.visitor import Answer, Request

_START_SECONDS = 10.0


async def ask_from(connection: Connection, requests: Sequence[Request]) -> list[Answer]:
    """The answers that a gateway or a Docker host gets, both of which have Python. Raises `Trouble` if it fails."""
    if not requests:
        return []
    batches = math.ceil(len(requests) / visitor.AT_ONCE)
    patience = _START_SECONDS + batches * max(request.timeout for request in requests)
    completed = await connection.run(_command(), stdin=json.dumps(requests), timeout=patience)
    try:
        return [Answer(*fields) for fields in json.loads(completed.stdout)]
    except (ValueError, TypeError) as error:
        raise Trouble(f"the answers to our requests cannot be read: {error}", where=connection.name) from None


@cache
def _command() -> str:
    source = Path(visitor.__file__).read_text(encoding="utf-8")
    return f"{source.splitlines()[0]}\nexec python3 -I -S -c {shlex.quote(source)}"
