"""Runs Helm for one installation or upgrade, also after a run that was killed."""

from __future__ import annotations

from pathlib import Path

from core.engine.step import Report
from core.kube.client.api import Cluster
from core.kube.helm.program import FORCE_CONFLICTS, can_force_conflicts, cluster_flags
from core.model.schema.release import HelmRelease
from core.support.errors import Refusal, Transient
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.context import WorkloadContext
from core.workloads.releases.changes import Upgrade, action_of
from core.workloads.releases.helm import helm_lock
from core.workloads.releases.installed import (
    OWNER,
    REVISION,
    InstalledRelease,
    Revision,
    find_installed,
    find_revisions,
    owner_of,
)
from core.workloads.releases.records import mark_failed
from core.workloads.releases.remedies import label_command

_FLAGS = {"install": "--replace", "upgrade": "--reset-values"}
"""The extra flag of each action.

`--replace` reuses the name of a failed release; without `--reset-values`, a release without values would keep its
former ones.
"""


def helm_seconds(release: HelmRelease) -> float:
    """How long Helm may take: its timeout counts for each of the hooks, which run before and after the objects."""
    return 4.0 * release.timeout + 120.0


def refuse_foreign_revision(context: WorkloadContext, name: ObjectRef, newest: Revision) -> None:
    """Raises `Refusal` if another `helm` may still be at work."""
    if newest.is_unfinished and newest.labels.get(REVISION) != str(newest.number):
        command = label_command(context, name, newest, f"{REVISION}={newest.number}")
        fix = f"wait until that helm has ended; if it was killed or has failed, {command} lets a deployment go on"
        raise Refusal(f"revision {newest.number} is {newest.status}, and no deployment began it", fix=fix)


async def run_upgrade(
    context: WorkloadContext, locks: Path, release: HelmRelease, upgrade: Upgrade, report: Report, *, description: str
) -> None:
    """Make the next revision. Raises `Transient` if an earlier Helm has changed what was planned."""
    cluster, name, action = await context.cluster(), upgrade.request.name, action_of(upgrade.installed)
    async with helm_lock(locks, name, report) as lock:
        installed = await find_installed(cluster, name)
        if _basis(installed) != _basis(upgrade.installed):
            raise Transient("an earlier helm has changed the release")
        number = await _next_revision(context, cluster, name, report)
        labels = f"--labels={OWNER}={owner_of(context.tenant)},{REVISION}={number}"
        own = (_FLAGS[action], f"--timeout={release.timeout}s", labels, f"--description={description}")
        async with cluster_flags(cluster, name.namespace) as flags:
            words = (*own, *await _force_flags(installed), *flags)
            await upgrade.request.run(action, *words, timeout=helm_seconds(release), keep_open=[lock])
    report(f"{name} {'upgraded' if action == 'upgrade' else 'installed'}: {upgrade.chart}, revision {number}")


def _basis(installed: InstalledRelease | None) -> int | None:
    """The revision from which Helm upgrades; None if it installs."""
    return installed.current.version if installed and installed.was_deployed else None


async def _next_revision(context: WorkloadContext, cluster: Cluster, name: ObjectRef, report: Report) -> int:
    """The number of the next revision. A revision that a killed run left unfinished is first marked as failed."""
    revisions = await find_revisions(cluster, name)
    if revisions and (newest := revisions[0]).is_unfinished:
        refuse_foreign_revision(context, name, newest)
        await mark_failed(cluster, newest)
        report(f"revision {newest.number} of {name} was left {newest.status}, and counts as failed", "warning")
    return revisions[0].number + 1 if revisions else 1


async def _force_flags(installed: InstalledRelease | None) -> list[str]:
    """As with raw objects, the document wins over changes by hand. Helm 4 refuses the flag for Helm 3's releases."""
    is_applied = installed is None or not installed.was_deployed or installed.current.apply_method == "ssa"
    return [FORCE_CONFLICTS] if is_applied and await can_force_conflicts() else []
