"""Fake undo and apply, with previews that tests control."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass, field, replace

from core.api.live.writing import Manifests, Undoable, WritePreview
from core.api.operations import Finished, Unconfirmed
from core.support.errors import NotFound


@dataclass
class FakeUndo:
    """Implements `UndoApi`; a guardrail asks for `to_type` if there is one."""

    kept: list[Undoable] = field(default_factory=list)
    shown: WritePreview = field(default_factory=lambda: WritePreview(()))
    to_type: str = ""

    async def find(self) -> Sequence[Undoable]:
        return self.kept

    async def preview(self, id: str) -> WritePreview:
        self._position(id)
        return self.shown

    async def perform(self, id: str, confirmed: Collection[str] = ()) -> Finished:
        position = self._position(id)
        if self.to_type and self.to_type not in confirmed:
            raise Unconfirmed("Edit", self.to_type)
        self.kept[position] = kept = replace(self.kept[position], is_undone=True)
        return Finished(f"undone: {kept.action} of {kept.subject}", 1, 0)

    def _position(self, id: str) -> int:
        if id not in (ids := [kept.id for kept in self.kept]):
            raise NotFound("this action is not kept")
        return ids.index(id)


@dataclass
class FakeApply:
    """Implements `ApplyApi`."""

    shown: WritePreview = field(default_factory=lambda: WritePreview(()))
    applied: list[Manifests] = field(default_factory=list)

    async def preview(self, manifests: Manifests) -> WritePreview:
        return self.shown

    async def perform(self, manifests: Manifests, state: str, confirmed: Collection[str] = ()) -> Finished:
        self.applied.append(manifests)
        return Finished("applied", len(manifests.objects), 0, "1")
