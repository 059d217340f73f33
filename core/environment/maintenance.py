"""Regular care of an environment: what a timer does, without questions and without changes to the document."""

from __future__ import annotations

import time
from collections.abc import Awaitable, Iterable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from core.api.printer import Printer
from core.api.status import ComponentStatus, ConditionStatus, EnvironmentStatus
from core.cluster.context import ClusterContext
from core.cluster.etcd.maintenance import tidy_etcd
from core.cluster.etcd.restore_order import pending_restore
from core.cluster.etcd.snapshots import take_snapshot, thin_out_snapshots
from core.cluster.health.certificate_expiry import certificates_condition, ends_soon, observe_certificates
from core.cluster.spec.key_rotation import unfinished
from core.engine.step import Level
from core.environment.context import EnvironmentContext
from core.support.errors import Trouble


@dataclass(frozen=True, slots=True)
class Keep:
    """How many snapshots of etcd are kept, and for how many days."""

    count: int = 14
    days: float = 60


@dataclass(frozen=True, slots=True)
class Done:
    """The result of one job, as a sentence; `good` is false if somebody has to look after it."""

    component: str
    text: str
    good: bool = True


async def renewal_due(context: ClusterContext) -> bool:
    """Whether a certificate that a deployment renews has expired or ends soon, here or on a machine."""
    found = await observe_certificates(context)
    return any(ends_soon(one, time.time()) for one in found if not one.authority)


@dataclass(slots=True)
class Jobs:
    """The jobs of one maintenance, each with a line in the report; `failed` are the sentences of those that failed.

    `snapshots` are those that were taken so far.
    """

    context: EnvironmentContext
    printer: Printer
    keep: Keep
    failed: list[str] = field(default_factory=list)
    snapshots: list[Path] = field(default_factory=list)

    async def save(self, clusters: Iterable[str], *, again_later: bool = False) -> list[str]:
        """Take a snapshot of each cluster; with `again_later`, return those that gave none instead of failing."""
        unsaved = []
        for name in clusters:
            done = await _attempt(name, self._snapshot(self.context.clusters[name]))
            if again_later and not done.good:
                self.printer.line(name, "", "warning", f"no snapshot of etcd before the renewal: {done.text}")
                unsaved.append(name)
            else:
                self.tell(done)
        return unsaved

    async def care(self, *, changing: bool) -> None:
        """Check the certificates of each cluster, and if `changing` it is allowed, look after its etcd."""
        for cluster in self.context.clusters.values():
            await self.do(cluster.name, _certificates(cluster))
            if changing:
                await self.do(cluster.name, tidy_etcd(cluster))
            else:
                self.tell(Done(cluster.name, "etcd's databases: left alone, as the environment may not be changed"))

    async def do(self, component: str, job: Awaitable[str]) -> None:
        """Do a job, which returns its sentence or raises."""
        self.tell(await _attempt(component, job))

    def tell(self, done: Done) -> None:
        """Report the result of a job."""
        self.printer.line(done.component, "", "info" if done.good else "error", done.text)
        self.failed.extend([] if done.good else [done.text])

    def report(self, text: str, level: Level = "info") -> None:
        """Report what a job is doing."""
        self.printer.line("", "", level, text)

    def fail(self, component: str, text: str) -> None:
        """Report a job that could not be done."""
        self.tell(Done(component, text, good=False))

    async def _snapshot(self, cluster: ClusterContext) -> str:
        def warn(text: str, level: Level = "info") -> None:
            if level != "info":
                self.printer.line(cluster.name, "", level, text)

        taken = await take_snapshot(cluster, warn)
        self.snapshots.append(taken)
        awaited = restore.snapshot if (restore := pending_restore(cluster)) else ""
        removed = thin_out_snapshots(cluster, count=self.keep.count, days=self.keep.days, besides=awaited)
        older = f"; {len(removed)} old {'one' if len(removed) == 1 else 'ones'} deleted" if removed else ""
        return f"snapshot of etcd: {taken}, {taken.stat().st_size / 1e6:.1f} MB{older}"


async def _attempt(component: str, job: Awaitable[str]) -> Done:
    try:
        return Done(component, await job)
    except (Trouble, OSError, TimeoutError) as trouble:
        return Done(component, str(trouble) or "no answer", good=False)


async def _certificates(context: ClusterContext) -> str:
    found, exchanges = await observe_certificates(context), unfinished(context.blueprint.pki)
    condition = certificates_condition(found, context.environment, time.time(), exchanges)
    if condition.reason != "Valid":
        raise Trouble(condition.message)
    return f"certificates: {condition.message}"


def judge(status: EnvironmentStatus) -> Done:
    """The result of a look at all conditions."""
    found = [(part.name, one) for part in status.components for one in _own_conditions(part)]
    broken = [f"{name}: {one.type}: {one.message}" for name, one in found if one.status != "True"]
    if status.trouble or broken:
        return Done("", "; ".join(filter(None, [status.trouble, *broken])), good=False)
    return Done("", f"conditions: all {len(found)} hold")


def _own_conditions(component: ComponentStatus) -> Sequence[ConditionStatus]:
    """The conditions without `Ready`, if that only summarizes the others."""
    return [one for one in component.conditions if one.type != "Ready"] or component.conditions
