"""Applications for a real cluster: a document of those that local images can run, and every entry's manifests."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from core.catalogue import expand_applications, find_mistakes, library
from core.model.catalogue.composition import AdditionRequest, build_addition
from core.model.document import parse
from core.model.environment import Environment
from core.model.ports.endpoint import Endpoint
from core.model.schema.pod import KubernetesPod
from core.model.schema.scope import Scope
from core.store.vault import Vault
from core.workloads.pods.claims import claim_manifests, local_volume
from core.workloads.pods.ports import desired_services
from core.workloads.pods.rendering import Manifest, files_manifest, secret_manifest, workload_manifest
from core.workloads.variables import Resolver, ValueSources
from tests.kubernetes.lab import Lab, document

Part = dict[str, Any]

REQUIRED: dict[str, Part] = {
    "container": {"image": "nginx:1.29"},
    "httpd-site": {"url": "https://git.example.org/site.git"},
    "nginx-site": {"url": "https://git.example.org/site.git"},
}
"""Parameters that entries cannot do without."""


def catalogued(entry: str, name: str, **fields: Any) -> Part:
    """An application of the catalogue with a little storage, which the tests' clients can reach."""
    usual = {"storage": "64Mi", "scope": "public"}
    parameters = {key: usual[key] for key in usual if key in library().entries[entry].parameters}
    return {"name": name, "catalogue": entry} | fields | {"parameters": parameters | fields.get("parameters", {})}


def pod(name: str, *applications: Part, replicas: int = 1) -> Part:
    return {
        "kind": "KubernetesPod",
        "name": name,
        "cluster": "alpha",
        "replicas": replicas,
        "applications": list(applications),
    }


ECHO: Part = {
    "name": "echo",
    "image": "alpine/socat:1.7",
    "command": ["UDP4-RECVFROM:5353,fork", "EXEC:cat"],
    "ports": [{"port": 5353, "scope": "public", "protocol": "UDP"}],
}
SIDE: Part = {
    "name": "side",
    "image": "busybox:1.36",
    "command": ["sh", "-c", "mkdir /www && echo beside > /www/index.html && exec httpd -f -p 8081 -h /www"],
    "ports": [{"port": 8081, "scope": "public"}],
    "probe": {"kind": "http", "port": 8081, "period": 1},
}


def site(**fields: Any) -> Part:
    """The catalogue's nginx."""
    return catalogued("nginx", "site", **fields)


def declared(lab: Lab, *pods: Part) -> str:
    """The sample document with these pods beside its own."""
    base = json.loads(document(lab.registry))
    return json.dumps(base | {"components": [*base["components"], *pods]}, indent=1)


def every_manifest(folder: Path) -> list[Manifest]:
    """What every entry of the catalogue becomes in cluster alpha; `folder` keeps the credentials made for it."""
    environment = expand_applications(_everything())
    sources = ValueSources(environment, recorded=lambda name: _endpoints(environment, name), vault=Vault(folder))
    manifests: list[Manifest] = []
    for workload in environment.pods():
        values = Resolver(sources, workload, generate=True).all(workload.applications)
        manifests += [service.manifest for service in desired_services(environment, "alpha", workload, [])]
        for application in workload.applications:
            optional = (
                secret_manifest(workload, application, values[application.name]),
                files_manifest(workload, application),
            )
            manifests += [manifest for manifest in optional if manifest is not None]
        for claim in claim_manifests(workload):
            manifests += [claim, local_volume(claim, "kube-2")]
        manifests += [manifest for manifest in (workload_manifest(workload, values),) if manifest is not None]
    return manifests


def _everything() -> Environment:
    """A document with every listed entry, each with what it needs."""
    entries = library().entries
    parts: list[Part] = [{"kind": "KubernetesCluster", "name": "alpha", "version": "1.36"}]
    for entry in entries.values():
        if entry.listed:
            request = AdditionRequest(entry, entry.id, cluster="alpha", parameters=REQUIRED.get(entry.id, {}))
            parts += build_addition(request, entries).components
    provider = {"kind": "nspawn"}
    text = json.dumps({"environment": "all", "provider": provider, "components": parts})
    return parse(text, extra_check=find_mistakes)


def _endpoints(environment: Environment, name: str) -> list[Endpoint]:
    return list(_internal(next(workload for workload in environment.pods() if workload.name == name)))


def _internal(workload: KubernetesPod) -> Iterator[Endpoint]:
    for application in workload.applications:
        for port in application.ports:
            yield Endpoint(
                workload.name,
                application.name,
                "10.32.0.9",
                port.port,
                Scope.INTERNAL,
                port.scope,
                port.port,
                port.protocol,
            )
