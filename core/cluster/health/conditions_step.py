"""The last step of a cluster's deployment: it waits until all conditions hold."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from core.cluster.context import ClusterContext, single_change
from core.cluster.health.conditions import ClusterObservation, observe_cluster, recheck_conditions
from core.cluster.volumes.condition import TYPE as VOLUMES
from core.cluster.waiting import wait_until_done
from core.engine.step import Change, Report, Step
from core.kube.objects.pod_progress import watching_pods
from core.kube.operations.availability import controllers
from core.kube.rows import PodRow
from core.model.phases import Phase
from core.support.errors import Trouble


def conditions_step(context: ClusterContext, *, new: bool) -> Step:
    """The step that waits until the cluster's conditions hold.

    A `new` cluster is announced, with its warnings, even if there is nothing to wait for.
    """
    waiting, title = _ConditionWait(context, new), "wait for all conditions"
    return context.step(Phase.CLUSTER_HEALTHY, title, waiting.probe, waiting.apply, deadline=300)


def _is_replica(pod: PodRow) -> bool:
    """Whether a pod is of the kind that conditions wait for; those of jobs come and go for ever."""
    return any(controllers(pod))


def _volume_problem(observed: ClusterObservation) -> str:
    """The reason why the volumes are not intact, or "". Only a deployment can change that, so waiting is useless."""
    failing = {condition.type: condition.message for condition in observed.conditions if condition.status == "False"}
    return failing.get(VOLUMES, "")


@dataclass(slots=True)
class _ConditionWait:
    """The step's probe and apply, and the result of the last probe."""

    context: ClusterContext
    unannounced: bool
    missing: Sequence[Change] = ()
    warnings: tuple[str, ...] = ()
    warned: set[str] = field(default_factory=set)
    have_just_held: bool = False
    volume_problem: str = ""

    async def probe(self) -> Sequence[Change]:
        if self.have_just_held:
            # The probe after `apply`: on slow machines, some check would miss its timeout again and again.
            self.have_just_held = False
            return []
        observed = await observe_cluster(self.context, deploying=True)
        self.missing, self.warnings = observed.missing(), observed.warnings
        self.volume_problem = _volume_problem(observed) if self.context.as_installed else ""
        if self.unannounced:
            # Omit the details: in the plan of a new cluster, its unmet conditions would read like faults.
            return [replace(change, after="") for change in self.missing] or single_change("wait", "Ready")
        return self.missing

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        self.unannounced = False
        # Warnings may explain why the wait never ends.
        self._warn(report)
        if self.volume_problem:
            fix = f"`gondolier deploy {self.context.environment}`, then repeat this command"
            raise Trouble(self.volume_problem, fix=fix)
        if self.missing:
            async with watching_pods(await self.context.api(), "kube-system", is_relevant=_is_replica):
                await wait_until_done(self._pending, report)
        self._warn(report)
        report(f"cluster {self.context.name} is up and running")
        self.have_just_held = True

    async def _pending(self) -> Sequence[Change]:
        self.missing = await recheck_conditions(self.context, self.missing)
        return self.missing or await self.probe()

    def _warn(self, report: Report) -> None:
        for warning in self.warnings:
            if warning not in self.warned:
                report(warning, "warning")
        self.warned.update(self.warnings)
