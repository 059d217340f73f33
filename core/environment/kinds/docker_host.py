"""The kind DockerStandaloneHost."""

from __future__ import annotations

from collections.abc import Sequence

from core.agent.common.disk_space import disk_problem
from core.api.status import ComponentStatus, ConditionStatus
from core.cluster.health.machines import answer_conditions, daemon_conditions, disk_conditions
from core.engine.step import Change, Step
from core.environment.alerts.condition import with_alerts
from core.environment.applications.variables import VariableChanges
from core.environment.context import EnvironmentContext
from core.environment.docker_hosts.steps import all_host_steps, host_status, probe_host
from core.environment.kinds.probing import with_causes, with_reboots
from core.environment.restricted_deployment import Restriction
from core.model.phases import Phase
from core.model.schema.docker_host import DockerStandaloneHost
from core.workloads.jobs.before_version import precedes_creation
from core.workloads.pods.context import WorkloadContext

_CHANGING = (
    Phase.SETTINGS,
    Phase.REMOVE_CONTAINERS,
    Phase.DOCKER_NETWORK,
    Phase.CONTAINER_IMAGE,
    Phase.START_HOOK,
    Phase.VERSION_JOBS,
    Phase.CONTAINER,
    Phase.SCHEDULES,
    Phase.FINISH_HOOK,
)


class DockerHostKind:
    templated = ()

    async def steps(self, context: EnvironmentContext, workloads: Sequence[WorkloadContext]) -> list[Step]:
        return all_host_steps(context)

    def restriction(self, context: EnvironmentContext) -> Restriction:
        """Runs that are no deployment change a Docker host only where their own work needs it.

        A new machine gets its containers; in a restore any machine gets missing ones, because no snapshot has them.
        """
        new = {name for name, host in context.hosts.items() if not host.exists(host.node)}
        is_restore = bool(context.as_installed and context.as_installed.rebuild)
        variables = VariableChanges(context, context.environment.hosts())

        def is_needed(step: Step, changes: Sequence[Change]) -> bool:
            if step.phase is Phase.SETTINGS:
                facts = context.facts.get(step.target)
                return step.component in new or (is_restore and not (facts and facts.hosts))
            is_creation = all(change.action in ("create", "run") for change in changes)
            is_creation = precedes_creation(changes) if step.phase is Phase.VERSION_JOBS else is_creation
            is_missing = step.phase is not Phase.REMOVE_CONTAINERS and is_creation
            return step.component in new or (is_restore and is_missing) or variables.have_changed(step)

        return Restriction(_CHANGING, (Phase.APPLICATION_READY,), is_needed)

    def status(self, component: DockerStandaloneHost, condition: ConditionStatus) -> ComponentStatus:
        return host_status(component, (condition,))

    async def probe(self, context: EnvironmentContext, component: DockerStandaloneHost) -> ComponentStatus:
        host = context.hosts[component.name]
        probe = with_alerts(context, component, [host.node], probe_host(host))
        status = await with_reboots(context, host, [host.node], probe)
        answers = answer_conditions(host, [host.node], is_seen=False) if host.exists(host.node) else ()
        disks = disk_conditions(host.vitals, lambda _, disk: disk_problem(disk))
        return with_causes(status, (*answers, *daemon_conditions(host.vitals, context.name), *disks))
