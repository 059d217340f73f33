"""The interface for the trash: the keys and snapshots of removed environments and clusters."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Protocol


@dataclass(frozen=True, slots=True)
class TrashListing:
    """An environment, or its `cluster` if only that was removed, as listed by `trash --json`.

    Times are in seconds since the epoch; `snapshots` are paths in the home.
    """

    id: str
    environment: str
    cluster: str | None
    reason: str
    time: float
    expires: float
    snapshots: tuple[str, ...]

    @property
    def subject(self) -> str:
        return f"cluster {self.environment}/{self.cluster}" if self.cluster else f"environment {self.environment}"


class TrashApi(Protocol):
    """Lists, restores and deletes entries by their ids.

    Raises (every method):
        NotFound: no entry has that id.
    """

    async def entries(self, name: str | None = None) -> Sequence[TrashListing]:
        """The entry with this id, or all of them, newest first."""
        ...

    async def restore(self, name: str) -> str:
        """Restore an entry; returns a message that says what to do next.

        Raises:
            Refusal: its name or its keys are in use, a run is active, or the environment is read-only.
        """
        ...

    async def empty(self, names: Sequence[str]) -> str:
        """Delete these entries permanently; returns a message."""
        ...
