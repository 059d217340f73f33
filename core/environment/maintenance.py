"""Scheduled maintenance of an environment: unattended, and without changes to the document."""

from __future__ import annotations

import time
from collections.abc import Awaitable, Iterable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from core.agent.common.quantities import size_text
from core.api.home.maintenance import Retention
from core.api.home.printer import Printer
from core.api.status import NOTICES, ComponentStatus, ConditionStatus, EnvironmentStatus
from core.cluster.context import ClusterContext
from core.cluster.etcd.maintenance import defragment_etcd
from core.cluster.etcd.restore_request import pending_restore
from core.cluster.etcd.snapshots import prune_snapshots, take_snapshot
from core.cluster.health.certificate_expiry import certificates_condition, expires_soon, observe_certificates
from core.cluster.spec.key_rotation import unfinished_rotations
from core.engine.downtime import Downtime
from core.engine.step import Level
from core.environment.context import EnvironmentContext
from core.support.errors import Trouble


@dataclass(frozen=True, slots=True)
class MaintenanceResult:
    """The result of one part of a maintenance, such as a snapshot. A part that has not `succeeded` needs attention."""

    component: str
    text: str
    succeeded: bool = True


async def renewal_due(context: ClusterContext) -> bool:
    """Whether a certificate that a deployment renews has expired or expires soon, here or on a machine."""
    certificates = await observe_certificates(context)
    return any(expires_soon(certificate, time.time()) for certificate in certificates if not certificate.authority)


@dataclass(slots=True)
class MaintenanceSession:
    """One maintenance of an environment, which reports a line for each of its parts.

    `failed` collects the messages of the failed parts, and `snapshots` the files of the snapshots taken so far.
    """

    context: EnvironmentContext
    printer: Printer
    retention: Retention
    failed: list[str] = field(default_factory=list)
    snapshots: list[Path] = field(default_factory=list)
    downtimes: list[Downtime] = field(default_factory=list)

    async def take_snapshots(self, clusters: Iterable[str], *, retry_later: bool = False) -> list[str]:
        """Take a snapshot of each cluster; with `retry_later`, return the clusters that failed instead of an error."""
        unsaved = []
        for name in clusters:
            outcome = await _attempt(name, self._snapshot(self.context.clusters[name]))
            if retry_later and not outcome.succeeded:
                self.printer.line(name, "", "warning", f"no snapshot of etcd before the renewal: {outcome.text}")
                unsaved.append(name)
            else:
                self.record(outcome)
        return unsaved

    async def check_clusters(self, *, may_change: bool) -> None:
        """Check the certificates of each cluster and, with `may_change`, defragment its etcd."""
        for cluster in self.context.clusters.values():
            await self.run(cluster.name, _check_certificates(cluster))
            if may_change:
                await self.run(cluster.name, defragment_etcd(cluster))
            else:
                self.record(
                    MaintenanceResult(
                        cluster.name, "etcd's databases: left alone, as the environment may not be changed"
                    )
                )

    async def run(self, component: str, part: Awaitable[str]) -> None:
        """Await a part of the maintenance, and report its message or its error."""
        self.record(await _attempt(component, part))

    def record(self, outcome: MaintenanceResult) -> None:
        """Report the result of a part, and remember a failure."""
        self.printer.line(outcome.component, "", "info" if outcome.succeeded else "error", outcome.text)
        self.failed.extend([] if outcome.succeeded else [outcome.text])

    def report(self, text: str, level: Level = "info") -> None:
        """Report progress."""
        self.printer.line("", "", level, text)

    def fail(self, component: str, text: str) -> None:
        """Report a part that could not be done."""
        self.record(MaintenanceResult(component, text, succeeded=False))

    async def _snapshot(self, cluster: ClusterContext) -> str:
        def warn(text: str, level: Level = "info") -> None:
            if level != "info":
                self.printer.line(cluster.name, "", level, text)

        snapshot = await take_snapshot(cluster, warn)
        self.snapshots.append(snapshot)
        awaited = restore.snapshot if (restore := pending_restore(cluster)) else ""
        removed = prune_snapshots(cluster, count=self.retention.count, days=self.retention.days, exclude=awaited)
        older = f"; {len(removed)} old {'one' if len(removed) == 1 else 'ones'} deleted" if removed else ""
        return f"snapshot of etcd: {snapshot}, {size_text(snapshot.stat().st_size)}{older}"


async def _attempt(component: str, part: Awaitable[str]) -> MaintenanceResult:
    try:
        return MaintenanceResult(component, await part)
    except (Trouble, OSError, TimeoutError) as trouble:
        return MaintenanceResult(component, str(trouble) or "no answer", succeeded=False)


async def _check_certificates(context: ClusterContext) -> str:
    certificates, rotations = await observe_certificates(context), unfinished_rotations(context.blueprint.pki)
    condition = certificates_condition(certificates, context.environment, time.time(), rotations)
    if condition.reason != "Valid":
        raise Trouble(condition.message)
    return f"certificates: {condition.message}"


def health_result(status: EnvironmentStatus) -> MaintenanceResult:
    """The result of checking all conditions."""
    conditions = [
        (component.name, condition) for component in status.components for condition in _own_conditions(component)
    ]
    broken = [
        f"{name}: {condition.type}: {condition.message}" for name, condition in conditions if condition.status != "True"
    ]
    broken += [
        f"{condition.type}: {condition.message}" for condition in status.conditions if condition.status != "True"
    ]
    if status.trouble or broken:
        return MaintenanceResult("", "; ".join(filter(None, [status.trouble, *broken])), succeeded=False)
    notices = [
        f"{name}: {condition.type}: {condition.message}" for name, condition in conditions if condition.type in NOTICES
    ]
    return MaintenanceResult("", "; ".join([f"conditions: all {len(conditions) - len(notices)} hold", *notices]))


def _own_conditions(component: ComponentStatus) -> Sequence[ConditionStatus]:
    """The conditions without `Ready`, if that only summarizes the others."""
    return [condition for condition in component.conditions if condition.type != "Ready"] or component.conditions
