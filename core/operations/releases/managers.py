"""Finds out what would revert a change of an object, where the source is, and whether it can be suspended."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace

from core.actions.managers import APPLICATION, HELM_RELEASE, NEXT_DEPLOYMENT, RESTORED_LATER, declared_managers
from core.api.live.releases import RELEASE, Manager
from core.api.objects import Target
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.diagnosis.objects import Autoscaler
from core.kube.objects.editing import path_of
from core.kube.rows import AnyRow, PodRow
from core.kube.rows.gitops import ApplicationRow, ChartTemplate, FluxRow, SourceReference
from core.kube.rows.status_text import pod_finished
from core.kube.tables.gitops import application_sources, is_automated, source_text
from core.operations.connections import ClusterClient
from core.support.errors import Trouble

_SCALINGS = frozenset({"scale", "scale-up", "scale-down"})
_REVERTED = _SCALINGS | {
    *("edit", "label", "set-image", "delete", "restart", "undo", "hold", "suspend", "rollback-release", "uninstall")
}
"""The actions that change what somebody may have declared."""

_KEPT = "manages this, and keeps a restart"
"""A restart adds an annotation that no source sets: all but an object's owner only restore what they apply."""


_REFUSED = "will fail to upgrade if its chart sets the same field"
"""The server refuses to apply a field that somebody else has changed, and Helm does not force it by default."""

_RECREATED = "will create it again with its next upgrade"


async def find_managers(client: ClusterClient, target: Target, action: str) -> Sequence[Manager]:
    """What would revert this action, or without one, everything that manages the object.

    What cannot be read is left out of the answer, because a warning must not stop an action.
    """
    if action and action not in _REVERTED:
        return ()
    if target.kind == RELEASE:
        return [replace(manager, effect=_effect(manager, action)) for manager in await _flux_owners(client, target)]
    row = target.row or await client.cluster.read(path_of(target), AnyRow)
    if action == "delete" and _is_left_over(row):
        return ()
    declared = declared_managers(replace(target, row=row))
    managers = await asyncio.gather(*(_with_details(client, manager, target) for manager in declared))
    managers = [replace(manager, effect=_effect(manager, action)) for manager in managers]
    return [*(await _scalers(client.cluster, target) if action in _SCALINGS else ()), *managers]


def _is_left_over(row: object) -> bool:
    """Whether the row is a finished pod that its owner has already counted or replaced."""
    return isinstance(row, PodRow) and pod_finished(row) and bool(row.metadata.owner_references)


def _effect(manager: Manager, action: str) -> str:
    """What the manager does after this action."""
    if action == "restart" and (manager.target is not None or manager.source):
        return _KEPT
    if action in ("delete", "uninstall"):
        is_release = manager.target is not None and manager.target.kind == RELEASE
        effect = NEXT_DEPLOYMENT if manager.effect == RESTORED_LATER else manager.effect
        return _RECREATED if is_release else effect.replace("revert this", "create it again")
    return manager.effect


async def managing_objects(client: ClusterClient, target: Target) -> list[Target]:
    """The objects that manage this one: of Flux, Argo CD or Helm."""
    return [manager.target for manager in await find_managers(client, target, "") if manager.target is not None]


async def _with_details(client: ClusterClient, manager: Manager, managed: Target) -> Manager:
    """The manager with its source and its state."""
    target = manager.target
    if target is None:
        return manager
    try:
        if target.kind == RELEASE:
            return replace(manager, effect=_REFUSED) if await _is_applied(client.cluster, managed) else manager
        # The cluster may serve another version of the kind.
        placed = replace(target, kind=await client.kinds.find(target.kind.id))
        if target.kind == APPLICATION:
            return await _application(client.cluster, manager, placed)
        return await _flux(client, manager, placed)
    except Trouble:
        return manager


