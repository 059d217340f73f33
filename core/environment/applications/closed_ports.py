"""The published ports of pods and Docker hosts that a deployment closes or narrows."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from core.engine.step import Change, Step
from core.environment.applications.endpoints import endpoints_by_component
from core.environment.context import EnvironmentContext
from core.model.audience import audience_of
from core.model.phases import Phase
from core.model.ports.connections import application_hosts
from core.model.ports.endpoint import Endpoint
from core.model.ports.opening import Opening, newly_open
from core.model.schema.container_port import ApplicationPort
from core.model.schema.pod import KubernetesPod
from core.model.schema.scope import Scope
from core.workloads.endpoints import port_opening


def with_closed_ports(context: EnvironmentContext, steps: Iterable[Step]) -> list[Step]:
    """The steps, of which those that update the recorded endpoints name what closes."""
    phases = (Phase.ENDPOINTS, Phase.REMOVE_CONTAINERS, Phase.FORGET_ENDPOINTS)
    return [_naming(context, step) if step.phase in phases else step for step in steps]


def _naming(context: EnvironmentContext, step: Step) -> Step:
    async def probe() -> Sequence[Change]:
        if not (changes := await step.probe()):
            return changes
        declared, recorded = application_hosts(context.environment), endpoints_by_component(context)
        names = recorded.keys() - declared if step.phase is Phase.FORGET_ENDPOINTS else [step.component]
        closes = [each for name in sorted(names) for each in _closed(context, name, recorded.get(name, ()))]
        return [replace(changes[0], closes=tuple(closes)), *changes[1:]]

    return replace(step, probe=probe)


def _closed(context: EnvironmentContext, component: str, recorded: Iterable[Endpoint]) -> Iterator[Opening]:
    host = application_hosts(context.environment).get(component)
    audience = audience_of(context.environment, host.cluster if isinstance(host, KubernetesPod) else component)
    applications = host.applications if host else ()
    declared = {(each.name, port.port, port.protocol): port for each in applications for port in each.ports}
    for endpoint in (endpoint for endpoint in recorded if endpoint.scope is Scope.CLOUD):
        former = ApplicationPort(port=endpoint.container_port, scope=endpoint.port_scope, protocol=endpoint.protocol)
        present = declared.get((endpoint.application, former.port, former.protocol))
        before, *after = (
            port_opening(audience, component, endpoint.application, port, endpoint.port)
            for port in (former, present)
            if port
        )
        yield from newly_open(after, [before])
