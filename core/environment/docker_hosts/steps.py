"""The steps and status of an environment's Docker hosts."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from core.api.status import (
    ApplicationStatus,
    ComponentStatus,
    ConditionStatus,
    Impact,
    InstanceStatus,
    NodeStatus,
    Truth,
)
from core.cluster.daemons.docker_engine import cgroup_parent, smaller_mtu
from core.cluster.health.conditions import CHECK_TIMEOUT
from core.engine.step import Step
from core.environment.applications.endpoints import record_endpoints
from core.environment.applications.images import own_facts
from core.environment.applications.pins import pins_of
from core.environment.applications.rollouts import rollouts_of
from core.environment.applications.variables import value_sources
from core.environment.cloud_network import ports_steps, published_ports
from core.environment.context import EnvironmentContext
from core.environment.docker_hosts.alerts import agent_steps
from core.environment.docker_hosts.engine import DOCKER, machine_steps
from core.environment.docker_hosts.jobs import has_jobs, job_steps
from core.environment.docker_hosts.volumes import host_volume_steps
from core.environment.host_context import HostContext
from core.environment.lost_volumes import lost_volumes_condition
from core.model.ports.endpoint import GatewayAddress
from core.model.schema.container import ClaimVolume
from core.model.schema.docker_host import DockerStandaloneHost
from core.model.schema.scope import Scope
from core.providers.machine_context import Node
from core.support.errors import Trouble, Unreachable
from core.workloads.docker.context import DockerHostContext
from core.workloads.docker.engine import Container, open_engine
from core.workloads.docker.jobs.runner import host_runs
from core.workloads.docker.labels import APPLICATION, Owner
from core.workloads.docker.steps import host_steps
from core.workloads.jobs.runs import job_conditions


def all_host_steps(context: EnvironmentContext) -> list[Step]:
    """The steps of every declared Docker host."""
    return [step for host in context.hosts.values() for step in _steps_of_host(context, host)]


def _steps_of_host(context: EnvironmentContext, host: HostContext) -> list[Step]:
    return [
        *host_volume_steps(context, host),
        *machine_steps(host, partial(context.machine_spec, host.host)),
        *agent_steps(host),
        *job_steps(host),
        *host_steps(docker_context(context, host)),
        *ports_steps(context, host.component, lambda: published_ports(context, [host.component])),
    ]


def docker_context(context: EnvironmentContext, host: HostContext) -> DockerHostContext:
    """The context of a host's applications."""
    return DockerHostContext(
        sources=value_sources(context),
        host=host.host,
        connect=lambda: host.connect(host.node),
        exists=lambda: host.exists(host.node) and host.quirks is not None,
        machine=lambda: _addresses(host),
        record=lambda component, endpoints: record_endpoints(context, component, endpoints),
        cgroup_parent=lambda: cgroup_parent(host.known_quirks),
        mtu=lambda: smaller_mtu(host.known_quirks),
        ports=context.cloud.gateway_ports,
        bundle=context.artifacts.bundle,
        rollouts=rollouts_of(context),
        pins=partial(pins_of, context),
        ships=context.acts_on is None,
        own_facts=partial(own_facts, context),
    )


def _addresses(host: HostContext) -> GatewayAddress:
    machine = host.machines[host.node.name]
    return GatewayAddress(machine.address or "", machine.floating)


async def probe_host(context: HostContext) -> ComponentStatus:
    """The current status of a host, its machine and its containers."""
    host, node = context.host, context.node
    if not context.exists(node):
        missing = ConditionStatus("Ready", "False", "NotDeployed", _describe_absence(context))
        return replace(host_status(host, (missing,)), applications=_applications(host, ()))
    try:
        containers, restarts = await _containers(context)
        jobs = await _job_conditions(context) if has_jobs(host) else ()
    except Trouble as trouble:
        unknown = ConditionStatus("EngineReady", "Unknown", "CannotLook", str(trouble))
        status = host_status(host, (_summary((unknown,)), unknown), (_node_status(context, node, str(trouble)),))
        return replace(status, seen=0.0)
    answering = ConditionStatus("EngineReady", "True", "Answers", "the Docker engine answers")
    running = _applications_condition(host, containers)
    instances = tuple(
        _instance_status(node, container, count) for container, count in zip(containers, restarts, strict=True)
    )
    conditions = (answering, running, *jobs, *lost_volumes_condition(context))
    machine = replace(_node_status(context, node), impact=_impact(context))
    status = host_status(host, (_summary(conditions), *conditions), (machine,), instances)
    return replace(status, applications=_applications(host, containers))


