"""The interface of an interactive terminal session, local or remote."""

from __future__ import annotations

from collections.abc import AsyncIterator
from typing import Protocol


class Terminal(Protocol):
    """An interactive command in a container."""

    def output(self) -> AsyncIterator[bytes]:
        """The output of the command, until it ends."""
        ...

    async def write(self, data: bytes) -> None: ...

    async def resize(self, columns: int, rows: int) -> None: ...

    @property
    def status(self) -> int | None:
        """The exit status, None while the command runs."""
        ...
