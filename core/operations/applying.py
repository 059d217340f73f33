"""Applies the user's manifests, after showing what the server would make of them."""

from __future__ import annotations

import asyncio
import hashlib
import json
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Any

from core.api.live.writing import Manifests, WritePreview
from core.api.objects import Kind, Target
from core.api.operations import Finished, Unconfirmed
from core.kube.client.api import Cluster, Object
from core.kube.objects.editing import path_of, require_namespace
from core.kube.writes.applying import applied, defined_kind, kind_of, send_checked, send_manifest
from core.kube.writes.changes import Change
from core.kube.writes.content import authored
from core.operations.commands import apply_line
from core.operations.connections import ClusterClient, ClusterConnections
from core.operations.guards.checking import ActionCheck
from core.operations.guards.whole_objects import check_changes
from core.operations.home import JournalWriter, NewEntry
from core.operations.journaling import recording
from core.operations.releases.managers import find_managers
from core.operations.undo.keeping import Keeper, Kept
from core.support.errors import NotFound, Refusal, Trouble

_NAMED = 6
"""The number of objects that the journal names."""

_UNTRIED = "not checked by the server, because {} does not exist yet"


@dataclass(frozen=True, slots=True)
class _Planned:
    """A manifest and what it changes; `needs` is another one without which the server cannot try it."""

    manifest: Object
    change: Change
    needs: str = ""


class Apply:
    """Implements `ApplyApi`."""

    def __init__(
        self, connections: ClusterConnections, journal: JournalWriter, check: ActionCheck, keeper: Keeper
    ) -> None:
        self._connections = connections
        self._journal = journal
        self._check = check
        self._keeper = keeper

    async def preview(self, manifests: Manifests) -> WritePreview:
        client = await self._connections.client(manifests.cluster)
        plan = await self._plan(client, manifests)
        changes = await asyncio.gather(*(_with_managers(client, planned.change) for planned in plan))
        refusal = "" if _changing(plan) else "nothing would change"
        return WritePreview(tuple(change.shown() for change in changes), refusal, _state(client.cluster, plan))

    async def perform(self, manifests: Manifests, state: str, confirmed: Collection[str] = ()) -> Finished:
        client = await self._connections.client(manifests.cluster)
        plan = await self._plan(client, manifests)
        if _state(client.cluster, plan) != state:
            raise Refusal("an object has changed since its differences were shown", fix="apply it again")
        changing = _changing(plan)
        await check_changes(self._check, [planned.change for planned in changing], confirmed)
        ref, subject = manifests.cluster, _subject([planned.change.target for planned in changing])
        new = NewEntry("apply", ref.environment, ref.cluster, subject, apply_line(manifests))
        async with recording(self._journal, new) as entry:
            async with self._keeper.keeping(new, entry) as kept:
                await _write(client.cluster, changing, kept)
            entry.text = kept.described(_summary([planned.change for planned in plan]))
        return Finished(entry.text, len(changing), 0, kept.id)

    async def _plan(self, client: ClusterClient, manifests: Manifests) -> list[_Planned]:
        """The objects in the order in which they are applied, each as the server would store it."""
        cluster = client.cluster
        plan = await asyncio.gather(*(_located(cluster, manifests, manifest) for manifest in manifests.objects))
        _require_each_once(plan)
        plan = await _with_namespaces(cluster, manifests, plan)
        # Not even a dry run is sent to a read-only place.
        await self._check.check_writable("apply", manifests.cluster)
        plan = await asyncio.gather(*(_tried(cluster, planned) for planned in plan))
        with suppress(Unconfirmed):
            await check_changes(self._check, [planned.change for planned in _changing(plan)])
        return sorted(plan, key=lambda planned: planned.change.order)


def _changing(plan: Sequence[_Planned]) -> list[_Planned]:
    return [planned for planned in plan if planned.change.verb != "keep"]


