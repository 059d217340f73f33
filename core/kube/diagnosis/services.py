"""Why a Service or an Ingress has no working backend."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from core.api.live.diagnosis import ActionLink, Finding
from core.api.objects import Target
from core.kube.client import paths
from core.kube.diagnosis.facts import Facts, event_evidence
from core.kube.diagnosis.objects import Pod
from core.kube.diagnosis.phrases import for_time, join_names
from core.kube.rows import EndpointSliceRow, IngressRow, ServiceRow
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


def lacks_port(target: Target, service: ServiceRow, pods: Sequence[Pod]) -> Iterator[Finding]:
    """It targets a named port that its pods do not have."""
    names = {port.name for pod in pods for container in pod.spec.containers for port in container.ports}
    for port in service.spec.ports:
        if pods and isinstance(port.target_port, str) and port.target_port not in names:
            available = f" (they have {join_names(sorted(filter(None, names)))})" if any(names) else ""
            missing = f"no port of its pods is called {port.target_port}{available}"
            text = f"port {port.port} of {target.name} has no backend: {missing}"
            yield Finding("no-port", text, "bad", remedies=(ActionLink("edit", target),))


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
