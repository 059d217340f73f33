"""What remains on this computer of removed clusters: keys, stored values, endpoints."""

from __future__ import annotations

from collections.abc import Sequence

from core.engine.step import Change, Report, Step, component_step
from core.environment.context import EnvironmentContext
from core.environment.plan.removal_losses import last_document
from core.environment.trash.discarding import restore_hint, trash_cluster
from core.model.phases import Phase
from core.model.ports.connections import application_hosts
from core.model.schema.declaration import declared_machines
from core.store.trash import RETENTION_DAYS


def removed_components(context: EnvironmentContext) -> list[str]:
    """Clusters and Docker hosts that left the document and still have keys or records here."""
    recorded = {record.component for record in context.store.machines.list(context.name)}
    with_keys = {path.parent.name for path in context.keys.glob("clusters/*/ca.key")}
    return sorted((recorded | with_keys) - declared_machines(context.environment).keys())


def forget_step(context: EnvironmentContext, cluster: str) -> Step:
    """Move the keys, snapshots and values of a cluster whose machines are released to the trash."""
    keys = context.cluster_keys(cluster)

    async def probe() -> Sequence[Change]:
        has_remains = keys.exists() or context.store.values.all(context.name, cluster)
        return (
            [Change("delete", f"keys of cluster {cluster}", after=f"kept in the trash for {RETENTION_DAYS} days")]
            if has_remains
            else []
        )

    async def apply(changes: Sequence[Change], report: Report) -> None:
        entry = trash_cluster(context.store, context.name, cluster, last_document(context, cluster))
        report(f"cluster {cluster} was removed; {restore_hint(entry)}" if entry else f"{cluster} was removed")

    return component_step(cluster, Phase.FORGET_COMPONENT, f"forget {cluster}", probe, apply)


def endpoints_step(context: EnvironmentContext) -> Step:
    """Delete the recorded endpoints of pods that left the document."""
    declared = application_hosts(context.environment).keys()

    def stale_components() -> list[str]:
        return sorted({entry.component for entry in context.store.endpoints.list(context.name)} - declared)

    async def probe() -> Sequence[Change]:
        return [Change("delete", f"endpoints of {component}") for component in stale_components()]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        for component in stale_components():
            context.store.endpoints.replace(context.name, component, [])

    return component_step(context.name, Phase.FORGET_ENDPOINTS, "forget endpoints of pods that left", probe, apply)
