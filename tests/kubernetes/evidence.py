"""Collects diagnostics from the machines of a lab for the report of a failed test."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator

from tests.kubernetes.lab import Lab

_HAPROXY = (
    'import socket; s = socket.socket(socket.AF_UNIX); s.connect("/run/haproxy/admin.sock"); '
    's.sendall(b"show stat\\n"); print(s.makefile().read())'
)
_SERVERS = "sed -n 's/^ *server [^ ]* \\([^ ]*\\).*/\\1/p' /etc/haproxy/haproxy.cfg 2>/dev/null | sort -u"
_REACH = (
    'timeout 2 bash -c "</dev/tcp/${place%:*}/${place#*:}" 2>/dev/null && echo $place answers || echo $place does not'
)

QUESTIONS = (
    "systemctl --failed --no-legend",
    "ip -brief address",
    "ip route",
    "ip -s neighbour",
    "bridge fdb show dev vxlan.calico",
    "ss -Hlnt",
    "ip -details link show vxlan.calico",
    f"python3 -c '{_HAPROXY}' 2>/dev/null | cut -d, -f1,2,5,18,37,38,57",
    f"for place in $({_SERVERS}); do {_REACH}; done",
    "journalctl -q --no-pager -n 30 -u haproxy -u gondolier-gateway",
    "journalctl -q --no-pager -n 40 -u gondolier-acme",
    "journalctl -q --no-pager -n 30 -u calico-node -u flanneld",
    "journalctl -q --no-pager -n 30 -u kubelet -u kube-proxy",
)
"""Each is asked on every machine; one that a machine has no answer to is left out."""


def gathered(lab: Lab, environment: str) -> Iterator[str]:
    """The answers of every machine of the environment, as text to print."""
    try:
        components = json.loads(lab.run("status", environment, "--json"))["components"]
    except (AssertionError, ValueError, subprocess.SubprocessError) as trouble:
        yield f"no status of {environment}: {trouble}"
        return
    file = lab.home / "evidence.kubeconfig"
    cluster = next(component["name"] for component in components if component["kind"] == "KubernetesCluster")
    file.write_text(lab.run("kubeconfig", f"{environment}/{cluster}", code=None))
    for kinds in ("pods,services,nodes", "events"):
        try:
            yield lab.kubectl(file, "get", kinds, "-A", "-o", "wide", "--request-timeout=10s", check=False)
        except subprocess.TimeoutExpired:
            # Raised here, it would end pytest, and the test's own failure would be lost.
            yield f"no answer about {kinds}"
    for node in (node for component in components for node in component.get("nodes", ())):
        for question in QUESTIONS:
            answer = lab.ssh(environment, node["address"], question, check=False).strip()
            if answer:
                yield f"--- {node['name']}: {question}\n{answer}"
