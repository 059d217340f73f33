"""What the client visits: a cluster of four machines and a Docker host, with each way to declare an application.

`front` (a manifest) stays on kube-2 and `back` (a chart) on kube-3, and the page /inner of each asks DNS and the other.
"""

from __future__ import annotations

import json
import os
from pathlib import Path
from typing import Any

from tests.health.client import LARGE
from tests.kubernetes.applications import catalogued, pod
from tests.mirror import store

Part = dict[str, Any]

NAME, SUBNET, BRIDGE, PODS = "judged", "10.93.0.0/24", "gnd-judged", "10.200.0.0/16"
NETWORK = os.environ.get("GONDOLIER_TEST_NETWORK", "flannel")
SHOP, LOCKED, EMPTY = "shop.example.test", "locked.example.test", "empty.example.test"
UNCHECKED_HOST = "unchecked.example.test"
FRONT, BACK, PLAIN, UNCHECKED = 8081, 8082, 8083, 8084
NO_LOOKUPS = {"RES_OPTIONS": "attempts:0"}
"""With it, the C library sends no DNS query (resolv.conf(5))."""

_NGINX = """\
user root;
error_log stderr;
pid /run/nginx.pid;
events {{}}
http {{
    access_log /dev/stdout;
    resolver 10.32.0.10 valid=1s ipv6=off;
    resolver_timeout 2s;
    server {{
        listen {port};
        if (-f /tmp/broken) {{ return 500; }}
        set $peer {peer}.default.svc.cluster.local:{peer_port};
        location = /large {{ root /tmp; }}
        location = /inner {{ proxy_pass http://$peer/; }}
        location / {{ return 200 "page of {name}"; }}
    }}
    {servers}
}}
"""
_START = (
    f'echo "$CONFIG" >/tmp/nginx.conf; yes "page of $NAME" | head -c {LARGE} >/tmp/large; '
    'exec nginx -c /tmp/nginx.conf -g "daemon off;"'
)


def machines(registry: str, nameserver: str) -> Part:
    """The document without applications."""
    cluster = {
        "kind": "KubernetesCluster",
        "name": "alpha",
        "version": store.kubernetes(),
        "network": NETWORK,
        "pod_cidr": PODS,
        "nameservers": [nameserver],
        "addons": {"metrics": False, "ingress": True},
        "registry": {"mirror": registry},
    }
    host = {"kind": "DockerStandaloneHost", "name": "box", "registry": {"mirror": registry}}
    provider = {"kind": "nspawn", "subnet": SUBNET, "bridge": BRIDGE}
    return {"environment": NAME, "provider": provider, "components": [cluster, host]}


def with_applications(document: Part, folder: Path, version: str = "1", *further: Part) -> Part:
    """Another `version` replaces what runs `web`, `plain` and `blog`. The chart goes into `folder`."""
    cluster, host = document["components"]
    release = {"kind": "HelmRelease", "name": "back", "cluster": "alpha", "chart": str(_chart(folder / "back"))}
    components = [
        cluster,
        host | {"applications": [_probed("blog", 80, version), _mariadb("store")]},
        pod("web", _probed("web", 80, version, host=SHOP), replicas=2),
        pod("plain", _probed("plain", PLAIN, version)),
        pod("refusing", _refusing()),
        pod("sql", _mariadb("sql")),
        {"kind": "KubernetesManifest", "name": "front", "cluster": "alpha", "manifests": _front()},
        release,
    ]
    return document | {"components": [*components, *further]}


def unchecked() -> Part:
    """A pod whose port would be checked over HTTP, for it has a host name, but opts out."""
    port = {"port": UNCHECKED, "scope": "public", "host": UNCHECKED_HOST, "check": False}
    return pod("unchecked", _application("unchecked", UNCHECKED) | {"ports": [port]})


def _variables(name: str, port: int, servers: str = "") -> dict[str, str]:
    peer, peer_port = ("front", FRONT) if name == "back" else ("back", BACK)
    return {
        "NAME": name,
        "CONFIG": _NGINX.format(name=name, port=port, peer=peer, peer_port=peer_port, servers=servers),
    }


def _application(name: str, port: int, servers: str = "") -> Part:
    variables = _variables(name, port, servers)
    return {"name": name, "image": "nginx:1.30", "entrypoint": ["sh", "-c", _START], "env": variables}


def _probed(name: str, port: int, version: str, **published: str) -> Part:
    application = _application(name, port)
    application["env"]["VERSION"] = version
    ports = [{"port": port, "scope": "public", **published}]
    return application | {"ports": ports, "probe": {"kind": "http", "port": port, "path": "/ready"}}


def _refusing() -> Part:
    """It has no probe, and answers every request for one host name with 401, and for the other with 404."""
    servers = 'server { listen 81; return 401 "locked"; } server { listen 82; return 404 "empty"; }'
    ports = [{"port": 81, "scope": "public", "host": LOCKED}, {"port": 82, "scope": "public", "host": EMPTY}]
    return _application("refusing", 80, servers) | {"ports": ports}


def _mariadb(name: str) -> Part:
    """It shows its host cache, and does not wait for DNS to learn the names of its clients."""
    return catalogued("mariadb", name, command=["mariadbd", "--performance-schema"], env=NO_LOOKUPS)


def _front() -> list[Part]:
    """Its Job takes the exit status from a ConfigMap that is not declared, and is 0 without it."""
    source = {"configMapKeyRef": {"name": "migration", "key": "status", "optional": True}}
    container = {"name": "migrate", "image": "busybox:1.37", "command": ["sh", "-c", 'exit "${STATUS:-0}"']}
    template = {
        "restartPolicy": "Never",
        "containers": [container | {"env": [{"name": "STATUS", "valueFrom": source}]}],
    }
    job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "migrate"}}
    return [*_objects("front", FRONT, "kube-2"), job | {"spec": {"backoffLimit": 0, "template": {"spec": template}}}]


def _chart(folder: Path) -> Path:
    (folder / "templates").mkdir(parents=True, exist_ok=True)
    (folder / "Chart.yaml").write_text("apiVersion: v2\nname: back\nversion: 1.0.0\n")
    for declared in _objects("back", BACK, "kube-3"):
        (folder / "templates" / f"{declared['kind']}.yaml").write_text(json.dumps(declared))
    return folder


def _objects(name: str, port: int, node: str) -> list[Part]:
    container = {
        "name": name,
        "image": "nginx:1.30",
        "command": ["sh", "-c", _START],
        "env": [{"name": variable, "value": value} for variable, value in _variables(name, port).items()],
        "readinessProbe": {"httpGet": {"port": port, "path": "/ready"}},
    }
    labels, placement = {"app": name}, {"kubernetes.io/hostname": node}
    template = {"metadata": {"labels": labels}, "spec": {"nodeSelector": placement, "containers": [container]}}
    deployment = {"replicas": 1, "selector": {"matchLabels": labels}, "template": template}
    service = {"type": "LoadBalancer", "selector": labels, "ports": [{"port": port}]}
    return [
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": deployment},
        {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": service},
    ]
