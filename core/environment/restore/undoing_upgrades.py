"""Rolls back an upgrade: a snapshot from before it, together with the versions that wrote it.

Neither works alone: older programs may not read what newer ones have stored, and a snapshot changes no program.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from copy import copy
from dataclasses import replace

from core.cluster.context import ClusterContext
from core.cluster.immutable_options import VERSION
from core.cluster.spec.versions import INSTALLED, ROLLING_BACK
from core.environment.context import EnvironmentContext
from core.environment.restore.checks import RestoreTarget
from core.model.document import dump
from core.model.environment import Environment
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.versions import minor_of
from core.support.errors import Refusal


def former_versions(target: RestoreTarget) -> Mapping[str, str]:
    """The versions that were installed when the snapshot was taken. Raises `Refusal` if they are unknown."""
    if target.label is None or not target.label.versions:
        message = "the snapshot does not say which versions were installed"
        raise Refusal(
            message, where=target.snapshot, fix="restore it without --roll-back, which keeps the present ones"
        )
    return target.label.versions


def version_changes(cluster: ClusterContext, target: RestoreTarget) -> str:
    """The components whose versions differ from the snapshot's, "" if none does or they are unknown."""
    current, in_snapshot = cluster.blueprint.versions, target.label.versions if target.label else {}
    return ", ".join(
        f"{name} {current[name]} → {version}"
        for name, version in in_snapshot.items()
        if current.get(name, version) != version
    )


def former_document(declared: Environment, targets: Sequence[RestoreTarget]) -> str:
    """The deployed document with the snapshots' Kubernetes versions, as precise as its own."""
    versions = {target.cluster: former_versions(target)["kubernetes"] for target in targets}

    def lowered(cluster: KubernetesCluster) -> KubernetesCluster:
        version, pinned = versions[cluster.name], cluster.version != minor_of(cluster.version)
        return cluster.model_copy(update={"version": version if pinned else minor_of(version)})

    components = tuple(
        lowered(component) if isinstance(component, KubernetesCluster) and component.name in versions else component
        for component in declared.components
    )
    return dump(declared.model_copy(update={"components": components}))


def rolled_back(context: EnvironmentContext, targets: Sequence[RestoreTarget]) -> EnvironmentContext:
    """A view of the environment with the snapshots' versions, to check and download them while the clusters run."""

    def former(target: RestoreTarget) -> ClusterContext:
        cluster = context.clusters[target.cluster]
        versions = {**cluster.blueprint.versions, **former_versions(target)}
        return replace(cluster, blueprint=replace(cluster.blueprint, versions=versions))

    view = copy(context)
    view.clusters = context.clusters | {target.cluster: former(target) for target in targets}
    return view


def record_former_versions(cluster: ClusterContext, target: RestoreTarget) -> None:
    """Make the snapshot's versions those that every later run brings to the machines."""
    versions = former_versions(target)
    for key, value in {INSTALLED: versions, VERSION: minor_of(versions["kubernetes"]), ROLLING_BACK: True}.items():
        cluster.store.values.set(cluster.environment, cluster.name, key, value)