async def _located(cluster: Cluster, manifests: Manifests, written: Mapping[str, Any]) -> _Planned:
    """A manifest with its kind and its namespace, and with the object that has its name now."""
    served = await kind_of(cluster, written)
    kind = served or defined_kind(manifests.objects, written)
    if kind is None:
        raise Refusal(f"the cluster has no kind {written['kind']} in {written['apiVersion']}", where=cluster.name)
    manifest = _placed(written, kind, manifests.namespace)
    place = manifest["metadata"]["name"], manifest["metadata"].get("namespace", "")
    target = Target(manifests.cluster, kind, *place, origin=cluster.origin)
    current = await cluster.get(path_of(target)) if served else None
    if current is not None and "deletionTimestamp" in current["metadata"]:
        raise Refusal(f"{target} is being deleted", where=cluster.name, fix="apply it when it is gone")
    change = Change("apply" if current else "create", target, current, manifest)
    return _Planned(manifest, change, "" if served else "the definition")


def _placed(written: Mapping[str, Any], kind: Kind, namespace: str) -> Object:
    """The manifest in its namespace, without what a copy of a live object has of the server's bookkeeping."""
    manifest = applied(written)
    named = manifest["metadata"].pop("namespace", None)
    manifest["metadata"] |= {"namespace": named or namespace} if kind.namespaced else {}
    return manifest


def _require_each_once(plan: Sequence[_Planned]) -> None:
    seen: set[tuple[str, str, str]] = set()
    for target in (planned.change.target for planned in plan):
        if (key := (target.kind.id, target.namespace, target.name)) in seen:
            raise Refusal(f"{target} occurs twice", fix="keep one of them")
        seen.add(key)


async def _with_namespaces(cluster: Cluster, manifests: Manifests, plan: Sequence[_Planned]) -> list[_Planned]:
    """Mark the objects whose namespace comes with them; any other namespace must exist."""
    created = [planned.change.target for planned in plan if planned.change.verb == "create"]
    coming = {target.name for target in created if target.kind.id == "namespaces"}
    for namespace in sorted({target.namespace for target in created} - coming - {""}):
        try:
            await require_namespace(cluster, manifests.cluster, namespace)
        except NotFound as absent:
            raise Refusal(absent.what, where=absent.where, fix="add it to the manifests") from None
    return [replace(each, needs="the namespace") if each.change.target.namespace in coming else each for each in plan]


async def _tried(cluster: Cluster, planned: _Planned) -> _Planned:
    change = planned.change
    if planned.needs:
        return replace(planned, change=replace(change, warnings=(_UNTRIED.format(planned.needs),)))
    try:
        after = await send_manifest(cluster, change.target, planned.manifest, dry_run=True)
    except Refusal as refusal:
        raise Refusal(refusal.what, where=str(change.target)) from None
    return replace(planned, change=replace(change, after=after))


async def _with_managers(client: ClusterClient, change: Change) -> Change:
    """Add what would revert the change."""
    managers = await find_managers(client, change.target, "edit") if change.verb == "change" else ()
    return replace(change, warnings=(*change.warnings, *(f"{manager.name} {manager.effect}" for manager in managers)))


def _state(cluster: Cluster, plan: Sequence[_Planned]) -> str:
    objects = [planned.change.before for planned in plan]
    states = [(current["metadata"]["uid"], authored(current)) if current else None for current in objects]
    return hashlib.sha256(json.dumps([cluster.origin, states], sort_keys=True).encode()).hexdigest()


async def _write(cluster: Cluster, plan: Sequence[_Planned], kept: Kept) -> None:
    for number, planned in enumerate(plan):
        try:
            kept.add(cluster, await send_checked(cluster, planned.change, planned.manifest))
        except Trouble as trouble:
            fix = f"{number} of {len(plan)} objects were applied before it, which can be undone" if number else ""
            raise Trouble(trouble.what, where=str(planned.change.target), fix=fix) from None


def _subject(targets: Sequence[Target]) -> str:
    more = f" and {len(targets) - _NAMED} more" if len(targets) > _NAMED else ""
    return ", ".join(map(str, targets[:_NAMED])) + more


def _summary(changes: Sequence[Change]) -> str:
    words = {"create": "created", "change": "changed", "keep": "unchanged"}
    if len(changes) == 1:
        return f"{changes[0].target} {words[changes[0].verb]}"
    counts = {word: sum(change.verb == verb for change in changes) for verb, word in words.items()}
    return "applied: " + ", ".join(f"{count} {word}" for word, count in counts.items() if count)
