"""Records the changes that open tables observe, for the timelines of later sessions.

Every table has it, so what interprets and stores changes is imported only when there are some.
"""

from __future__ import annotations

import asyncio
import time
from pathlib import Path
from typing import Any

from core.api.objects import ClusterRef, Kind
from core.support.errors import Trouble

_SAVE_SECONDS = 5.0
_MOST_NOTED = 5000
"""More changes than these between two savings are not kept: then a cluster is being built or removed."""

Noted = tuple[float, ClusterRef, Kind, Any, Any]
"""The time, the cluster, the kind, and the object before and after; None if it was deleted."""


class TableRecorder:
    """Notes changes at once, and interprets and stores them later in a thread."""

    def __init__(self, home: Path) -> None:
        self._home = home
        self._noted: list[Noted] = []
        self._saving: asyncio.Task[None] | None = None

    def note(self, cluster: ClusterRef, kind: Kind, before: Any, after: Any) -> None:
        """Note a change of an object if a timeline would show it."""
        if not _is_relevant(kind, before, after) or len(self._noted) >= _MOST_NOTED:
            return
        self._noted.append((time.time(), cluster, kind, before, after))
        if self._saving is None or self._saving.done():
            self._saving = asyncio.create_task(self._save_soon())

    async def close(self) -> None:
        """Store what was noted last."""
        if self._saving is not None:
            self._saving.cancel()
            await asyncio.gather(self._saving, return_exceptions=True)
        await self._save()

    async def _save_soon(self) -> None:
        while self._noted:
            await asyncio.sleep(_SAVE_SECONDS)
            await self._save()

    async def _save(self) -> None:
        noted, self._noted = self._noted, []
        if noted:
            await asyncio.to_thread(_store, self._home, noted)


def _is_relevant(kind: Kind, before: Any, after: Any) -> bool:
    """Whether two versions of an object differ in what a timeline shows."""
    if kind.built_in == "Event":
        return False
    if after is None:
        return not before.metadata.owner_references
    if kind.built_in == "Pod":
        return bool(after.status.restarts > before.status.restarts)
    if kind.built_in == "Node":
        return bool(before.spec.unschedulable != after.spec.unschedulable)
    # Rows of server-side tables have no specification.
    return hasattr(after, "spec") and before.metadata.generation != after.metadata.generation


def _store(home: Path, noted: list[Noted]) -> None:
    from core.kube.changes.row_changes import row_changes
    from core.operations.changes.records import packed
    from core.store.change_history import ChangeHistory

    memory = ChangeHistory(home)
    try:
        for cluster in {note[1] for note in noted}:
            changes = [change for note in noted if note[1] == cluster for change in row_changes(*note)]
            memory.add(str(cluster), map(packed, changes))
    except Trouble:
        # The timeline reports a file that cannot be used; tables work without it.
        return
    finally:
        memory.close()
