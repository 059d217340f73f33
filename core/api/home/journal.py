"""The interface for the journal of operations."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol

from core.api.operations import JournalEntry, JournalQuery


class JournalApi(Protocol):
    """The record of who did what; entries outlive their environments."""

    async def find(self, query: JournalQuery) -> Sequence[JournalEntry]:
        """The matching entries, newest first."""
        ...