async def _containers(context: HostContext) -> tuple[list[Container], list[int]]:
    """The host's containers with their restarts. A stopped engine is not asked, because its socket would start it."""
    name = context.node.name
    if ailment := context.ailment(name, DOCKER):
        raise Unreachable(f"the Docker engine is {ailment}", where=name)
    try:
        async with asyncio.timeout(CHECK_TIMEOUT), open_engine(await context.connect(context.node)) as engine:
            containers = await engine.containers(Owner(context.environment, context.host.name))
            return containers, await asyncio.gather(*(engine.restarts(container.name) for container in containers))
    except TimeoutError:
        what = f"the Docker engine gave no answer within {CHECK_TIMEOUT:.0f} s"
        raise Unreachable(what, where=name, fix="run `systemctl restart docker` there") from None


async def _job_conditions(context: HostContext) -> tuple[ConditionStatus, ...]:
    try:
        async with asyncio.timeout(CHECK_TIMEOUT):
            runs = await host_runs(await context.connect(context.node), Owner(context.environment, context.host.name))
    except TimeoutError:
        raise Unreachable("the Docker engine gave no answer about its jobs", where=context.node.name) from None
    return job_conditions(f"{context.environment}/{context.host.name}", context.host.applications, runs)


def _describe_absence(context: HostContext) -> str:
    machine = context.machines.get(context.node.name)
    if machine is None:
        return "the host's machine does not exist; deploy the environment to create it"
    return f"the host's machine {machine.name} is {machine.status}; deploy the environment to start it"


def _applications(host: DockerStandaloneHost, containers: Sequence[Container]) -> tuple[ApplicationStatus, ...]:
    running = {each.labels.get(APPLICATION) for each in containers if _container_state(each) == "running"}
    return tuple(ApplicationStatus(application.name, application.name in running) for application in host.applications)


def _impact(context: HostContext) -> Impact:
    """The impact of the machine's death: all of the host's applications, data and addresses, as nothing takes over."""
    applications, machine = context.host.applications, context.machines[context.node.name]
    volumes = (volume for application in applications for volume in application.volumes.values())
    data = {f"volume {volume.claim}" for volume in volumes if isinstance(volume, ClaimVolume)}
    is_published = any(port.scope >= Scope.CLOUD for application in applications for port in application.ports)
    addresses = (machine.floating or machine.address or "",) if is_published else ()
    return Impact(stopping=tuple(each.name for each in applications), data=tuple(sorted(data)), addresses=addresses)


def host_status(
    host: DockerStandaloneHost,
    conditions: tuple[ConditionStatus, ...],
    nodes: tuple[NodeStatus, ...] = (),
    instances: tuple[InstanceStatus, ...] = (),
) -> ComponentStatus:
    """The status of a host for front ends."""
    return ComponentStatus(
        name=host.name,
        kind=host.kind,
        conditions=conditions,
        replicas=len(host.applications),
        ready_replicas=sum(instance.ready for instance in instances),
        nodes=nodes,
        instances=instances,
    )


def _applications_condition(host: DockerStandaloneHost, containers: Sequence[Container]) -> ConditionStatus:
    states = {container.labels.get(APPLICATION): _container_state(container) for container in containers}
    missing = {
        name: states.get(name, "no container") for name in (application.name for application in host.applications)
    }
    failing = [f"{name}: {state}" for name, state in missing.items() if state != "running"]
    count = len(host.applications)
    if failing:
        return ConditionStatus("ApplicationsReady", "False", "NotRunning", "; ".join(failing))
    return ConditionStatus("ApplicationsReady", "True", "AllRunning", f"{count} of {count} applications run")


def _container_state(container: Container) -> str:
    return container.health if container.running and container.health == "unhealthy" else container.state


def _summary(conditions: tuple[ConditionStatus, ...]) -> ConditionStatus:
    failing = [condition for condition in conditions if condition.status != "True"]
    if not failing:
        return ConditionStatus("Ready", "True", "AllConditionsHold", f"all {len(conditions)} conditions hold")
    status: Truth = "False" if any(condition.status == "False" for condition in failing) else "Unknown"
    return ConditionStatus("Ready", status, "ConditionsMissing", f"{failing[0].type}: {failing[0].message}")


def _node_status(context: HostContext, node: Node, note: str = "") -> NodeStatus:
    address = context.machines[node.name].address or ""
    return NodeStatus(node.name, "docker-host", not note, address, note)


def _instance_status(node: Node, container: Container, restarts: int) -> InstanceStatus:
    return InstanceStatus(
        name=container.name,
        status=_container_state(container),
        ready=_container_state(container) == "running",
        node=node.name,
        restarts=restarts,
        age_seconds=container.age_seconds,
        containers=(container.name,),
        image=container.image,
    )
