"""Documents for these tests: environment lab with one cluster, one Docker host, and their applications."""

from __future__ import annotations

import json
from typing import Any

Part = dict[str, Any]

CLUSTER: Part = {
    "kind": "KubernetesCluster",
    "name": "alpha",
    "version": "1.36",
    "workers": {"count": 1, "max": 2},
    "gateways": {"count": 1, "max": 2},
}


def document(*parts: Part, environment: str = "lab") -> str:
    """A document for simulated machines, as JSON, which is valid YAML."""
    provider = {"kind": "simulated"}
    return json.dumps({"environment": environment, "provider": provider, "components": list(parts)}, indent=1)


def pod(name: str, *applications: Part, replicas: int = 1, **fields: Any) -> Part:
    """A pod of the cluster."""
    base = {"kind": "KubernetesPod", "name": name, "cluster": "alpha", "replicas": replicas}
    return base | {"applications": list(applications)} | fields


def host(*applications: Part) -> Part:
    """The Docker host."""
    return {"kind": "DockerStandaloneHost", "name": "box", "applications": list(applications)}


def application(name: str, *ports: Part, image: str = "nginx:1.29", **fields: Any) -> Part:
    """An application with a readiness probe on its first TCP port."""
    probes = [
        {"kind": "tcp", "port": declared["port"], "period": 1}
        for declared in ports
        if declared.get("protocol") != "UDP"
    ]
    return {"name": name, "image": image, "ports": list(ports)} | ({"probe": probes[0]} if probes else {}) | fields


def port(number: int, scope: str = "public", protocol: str = "TCP") -> Part:
    """A port of a container."""
    return {"port": number, "scope": scope, "protocol": protocol}


def to(target: str, number: int, part: str = "host:port") -> Part:
    """A variable with the address of `application` or `component/application`."""
    component, _, name = target.rpartition("/")
    return {"kind": "connection", "application": name, "port": number, "part": part} | (
        {"component": component} if component else {}
    )
