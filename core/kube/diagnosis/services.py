"""Why a Service or an Ingress has no working backend."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence

from core.api.live.diagnosis import ActionLink, Finding
from core.api.objects import Target
from core.api.tables import Health
from core.kube.client import paths
from core.kube.diagnosis.facts import Facts, event_evidence
from core.kube.diagnosis.objects import Pod, Port, Slice
from core.kube.diagnosis.phrases import for_time, join_names
from core.kube.rows import EndpointSliceRow, IngressRow, ServicePort, ServiceRow
from core.kube.tables.kinds import SERVICE

SERVICE_NAME = "kubernetes.io/service-name"
"""The label of an EndpointSlice with the name of its Service."""


def diagnose_service(target: Target, service: ServiceRow, pods: Sequence[Pod], facts: Facts) -> Iterator[Finding]:
    """What is wrong with a Service, except with its pods."""
    spec, name = service.spec, target.name
    if spec.type == "ExternalName":
        return
    if spec.selector and not pods:
        labels = paths.selector(spec.selector)
        text = f"{name} has no backend: no pod has the labels {labels}"
        yield Finding("no-pods", text, "bad", remedies=(ActionLink("edit", target),))
    yield from lacks_port(target, service, pods)
    if spec.type == "LoadBalancer" and not service.status.load_balancer.ingress:
        event = next(iter(facts.events.get(target.uid, ())), None)
        lasted = for_time(service.metadata.creation_timestamp, facts.now)
        text = f"{name} has had no external address{lasted}: nothing in the cluster provides one"
        yield Finding("no-address", text, "warn", event_evidence(event, facts.cluster))


def without_backend(target: Target, service: ServiceRow, backends: Sequence[object]) -> Iterator[Finding]:
    """It has no ready endpoint, for whatever reason."""
    spec = service.spec
    if not backends and spec.type != "ExternalName":
        reason = f"no ready pod has the labels {paths.selector(spec.selector)}"
        reason = reason if spec.selector else "it has neither a selector nor an endpoint"
        yield Finding(
            "no-endpoints", f"{target.name} has no backend: {reason}", "bad", remedies=(ActionLink("edit", target),)
        )


def backends_by_service(slices: Iterable[Slice]) -> dict[tuple[str, str], list[str]]:
    """The uids of the pods behind each Service with a ready endpoint, by namespace and name; "" for other endpoints."""
    backends: dict[tuple[str, str], list[str]] = {}
    for metadata, endpoint in ((each.metadata, endpoint) for each in slices for endpoint in each.endpoints or ()):
        if endpoint.conditions.ready is not False:
            service = metadata.namespace, metadata.labels.get(SERVICE_NAME, "")
            backends.setdefault(service, []).append(endpoint.target_ref.uid)
    return backends


def ports_of(pods: Iterable[Pod]) -> tuple[Port, ...]:
    """The ports that the containers and sidecars of these pods declare."""
    containers = (container for pod in pods for container in (*pod.spec.containers, *pod.spec.init_containers))
    return tuple(dict.fromkeys(port for container in containers for port in container.ports))


def port_fault(port: ServicePort, declared: Sequence[Port]) -> Health | None:
    """A name that no pod has leads nowhere. A number may work without being declared, so it is only a warning."""
    if isinstance(port.target_port, str):
        return None if any(each.name == port.target_port for each in declared) else "bad"
    wanted = port.target_port or port.port, port.protocol
    return "warn" if declared and wanted not in {(each.container_port, each.protocol) for each in declared} else None


def lacks_port(target: Target, service: ServiceRow, pods: Sequence[Pod]) -> Iterator[Finding]:
    """It targets a port that its pods do not have."""
    declared, remedies = ports_of(pods), (ActionLink("edit", target),)
    for port in (port for port in service.spec.ports if pods and port_fault(port, declared)):
        if isinstance(port.target_port, str):
            names = sorted({each.name for each in declared} - {""})
            available = f" (they have {join_names(names)})" if names else ""
            missing = f"no port of its pods is called {port.target_port}{available}"
            yield Finding(
                "no-port", f"port {port.port} of {target.name} has no backend: {missing}", "bad", remedies=remedies
            )
        else:
            numbers = join_names([*dict.fromkeys(_number(each.container_port, each.protocol) for each in declared)])
            wanted = _number(port.target_port or port.port, port.protocol)
            text = f"port {port.port} of {target.name} leads to port {wanted}, but its pods declare only {numbers}"
            yield Finding("undeclared-port", text, "warn", remedies=remedies)


def _number(port: int, protocol: str) -> str:
    return str(port) if protocol == "TCP" else f"{port}/{protocol}"


def diagnose_ingress(
    target: Target,
    ingress: IngressRow,
    services: Mapping[str, ServiceRow | None],
    slices: Sequence[EndpointSliceRow],
    facts: Facts,
) -> Iterator[Finding]:
    """What is wrong with an Ingress; `services` are those behind it, None for one that does not exist."""
    ready = {
        endpoint_slice.metadata.labels.get(SERVICE_NAME)
        for endpoint_slice in slices
        if _has_ready_endpoint(endpoint_slice)
    }
    for name, service in services.items():
        link = ActionLink("why", facts.target(SERVICE, name, target.namespace, service))
        if service is None:
            text = f"{target.name} has no backend: its Service {name} does not exist"
            yield Finding("service-missing", text, "bad", remedies=(ActionLink("edit", target),))
        elif name not in ready and service.spec.type != "ExternalName":
            text = f"{target.name} has no backend: its Service {name} has no ready pod"
            yield Finding("no-ready-pod", text, "bad", link=link)
    if not ingress.status.load_balancer.ingress:
        controller = ingress.spec.ingress_class_name or "the default class"
        text = f"{target.name} has no address yet: no controller of {controller} has processed it"
        event = next(iter(facts.events.get(target.uid, ())), None)
        yield Finding("no-address", text, "warn", event_evidence(event, facts.cluster))


def _has_ready_endpoint(endpoint_slice: EndpointSliceRow) -> bool:
    return any(endpoint.conditions.ready is not False for endpoint in endpoint_slice.endpoints or ())
