"""The steps of a cluster's pods."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial

from core.catalogue.reports import application_lines
from core.engine.step import Advice, Change, Report, Step, component_step
from core.model.phases import Phase
from core.model.ports.endpoint import Endpoint
from core.model.schema.pod import KubernetesPod
from core.workloads.endpoints import endpoint_lines, scope_advice, widened_ports
from core.workloads.hooks import Hooks, find_hooks, finish_step, start_step
from core.workloads.pods.admission import awaiting_webhooks
from core.workloads.pods.claims import Claims
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.endpoints import pod_endpoints
from core.workloads.pods.external_addresses import Addresses, external_endpoints
from core.workloads.pods.host import PodHost
from core.workloads.pods.jobs.steps import schedule_steps, version_steps
from core.workloads.pods.policies import Policies
from core.workloads.pods.process_settings import extra_time_to_stop
from core.workloads.pods.publishing import Publishing
from core.workloads.pods.readiness import Readiness, deadline_for
from core.workloads.pods.removal import PodRemoval
from core.workloads.pods.replacing.steps import with_replacement
from core.workloads.pods.scaling import Scaling
from core.workloads.pods.secrets_and_files import SecretsAndFiles
from core.workloads.pods.services import Services
from core.workloads.pods.workload import Workload
from core.workloads.reconciler import Reconciler

_TIMEOUT = 300.0


def pod_steps(context: WorkloadContext, *, timeout: float = _TIMEOUT) -> list[Step]:
    """The step that removes undeclared pods, and those of each pod, which has `timeout` seconds to become ready."""
    removal, title = PodRemoval(context), "remove pods that are no longer declared"
    return [
        component_step(context.name, Phase.REMOVE_PODS, title, removal.probe, removal.apply),
        *(awaiting_webhooks(context, step) for pod in context.pods for step in _steps(context, pod, timeout)),
    ]


def _steps(context: WorkloadContext, pod: KubernetesPod, timeout: float) -> list[Step]:
    """The steps of one pod. `PodHost` applies them in this order, without a graph."""
    name, claims, workload = pod.name, Claims(context, pod), Workload(context, pod)
    services, settings = Services(context, pod), SecretsAndFiles(context, pod)
    hooks = _hooks(context, pod, workload, timeout)
    is_scaled = context.scales == name
    timeout += extra_time_to_stop(pod)
    checks = (claims.check_names, settings.check_names, workload.check_names, workload.check_images)
    advice = {
        Phase.SECRETS_AND_FILES: settings.advice,
        Phase.CLAIMS: claims.advice,
        Phase.WORKLOAD: workload.advice,
        **_port_advice(context, pod),
    }

    def step(phase: Phase, title: str, reconciler: Reconciler, deadline: float = 60.0) -> Step:
        plain = component_step(name, phase, title, reconciler.probe, reconciler.apply, deadline=deadline)
        return replace(plain, advice=advice.get(phase))

    steps = [
        step(Phase.SERVICES, f"services of {name}", FirstChecks(services, checks)),
        step(Phase.PUBLISH, f"published ports of {name}", Publishing(context, pod)),
        step(Phase.CLAIMS, f"volume claims of {name}", claims),
        step(Phase.SECRETS_AND_FILES, f"secrets and files of {name}", settings),
        step(Phase.POLICIES, f"autoscaler and disruption budget of {name}", Policies(context, pod)),
        *(start_step(hook, name) for hook in hooks),
        *version_steps(context, pod),
        step(
            Phase.WORKLOAD, f"{pod.effective_workload} {name}", Scaling(context, pod) if is_scaled else workload, 180.0
        ),
        step(Phase.APPLICATION_READY, f"{name} is ready", Readiness(context, pod, timeout), deadline_for(timeout)),
        *schedule_steps(context, pod),
        *_address_steps(context, pod),
        step(Phase.ENDPOINTS, f"endpoints of {name}", Endpoints(context, pod)),
        *(finish_step(hook, name) for hook in hooks),
    ]
    return steps if is_scaled else with_replacement(context, pod, steps, timeout)


def _address_steps(context: WorkloadContext, pod: KubernetesPod) -> list[Step]:
    """The wait for the addresses that an ingress controller, or in others' clusters a load balancer, gives a pod."""
    if not (context.tenant.is_shared or pod.has_hosts):
        return []
    phase = Phase.EXTERNAL_ADDRESSES if context.tenant.is_shared else Phase.INGRESS_ADDRESSES
    wait, deadline = Addresses(context, pod), deadline_for(context.address_timeouts.working)
    return [component_step(pod.name, phase, f"addresses of {pod.name}", wait.probe, wait.apply, deadline=deadline)]


