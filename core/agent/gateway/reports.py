"""What a gateway tells Kubernetes about Services: a load balancer's status, and events; no I/O.

Each gateway writes a condition of its own, and the addresses follow from the conditions of all. So gateways need no
leader, and never undo what another one wrote.
"""

from __future__ import annotations

import hashlib
import ipaddress
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from core.agent.common.records import JSON
from core.agent.gateway.decisions import Publication
from core.agent.gateway.objects import OURS, PROXY_PROTOCOL, Service

_REASONS = {"clash": "PortTaken", "reserved": "PortReserved", "invalid": "NotPublished"}
_LOCAL = (
    "externalTrafficPolicy Local: gateways connect straight to the pods, which see a gateway's address;"
    f" for the client's, set the annotation {PROXY_PROTOCOL} to v1 or v2"
)


@dataclass(frozen=True)
class Report:
    """A request to the API; those with the same `key` say the same."""

    key: str
    method: str
    path: str
    body: JSON

    @property
    def content_type(self) -> str:
        return "application/merge-patch+json" if self.method == "PATCH" else "application/json"


def now() -> str:
    """The time as Kubernetes writes it."""
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())


def reports(
    services: Iterable[Service], entries: Iterable[Publication], node: str, addresses: Mapping[str, str]
) -> Iterator[Report]:
    """What this gateway has to tell; `addresses` are those of all gateways that serve load balancers."""
    ports: dict[tuple[str, str], list[Publication]] = {}
    for entry in entries:
        ports.setdefault((entry.namespace, entry.name), []).append(entry)
    for service in services:
        own = ports.get((service.namespace, service.name), [])
        if (service.load_balancer or service.conditions) and (status := _status(service, own, node, addresses)):
            path = f"/api/v1/namespaces/{service.namespace}/services/{service.name}/status"
            body = {"metadata": {"resourceVersion": service.version}, "status": status}
            yield Report(f"{path}@{service.version}", "PATCH", path, body)
        yield from (_event(service, node, *warning) for warning in _warnings(service, own))


def _status(service: Service, own: Sequence[Publication], node: str, addresses: Mapping[str, str]) -> JSON:
    """What has to change in a Service's status."""
    ours = service.load_balancer and not service.served_by_others and own
    verdicts = {name: each for name, each in service.verdicts.items() if ours and name in addresses}
    if ours and node in addresses:
        verdicts[node] = _verdict(own, node, verdicts.get(node, {}))
    serving = sorted({addresses[name] for name, each in verdicts.items() if each["status"] == "True"})
    ingress = tuple(map(_ingress, serving))
    status: JSON = {}
    if verdicts != service.verdicts:
        others = [each for each in service.conditions if not each["type"].startswith(OURS)]
        status["conditions"] = [*others, *verdicts.values()]
    if ingress != service.ingress and not service.served_by_others:
        status["loadBalancer"] = {"ingress": list(ingress)}
    return status


def _ingress(address: str) -> JSON:
    """A gateway's entry in the status; an inventory may know the gateway by a name, which `ip` does not take."""
    try:
        ipaddress.ip_address(address)
    except ValueError:
        return {"hostname": address.lower().removesuffix(".")}
    # Without this mode kube-proxy would take packets for the gateway's address before HAProxy sees them (KEP-1860).
    return {"ip": address, "ipMode": "Proxy"}


def _verdict(own: Sequence[Publication], node: str, before: JSON) -> JSON:
    """A Service gets the address when it has all its ports, and keeps it while it has any."""
    refused = [each for each in own if not each.has_port]
    status = str(not refused or (before.get("status") == "True" and len(refused) < len(own)))
    return {
        "type": f"{OURS}{node}",
        "status": status,
        "reason": _REASONS[refused[0].state] if refused else "Published",
        "message": refused[0].message if refused else "all ports are published",
        "lastTransitionTime": before["lastTransitionTime"] if before.get("status") == status else now(),
    }


def _warnings(service: Service, own: Sequence[Publication]) -> Iterator[tuple[str, str]]:
    for entry in own:
        if not entry.has_port:
            yield _REASONS[entry.state], f"not published on the gateways: {entry.message}"
        elif entry.protocol == "UDP" and (service.local or entry.options.proxy_protocol):
            yield "ClientAddressHidden", f"on {entry.port}/UDP pods see a gateway's address, not the client's"
        elif service.local and not entry.options.proxy_protocol:
            yield "ClientAddressHidden", _LOCAL


def _event(service: Service, node: str, reason: str, message: str) -> Report:
    """All gateways give it the same name, so it exists once."""
    name = f"{service.name}.{hashlib.sha256(f'{service.uid} {message}'.encode()).hexdigest()[:16]}"
    about = {"namespace": service.namespace, "name": service.name, "uid": service.uid}
    body = {
        "apiVersion": "v1",
        "kind": "Event",
        "metadata": {"name": name},
        "involvedObject": {"apiVersion": "v1", "kind": "Service", **about},
        "type": "Warning",
        "reason": reason,
        "message": message,
        "source": {"component": "gondolier-gateway", "host": node},
        "firstTimestamp": now(),
        "lastTimestamp": now(),
        "count": 1,
    }
    return Report(name, "POST", f"/api/v1/namespaces/{service.namespace}/events", body)