async def _flux_owners(client: ClusterClient, release: Target) -> list[Manager]:
    """The HelmRelease of Flux that made a Helm release, which does not name it itself."""
    try:
        kind = await client.kinds.find(HELM_RELEASE.id)
        rows = await client.cluster.list(paths.collection(kind.version, kind.resource), FluxRow)
    except Trouble:
        return []
    owner_rows = [
        row
        for row in rows
        if (release.namespace, release.name)
        in {(candidate.namespace, candidate.name) for candidate in row.status.history}
    ]
    owners = [Target(release.cluster, kind, row.metadata.name, row.metadata.namespace) for row in owner_rows]
    managers = [
        Manager(f"Flux HelmRelease {candidate.namespace}/{candidate.name}", target=candidate) for candidate in owners
    ]
    return list(await asyncio.gather(*(_with_details(client, candidate, release) for candidate in managers)))


async def _is_applied(cluster: Cluster, target: Target) -> bool:
    """Whether Helm keeps the object by server-side apply, which version 4 does for new releases."""
    manifest = await cluster.get(path_of(target)) or {}
    managers = manifest.get("metadata", {}).get("managedFields") or ()
    return any((entry.get("manager"), entry.get("operation")) == ("helm", "Apply") for entry in managers)


async def _flux(client: ClusterClient, manager: Manager, target: Target) -> Manager:
    row = await client.cluster.read(path_of(target), FluxRow)
    if row is None:
        return manager
    chart = row.spec.chart.spec if isinstance(row.spec.chart, ChartTemplate) else None
    reference = row.spec.source_ref or row.spec.chart_ref or (chart.source_ref if chart else None)
    address = await _address(client, reference, target) if reference is not None else ""
    part = row.spec.path or (f"chart {chart.chart}" if chart else "")
    source = f"{part} of {address}" if part and address else part or address
    described = replace(manager, target=target, source=source)
    if row.spec.suspend:
        return replace(described, effect="is suspended, and will revert this when it is resumed")
    return replace(described, can_suspend=True)


async def _address(client: ClusterClient, reference: SourceReference, target: Target) -> str:
    """The address of a Flux source, or its name if it cannot be read."""
    namespace = reference.namespace or target.namespace
    try:
        kind = await client.kinds.find(f"{_plural(reference.kind)}.source.toolkit.fluxcd.io")
        row = await client.cluster.read(paths.item(kind.version, kind.resource, namespace, reference.name), FluxRow)
    except Trouble:
        row = None
    return (row.spec.url if row else "") or f"{reference.kind} {namespace}/{reference.name}"


async def _application(cluster: Cluster, manager: Manager, target: Target) -> Manager:
    """An Application in the namespace that its tracking id names, otherwise wherever Argo CD runs."""
    rows = await cluster.list(
        paths.collection(target.kind.version, target.kind.resource, target.namespace or None),
        ApplicationRow,
        fields=f"metadata.name={target.name}",
    )
    if not rows:
        return manager
    row = rows[0]
    placed = replace(target, namespace=row.metadata.namespace)
    described = replace(manager, target=placed, source=", ".join(map(source_text, application_sources(row))))
    automated = row.spec.sync_policy.automated
    if is_automated(row) and automated is not None and automated.self_heal:
        return replace(described, can_suspend=True)
    return replace(described, effect="will revert this with its next sync")


async def _scalers(cluster: Cluster, target: Target) -> list[Manager]:
    """The autoscalers that set the replicas of an object."""
    path = paths.collection("autoscaling/v2", "horizontalpodautoscalers", target.namespace)
    try:
        rows = await cluster.list(path, Autoscaler)
    except Trouble:
        return []
    return [
        Manager(
            f"HorizontalPodAutoscaler {row.metadata.name}",
            f"sets the replicas itself, from {row.spec.min_replicas} to {row.spec.max_replicas}",
        )
        for row in rows
        if row.spec.scale_target_ref.refers_to(target)
    ]


def _plural(kind: str) -> str:
    """The resource of a Flux source: GitRepository → gitrepositories, Bucket → buckets."""
    word = kind.lower()
    return f"{word[:-1]}ies" if word.endswith("y") else f"{word}s"
