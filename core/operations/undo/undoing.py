"""Takes kept actions back."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace

from core.api.live.writing import REVERT, Undoable, WritePreview
from core.api.operations import Finished, Unconfirmed
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.client.errors import Conflict, Forbidden
from core.kube.objects.editing import field_at, path_of, require_namespace
from core.kube.writes.changes import Change
from core.kube.writes.content import authored
from core.kube.writes.contents import read_contents
from core.kube.writes.sending import send
from core.operations.connections import ClusterConnections, client_of
from core.operations.guards.checking import ActionCheck
from core.operations.guards.whole_objects import check_changes
from core.operations.home import JournalWriter, NewEntry
from core.operations.journaling import recording
from core.operations.undo.keeping import Keeper, Kept, identity_of
from core.operations.undo.records import Record, Summary, present_uid, undone_among
from core.operations.undo.reversals import mirrored, reversal, with_volume
from core.support.errors import NotFound, Refusal, Trouble

_ATTEMPTS = 10
"""A controller that writes the status between a read and a write makes the server refuse that write."""


@dataclass(frozen=True, slots=True)
class _Step:
    """A kept change, the uid that its object has by now, and the changes that take it back; its own is the last."""

    original: Change
    uid: str
    back: Sequence[Change]


class Undo:
    """Implements `UndoApi`."""

    def __init__(
        self, connections: ClusterConnections, journal: JournalWriter, check: ActionCheck, keeper: Keeper
    ) -> None:
        self._connections = connections
        self._journal = journal
        self._check = check
        self._keeper = keeper

    async def find(self) -> Sequence[Undoable]:
        summaries = await self._summaries()
        undone, own = undone_among(summaries), self._keeper.own
        return [_undoable(name, summary, name in undone, name in own) for name, summary in summaries.items()]

    async def preview(self, id: str) -> WritePreview:
        record = Record.decode(await self._keeper.store.read(id))
        try:
            changes = _changes_of(await self._plan(id, record))
            with suppress(Unconfirmed):
                await check_changes(self._check, changes)
        except Forbidden as refusal:
            # Whoever may no longer read an object does not get it from here either.
            return WritePreview((), str(refusal))
        except Refusal as refusal:
            return WritePreview(tuple(mirrored(change).shown() for change in record.changes), str(refusal))
        return WritePreview(tuple(change.shown() for change in changes))

    async def perform(self, id: str, confirmed: Collection[str] = ()) -> Finished:
        steps = await self._plan(id, Record.decode(await self._keeper.store.read(id)))
        await check_changes(self._check, _changes_of(steps), confirmed)
        summary = (await self._summaries())[id]
        new = NewEntry(REVERT, summary.environment, summary.cluster, summary.subject)
        async with recording(self._journal, new) as entry:
            async with self._keeper.keeping(new, entry) as kept:
                warnings = await self._take_back(steps, kept)
                kept.undoes = id
            entry.text = kept.described("; ".join([f"undone: {summary.action} of {summary.subject}", *warnings]))
        return Finished(entry.text, len(steps), 0)

    async def _summaries(self) -> Mapping[str, Summary]:
        summaries = {}
        for name, text in (await self._keeper.store.summaries()).items():
            # A damaged record costs its own undo, and no other.
            with suppress(ValueError, TypeError):
                summaries[name] = Summary.decode(text)
        return summaries

    async def _cluster(self, change: Change) -> Cluster:
        return (await client_of(self._connections, change.target)).cluster

    async def _plan(self, id: str, record: Record) -> list[_Step]:
        """What is left to take back, in its order; reads only."""
        summaries = await self._summaries()
        steps = await asyncio.gather(*(self._step(change, summaries) for change in record.changes))
        steps = sorted((step for step in steps if step.back[-1].verb != "keep"), key=lambda step: step.back[-1].order)
        if not steps:
            raise Refusal("it has been undone" if id in undone_among(summaries) else "everything is as before already")
        await self._require_places(steps, record)
        await self._require_nothing_added(steps)
        return steps

    async def _step(self, change: Change, summaries: Mapping[str, Summary]) -> _Step:
        uid = present_uid((change.after or change.before or {})["metadata"]["uid"], summaries)
        return _Step(change, uid, await _reversed(await self._cluster(change), change, uid))

    async def _require_places(self, steps: Sequence[_Step], record: Record) -> None:
        """A deleted object has no uid to compare, so its cluster and its namespace are checked instead."""
        created = [step.back[-1] for step in steps if step.back[-1].verb == "create"]
        coming = {(back.target.cluster, back.target.name) for back in created if back.target.kind.id == "namespaces"}
        for (ref, namespace), back in {(back.target.cluster, back.target.namespace): back for back in created}.items():
            cluster, former = await self._cluster(back), record.clusters.get(str(ref))
            if former and await identity_of(cluster) not in ("", former):
                raise Refusal(f"{ref} is another cluster than the one in which {back.target} was deleted")
            try:
                if namespace and (ref, namespace) not in coming:
                    await require_namespace(cluster, ref, namespace)
            except NotFound:
                raise Refusal(f"the namespace of {back.target} has been deleted since") from None

    async def _require_nothing_added(self, steps: Sequence[_Step]) -> None:
        """A namespace or a definition would take along what others have put into it."""
        leaving = {step.uid: step.back[-1] for step in steps if step.back[-1].verb == "delete"}
        for back in leaving.values():
            for target, _ in (await read_contents(await self._cluster(back), back.target)).objects:
                if target.uid not in leaving and (target.kind.id, target.name) != ("serviceaccounts", "default"):
                    raise Refusal(f"{target} has been created since, and would be deleted with {back.target}")

    async def _take_back(self, steps: Sequence[_Step], kept: Kept) -> list[str]:
        """Make the changes one after another; returns what has unexpectedly not come back as it was."""
        warnings: list[str] = []
        for number, step in enumerate(steps):
            cluster = await self._cluster(step.original)
            try:
                written = await _write(cluster, step, kept)
            except Trouble as trouble:
                progress = f"{number} of {len(steps)} objects are as before: undo again for the rest"
                raise Trouble(trouble.what, where=trouble.where, fix=progress if number else trouble.fix) from None
            kept.add(cluster, replace(written, warnings=()))
            if written.verb == "create" and written.after is not None:
                kept.renewed[step.uid] = written.after["metadata"]["uid"]
            elif written.verb == "delete":
                kept.clusters[str(written.target.cluster)] = await identity_of(cluster)
            warnings += [f"{written.target}: {warning}" for warning in written.warnings]
        return warnings


def _undoable(name: str, summary: Summary, is_undone: bool, is_own: bool) -> Undoable:
    place = summary.environment, summary.cluster, summary.subject
    return Undoable(name, summary.time, summary.action, *place, summary.entry, is_undone, is_own)


def _changes_of(steps: Sequence[_Step]) -> list[Change]:
    return [change for step in steps for change in step.back]


async def _reversed(cluster: Cluster, change: Change, uid: str) -> list[Change]:
    back = reversal(change, await cluster.get(path_of(change.target)), uid)
    volume = field_at(change.before, ("spec", "volumeName"))
    if back.verb == "create" and change.target.kind.built_in == "PersistentVolumeClaim" and volume and change.before:
        return with_volume(back, change.before, await _volume(cluster, volume))
    return [back]


async def _volume(cluster: Cluster, name: str) -> Object | None:
    """A volume; a user who may not read it could not free it for the claim either."""
    with suppress(Forbidden):
        return await cluster.get(paths.item("v1", "persistentvolumes", None, name))
    return None


async def _write(cluster: Cluster, step: _Step, kept: Kept) -> Change:
    """Take one change back; after a conflict, the object is read and judged again."""
    changes = step.back
    for _ in range(_ATTEMPTS):
        try:
            return [change if change.verb == "keep" else await send(cluster, change) for change in changes][-1]
        except Conflict:
            changes = await _after_conflict(cluster, step, kept)
    raise Trouble(f"{step.original.target} changes too often", where=cluster.name, fix="try again")


async def _after_conflict(cluster: Cluster, step: _Step, kept: Kept) -> Sequence[Change]:
    back = step.back[-1]
    renewed = {change.target.name for change in kept.changes if change.target.kind.id == "namespaces"}
    if back.after and back.target.namespace in renewed and (current := await cluster.get(path_of(back.target))):
        # A controller has filled the new namespace faster, as with its default service account.
        return [replace(back, action="edit", before=current, after=authored(back.after))]
    return await _reversed(cluster, step.original, step.uid)
