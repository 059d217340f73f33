"""Pods never use a resolver on the loopback, because each pod has its own loopback."""

from __future__ import annotations

from typing import Any

import pytest

from core.cluster.daemons.kubelet import kubelet_configuration
from core.cluster.daemons.system_objects import dns_objects
from core.cluster.spec.blueprint import Quirks, quirks_of
from core.machines.facts_parser import parse_host_facts
from tests.unit.cluster.blueprints import blueprint
from tests.unit.cluster.conftest import control_plane

_HOST = {
    "kernel": "6.1", "hostname": "n", "machine-id": "m", "boot-id": "b", "uptime": "9.5", "processors": "2",
    "memory": "1024", "free./": "10", "free./var/lib": "20", "cgroup": "cgroup2fs",
}  # fmt: skip


def quirks(*nameservers: str, resolv_conf: str = "/etc/resolv.conf") -> Quirks:
    """The quirks of a machine with these DNS servers in this file."""
    lines = [f"host\t{key}\t{value}" for key, value in (_HOST | {"resolv.conf": resolv_conf}).items()]
    lines += [f"host\tnameserver\t{server}" for server in nameservers]
    return quirks_of(parse_host_facts("\n".join(["clock\t1.5", "arch\tx86_64", *lines])))


def corefile(machine_quirks: Quirks, **fields: Any) -> str:
    plan = blueprint(machine_quirks, **fields)
    manifests = dns_objects(plan, plan.nameservers(control_plane()))
    return next(str(manifest["data"]["Corefile"]) for manifest in manifests if manifest["kind"] == "ConfigMap")


@pytest.mark.parametrize("local", ["127.0.0.1", "127.0.0.53", "127.0.1.1", "::1", "fe80::1%eth0"])
def test_coredns_forwards_only_to_servers_that_pods_can_reach(local: str) -> None:
    assert "forward . 10.0.0.2\n" in corefile(quirks(local, "10.0.0.2"))
    assert "forward" not in corefile(quirks(local))
    assert "forward . 192.0.2.1 192.0.2.2\n" in corefile(quirks(local), nameservers=["192.0.2.1", "192.0.2.2"])


def test_pods_bypass_the_machines_local_resolver() -> None:
    behind = "/run/systemd/resolve/resolv.conf"
    plan = blueprint(quirks("10.0.0.2", resolv_conf=behind))
    assert kubelet_configuration(plan, control_plane(), plan.quirks_of(control_plane()))["resolvConf"] == behind
    plan = blueprint(quirks("127.0.0.1"), nameservers=["192.0.2.1"])
    assert (
        kubelet_configuration(plan, control_plane(), plan.quirks_of(control_plane()))["resolvConf"]
        == "/etc/kubernetes/resolv.conf"
    )


def test_the_default_resolv_conf_is_not_configured() -> None:
    plan = blueprint(quirks("10.0.0.2"))
    assert "resolvConf" not in kubelet_configuration(plan, control_plane(), plan.quirks_of(control_plane()))