def _port_advice(context: WorkloadContext, pod: KubernetesPod) -> dict[Phase, Advice]:
    """By phase, the warnings about names, annotations and scopes."""
    own = {Phase.SERVICES: Services(context, pod).advice, Phase.PUBLISH: Publishing(context, pod).advice}
    scopes = _scope_advice(context, pod) if context.tenant.is_shared else {}

    async def both(phase: Phase) -> Sequence[str]:
        return [warning for advice in (own, scopes) if phase in advice for warning in await advice[phase]()]

    return {phase: partial(both, phase) for phase in (*own, *scopes)}


def _scope_advice(context: WorkloadContext, pod: KubernetesPod) -> dict[Phase, Advice]:
    """By phase, the warnings about scopes that cannot be enforced.

    The step that opens a port gives them, or else that of the endpoints, which change with every scope.
    """
    advice = partial(scope_advice, pod.name, *pod.applications)

    async def unless_given() -> Sequence[str]:
        warnings = await advice()
        return () if warnings and await Publishing(context, pod).probe() else warnings

    return {Phase.PUBLISH: advice, Phase.ENDPOINTS: unless_given}


def pod_host(context: WorkloadContext, pod: KubernetesPod, *, timeout: float = _TIMEOUT) -> PodHost:
    """The pod as a host of applications."""
    return PodHost(context, pod, partial(_steps, timeout=timeout))


def _hooks(context: WorkloadContext, pod: KubernetesPod, workload: Reconciler, timeout: float) -> list[Hooks]:
    """The hooks of those applications of the pod that are defined by classes."""
    host = pod_host(context, pod, timeout=timeout)
    candidates = (find_hooks(context.sources, pod, application, host, workload) for application in pod.applications)
    return [hooks for hooks in candidates if hooks is not None]


@dataclass(frozen=True, slots=True)
class FirstChecks:
    """Wraps a pod's first reconciler, so that nothing is changed if a name is taken or an image is refused."""

    reconciler: Reconciler
    checks: Sequence[Callable[[], Awaitable[None]]]

    async def probe(self) -> Sequence[Change]:
        results = await asyncio.gather(*(check() for check in self.checks), return_exceptions=True)
        if failed := next((result for result in results if result is not None), None):
            raise failed
        return await self.reconciler.probe()

    async def apply(self, changes: Sequence[Change], report: Report, /) -> None:
        await self.reconciler.apply(changes, report)


class Endpoints:
    """Probe and apply of a pod's recorded endpoints, which are updated when services or gateways change."""

    def __init__(self, context: WorkloadContext, pod: KubernetesPod) -> None:
        self._context = context
        self._pod = pod

    async def probe(self) -> Sequence[Change]:
        endpoints = await self._current()
        recorded, audience = self._context.recorded(self._pod.name), self._context.audience
        before = endpoint_lines(recorded)
        after = endpoint_lines(endpoints)
        if before == after and self._context.exists():
            return []
        opens = widened_ports(audience, self._pod.applications, recorded) if audience.has_gateways else ()
        return [Change("update", f"endpoints of {self._pod.name}", before=before, after=after, opens=opens)]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        endpoints = await self._current()
        self._context.record(self._pod.name, endpoints)
        for endpoint in endpoints:
            report(endpoint.summary)
        for application in self._pod.applications:
            for line in application_lines(application, endpoints):
                report(line)

    async def _current(self) -> list[Endpoint]:
        services = await self._context.services()
        endpoints = pod_endpoints(self._pod, services, self._context.gateways(), self._context.tenant)
        has_external = self._context.tenant.is_shared or self._pod.has_hosts
        return [*endpoints, *(await external_endpoints(self._context, self._pod))] if has_external else endpoints
