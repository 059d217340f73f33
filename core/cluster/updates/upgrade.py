"""The first step of an upgrade: everything is downloaded, etcd is saved, and the new versions are recorded."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import replace

from core.cluster.context import ClusterContext
from core.cluster.downloads import needed_artifacts
from core.cluster.etcd.quorum_recovery import recovery_advice
from core.cluster.etcd.restore_request import pending_restore
from core.cluster.etcd.snapshots import require_serving, take_snapshot
from core.cluster.spec.versions import INSTALLED, recorded_versions
from core.cluster.updates.removed_apis import removal_notes, removed_apis_in_use
from core.cluster.waiting import wait_until_done
from core.engine.step import Change, Report, Step
from core.machines.facts import gather_host
from core.model.phases import Phase
from core.support.errors import Refusal, Transient

_ETCD_TIMEOUT = 120
"""Seconds for etcd to start on machines that have just booted."""


def is_upgrade(context: ClusterContext, installed: Mapping[str, str]) -> bool:
    """Whether the cluster's machines get other versions than the installed ones."""
    return any(context.blueprint.versions.get(name, version) != version for name, version in installed.items())


def upgrade_step(context: ClusterContext, installed: Mapping[str, str]) -> Step:
    """The step that prepares an upgrade from the `installed` versions."""
    values, desired = context.store.values, dict(context.blueprint.versions)

    async def probe() -> Sequence[Change]:
        if recorded_versions(values.all(context.environment, context.name)) == desired:
            return []
        return [
            Change("update", f"{name} {installed[name]} → {version}")
            for name, version in desired.items()
            if installed.get(name, version) != version
        ]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        await download_programs(context)
        report("downloaded the new versions")
        # An etcd with a pending restore already has its snapshot, and cannot give another.
        if not pending_restore(context):
            await _wait_for_etcd(context, report)
            await take_snapshot(context, report)
            for text in await removed_apis_in_use(context, installed):
                report(text, "warning")
        values.set(context.environment, context.name, INSTALLED, desired)

    async def advice() -> Sequence[str]:
        return [*await removed_apis_in_use(context, installed), *removal_notes(context, installed)]

    step = context.step(Phase.PREPARE_UPGRADE, f"prepare new versions for {context.name}", probe, apply, deadline=1800)
    return replace(step, advice=advice)


async def _wait_for_etcd(context: ClusterContext, report: Report) -> None:
    """Wait until etcd answers, for the snapshot before the upgrade.

    Raises `Refusal` if no member answers in time: the steps that would repair etcd come after the snapshot.
    """

    async def probe() -> Sequence[Change]:
        try:
            await context.ask_voter(require_serving)
        except Transient as trouble:
            return [Change("wait", "etcd", after=str(trouble))]
        return []

    try:
        async with asyncio.timeout(_ETCD_TIMEOUT):
            await wait_until_done(probe, report)
    except TimeoutError:
        raise Refusal(
            "the snapshot before the upgrade needs etcd, which does not answer",
            fix=f"start etcd.service, then deploy again; if it does not start, {await recovery_advice(context)}",
        ) from None


async def download_programs(context: ClusterContext) -> None:
    """Download everything for all machines, so that nothing missing stops the upgrade half-way."""
    nodes = [node for node in context.blueprint.layout.nodes if context.exists(node) and context.is_reachable(node)]
    facts = [await gather_host(await context.connect(node)) for node in nodes]
    artifacts = context.artifacts
    needed = needed_artifacts(context.blueprint, artifacts.table)
    await asyncio.gather(
        *(
            artifacts.fetch(name, version, arch)
            for arch in {machine.arch for machine in facts}
            for name, version in needed
        )
    )
