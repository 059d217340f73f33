"""Compares each undone object with a copy that was read, apart from the product's own, before its action."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import AsyncIterator, Sequence
from contextlib import nullcontext
from dataclasses import replace
from typing import Any

import yaml

from core.api.backend import ConsoleApi
from core.api.objects import Target
from core.support.errors import Trouble

_UNDOABLE = ("scale", "cordon", "uncordon", "label", "set-image", "hold", "suspend", "undo", "delete")
"""The beginnings of the ids of the actions that are compared."""

Copies = dict[Target, Any]


class UndoObserver:
    """Adds to `faults` if an undo leaves an object otherwise than it was."""

    def __init__(self, backend: ConsoleApi, faults: list[str], counts: Counter[str]) -> None:
        self._live, self._faults, self._counts = backend.live, faults, counts
        self._perform, self._undo = backend.live.perform, backend.undo.perform
        self._copies: dict[str, Copies] = {}
        self._scaling = asyncio.Lock()
        vars(backend.live)["perform"], vars(backend.undo)["perform"] = self._copy_first, self._compare_afterwards

    async def _copy_first(self, action: str, targets: Sequence[Target], *arguments: Any) -> AsyncIterator[Any]:
        async with self._scaling if action.startswith("scale") else nullcontext():
            copies = await self._read(targets) if action.startswith(_UNDOABLE) else {}
            async for update in self._perform(action, targets, *arguments):
                self._copies[getattr(update, "undo", "")] = copies
                yield update

    async def _compare_afterwards(self, id: str, *arguments: Any) -> Any:
        # The next `+` needs no confirmation, so it could come between the undo and the second copy.
        async with self._scaling:
            finished = await self._undo(id, *arguments)
            before = self._copies.get(id, {})
            after = await self._read(list(before))
        self._counts["undo"] += 1
        for target, now in after.items():
            self._counts["undo compared"] += 1
            if now != before[target]:
                self._faults.append(f"{target} was {before[target]}, and after its undo is {now}")
        return finished

    async def _read(self, targets: Sequence[Target]) -> Copies:
        """Without those that are gone, or whose cluster does not answer just now."""
        copies: Copies = {}
        for target in (replace(target, uid="") for target in targets):
            try:
                copies[target] = _declared(await self._live.yaml(target, reveal=True))
            except Trouble:
                self._counts["unread copies"] += 1
        return copies


def _declared(text: str) -> Any:
    """An object without what its server and controllers write; a Job repeats its uid."""
    manifest = yaml.safe_load(text.replace(yaml.safe_load(text)["metadata"].get("uid", "UID"), "UID"))
    for name in ("taints", "volumeName", "claimRef", "ephemeralContainers"):
        manifest.get("spec", {}).pop(name, None)
    # An Event's `eventTime: null` means the same as none.
    fields = {name: part for name, part in manifest.items() if name not in ("status", "metadata") and part is not None}
    return fields | {"labels": manifest["metadata"].get("labels") or {}}
