"""The runs that renew certificates and rotate keys; their context keeps the environment as it is installed."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from functools import partial

from core.cluster.encryption.reencryption import reencryption_step
from core.cluster.etcd.snapshots import snapshot_step
from core.cluster.spec.key_rotation import ROTATIONS, RotatingKey, activate, begin, finish
from core.cluster.spec.pki import Pki
from core.engine.run import Run, RunRequest, Stage
from core.engine.step import Graph, Report
from core.environment.context import EnvironmentContext
from core.environment.machine_ownership import adopt_encryption_keys
from core.environment.plan.graph import absent_nodes, deployment_graph
from core.environment.plan.preflight import preflight
from core.environment.restricted_deployment import missing_machines
from core.environment.status.undeployed import report_undeployed
from core.environment.steps.clusters import observed_members


async def renewal(context: EnvironmentContext) -> Run:
    """Renew the certificates that are due. Raises `Refusal` if a preflight check fails."""

    async def stage(report: Report) -> Graph:
        return await deployment_graph(context)

    await preflight(context)
    return Run(context.store, _run_request(context, "renew-certificates"), [stage])


async def refuse_rotation(context: EnvironmentContext) -> None:
    """Raises `Refusal` if it is known that new keys would not reach every machine."""
    await context.observe()
    await preflight(context)
    await asyncio.gather(*map(observed_members, context.clusters.values()))
    if absent := absent_nodes(context):
        raise missing_machines(context.name, absent)


def _run_request(context: EnvironmentContext, action: str) -> RunRequest:
    """A run request for the deployed document; its text is unchanged, so that drafts stay up to date."""
    record = context.record_at_opening or context.store.environments.require(context.name)
    return RunRequest(context.name, action, record.document or "", base=record.version)


def rotation(context: EnvironmentContext, kind: str, clusters: Sequence[str]) -> Run:
    """Rotate keys of some clusters, or finish an interrupted rotation.

    Each phase is a deployment of the clusters, and the next one begins only when it has reached every machine.
    """

    def phase(change: Callable[[Sequence[RotatingKey]], None], text: str) -> Stage:
        async def stage(report: Report) -> Graph:
            if change is begin:
                await adopt_encryption_keys(context, report)
            for cluster in clusters:
                change(ROTATIONS[kind](Pki(context.cluster_keys(cluster))))
            report(text)
            return await deployment_graph(context)

        return stage

    async def secrets(report: Report) -> Graph:
        await context.observe()
        return Graph.of([reencryption_step(context.clusters[name]) for name in clusters])

    async def snapshots(report: Report) -> Graph:
        return Graph.of([snapshot_step(context.clusters[name]) for name in clusters])

    stages: list[Stage] = [
        phase(begin, f"{kind}: the new ones are accepted beside the old ones"),
        phase(activate, f"{kind}: the new ones are used, the old ones still accepted"),
        *([secrets] if kind == "encryption-key" else []),
        phase(finish, f"{kind}: the old ones are no longer accepted"),
        *([snapshots] if kind == "encryption-key" else []),
        partial(report_undeployed, context),
    ]
    return Run(context.store, _run_request(context, f"rotate-{kind}"), stages)
