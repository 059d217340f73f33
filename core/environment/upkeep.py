"""The runs that upgrade or reboot the machines of a cluster or a Docker host; they change nothing else."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial

from core.actions.declared import REBOOT, UPKEEP
from core.api.home.runs import SIMULATED
from core.cluster.context import ClusterContext
from core.cluster.etcd.quorum_recovery import refuse_lost_quorum
from core.cluster.etcd.restore_request import pending_restore
from core.cluster.plan.steps import api_step
from core.cluster.plan.upkeep import ClusterUpkeep
from core.cluster.spec.layout import Node
from core.cluster.updates.upkeep import ABSENT_SECONDS, MachineUpkeep, OrderedReboots
from core.cluster.waiting import api_problem
from core.engine.run import Run, RunRequest, Stage
from core.engine.step import Graph, Report, Step
from core.environment.backups.volumes.restore_request import refuse_unfinished_volumes
from core.environment.context import EnvironmentContext
from core.environment.data_migration.guarding import guarded
from core.environment.docker_hosts.resuming import resuming_step
from core.environment.host_context import HostContext
from core.environment.machine_ownership import refuse_foreign_machines
from core.environment.order.other_runs import UPKEEP_RULES
from core.environment.order.rule import ordered
from core.environment.status.undeployed import report_undeployed
from core.machines.operating_system import BOOT_SECONDS
from core.support.errors import Refusal


@dataclass(frozen=True, slots=True)
class Upkeep:
    """An action on all machines of a component, or on one; the context keeps the environment as it is installed.

    `resumes` is true after such an action that was killed or cancelled, which may have left a machine rebooting.
    """

    context: EnvironmentContext
    component: str
    machine: str
    action: str
    resumes: bool

    @classmethod
    async def open(cls, context: EnvironmentContext, place: str, action: str) -> Upkeep:
        """Observe the machines of "COMPONENT" or "COMPONENT/MACHINE". Raises `Refusal` if they may not be touched."""
        await context.observe()
        refuse_foreign_machines(context)
        refuse_unfinished_volumes(context)
        component, _, machine = place.partition("/")
        latest = context.store.deployments.latest(context.name)
        resumes = latest is not None and latest.action in UPKEEP and latest.state in ("interrupted", "cancelled")
        return cls(context, component, machine, action, resumes)

    @property
    def _owner(self) -> ClusterContext | HostContext:
        return self.context.clusters.get(self.component) or self.context.hosts[self.component]

    @property
    def nodes(self) -> Sequence[Node]:
        owner = self._owner
        nodes = owner.blueprint.layout.nodes if isinstance(owner, ClusterContext) else (owner.node,)
        return [node for node in nodes if self.machine in ("", node.name)]

    @property
    def _reboots(self) -> OrderedReboots | None:
        return OrderedReboots(self._owner, self.machine) if self.action == REBOOT else None

    async def checked_graph(self) -> Graph:
        """The steps as far as they are known before the run. Raises `Refusal` if it is known that they would stop."""
        owner = self._owner
        self._refuse_absent()
        if isinstance(owner, HostContext):
            return self._host_graph(owner)
        if await self._waits_for_api(owner):
            return Graph.of(self._api_steps())
        upkeep = await ClusterUpkeep.observe(owner, self.nodes, self._reboots)
        await upkeep.refuse_unsafe()
        return await self._cluster_graph(upkeep)

    def _refuse_absent(self) -> None:
        if not self.resumes and not any(node.name in self.context.facts for node in self.nodes):
            names = ", ".join(node.name for node in self.nodes)
            fix = f"`gondolier deploy {self.context.name}` starts or creates machines, and says why one does not answer"
            raise Refusal(f"no answer over SSH from {names}", where=self.component, fix=fix)

    async def _waits_for_api(self, cluster: ClusterContext) -> bool:
        fix = f"`gondolier deploy {self.context.name}` first"
        if pending_restore(cluster):
            raise Refusal("a restore of etcd is not finished", where=cluster.name, fix=fix)
        if not (problem := await api_problem(cluster)):
            return False
        await refuse_lost_quorum(cluster, ())
        if not (self.resumes and cluster.api_exists):
            raise Refusal(f"no node can be drained without the API: {problem}", where=cluster.name, fix=fix)
        return True

    def _api_steps(self) -> list[Step]:
        owner = self._owner
        return [replace(api_step(owner), deadline=BOOT_SECONDS)] if isinstance(owner, ClusterContext) else []

    async def _cluster_graph(self, upkeep: ClusterUpkeep) -> Graph:
        upkeep.context.update_order = upkeep.order()
        return await guarded(self.context, ordered(self.context, upkeep.steps(), UPKEEP_RULES))

    def _host_graph(self, host: HostContext) -> Graph:
        async def warn(report: Report) -> None:
            report(f"the applications of {host.component} stop while {host.node.name} reboots", "warning")

        machine = MachineUpkeep(host, host.node, self._reboots)
        preparing = machine.preparing_steps(BOOT_SECONDS if self.resumes else ABSENT_SECONDS)
        noting, resuming = resuming_step(self.context, host)
        changing = machine.changing_steps(warn, lambda _: asyncio.sleep(0))
        return ordered(self.context, [*preparing, *map(noting, changing), resuming], UPKEEP_RULES)

    def run(self) -> Run:
        """The run, for the deployed text as it is, so that drafts stay up to date."""
        record = self.context.record_at_opening or self.context.store.environments.require(self.context.name)
        stages: list[Stage] = [self._wait_for_api] if self.resumes else []
        stages += [self._roll, partial(report_undeployed, self.context)]
        request = RunRequest(self.context.name, self.action, record.document or "", base=record.version)
        return Run(self.context.store, request, stages)

    async def _wait_for_api(self, report: Report) -> Graph:
        return Graph.of(self._api_steps())

    async def _roll(self, report: Report) -> Graph:
        if self.context.cloud.simulated:
            report(SIMULATED)
        if self.resumes:
            await self.context.observe()
        if self._reboots and (names := self._reboots.names()):
            report(f"continuing a reboot that did not finish, which had reached {', '.join(names)}", "warning")
        owner = self._owner
        if isinstance(owner, HostContext):
            return self._host_graph(owner)
        return await self._cluster_graph(await ClusterUpkeep.observe(owner, self.nodes, self._reboots))

    def finish(self) -> None:
        """Forget the reboots of a run that has succeeded, so that the same command reboots the machines again."""
        if self._reboots:
            self._reboots.forget()
