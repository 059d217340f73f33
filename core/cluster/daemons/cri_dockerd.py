"""The runtime `docker`: the distribution's Docker Engine, and cri-dockerd between it and the kubelet.

Calico's services run in the containerd that the engine brings along, as they do on other nodes: out of the kubelet's
sight, and with the same access to mirrors.
"""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from typing import Any

from core.agent.common.quantities import memory_bytes
from core.cluster.daemons.docker_engine import DAEMON, engine_state
from core.cluster.spec.blueprint import Blueprint, Quirks, drop_in_file, unit_file, yaml_file
from core.cluster.spec.layout import Node
from core.cluster.templates import TEMPLATES
from core.machines.state import Binary, DesiredState, Directory, File, Unit, combine
from core.model.checks.runtime import disabled_gates
from core.model.schema.cluster import KubernetesCluster
from core.providers.http_proxy import proxy_settings, proxy_variables

SOCKET = "unix:///run/cri-dockerd.sock"

PACKAGES = ("docker.io", "containerd", "ca-certificates")
"""Python relays the engine's socket to logins other than root."""

UNITS = ("docker", "cri-dockerd")
UNIT_FILE = "/etc/systemd/system/cri-dockerd.service"
"""Only a node with this runtime has it."""

KUBELET_DROP_IN = "/etc/kubernetes/kubelet.conf.d/docker.conf"

_PROGRAM = "/usr/local/bin/cri-dockerd"
_RESTRICTED_RUNC = File(
    "/usr/local/lib/gondolier/runc-restricted", TEMPLATES.joinpath("runc-restricted.sh").read_bytes(), 0o755
)

_CONTAINERD = File("/etc/containerd/config.toml", b'version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\n')

_OWN_CONTAINERD = (
    "/etc/systemd/system/containerd.service",
    "/usr/local/bin/containerd",
    "/usr/local/bin/containerd-shim-runc-v2",
    "/usr/local/sbin/runc",
)
"""What the runtime `containerd` leaves on a machine, where it would take precedence over the packages' files."""

_FORWARDING = File(
    "/etc/systemd/system/docker.service.d/gondolier-forwarding.conf",
    b"[Service]\nExecStartPost=/bin/sh -c '! iptables -S DOCKER-USER >/dev/null 2>&1 || iptables -P FORWARD ACCEPT'\n",
)
"""An engine that ran with its defaults since the boot has left its chain, and a policy that drops forwarded packets."""


def before_installation(blueprint: Blueprint, node: Node) -> DesiredState:
    """What the packages must find, because they start the engine at once.

    With its defaults it would route 172.17.0.0/16 to a bridge of its own, perhaps the way back to the operator.
    """
    quirks = blueprint.quirks.get(node.name, Quirks())
    engine = _engine_state(blueprint.cluster, quirks, ())
    return DesiredState(
        directories=(Directory("/etc/docker"), Directory("/etc/containerd"), Directory("/usr/local/lib/gondolier")),
        files=(
            next(file for file in engine.files if file.path == DAEMON),
            _CONTAINERD,
            *((_RESTRICTED_RUNC,) if quirks.restrict_oom_score_adj else ()),
            *(drop_in_file("docker", setting) for setting in blueprint.oom_protection(node)),
        ),
        absent=_OWN_CONTAINERD,
        preserved=frozenset({DAEMON}),
    )


def docker_state(blueprint: Blueprint, node: Node, unproxied: Sequence[str]) -> DesiredState:
    """The engine and cri-dockerd; `unproxied` are the exceptions to the cluster's proxy."""
    cluster = blueprint.cluster
    unit = unit_file("cri-dockerd.service", socket=SOCKET, pause=blueprint.image("pause"))
    containerd = DesiredState(
        packages=PACKAGES,
        files=(_ctr_script(cluster.http_proxy, unproxied),),
        units=(Unit("containerd.service", reads=(_CONTAINERD.path,)),),
    )
    adapter = DesiredState(
        binaries=(Binary(_PROGRAM, "cri-dockerd", blueprint.versions["cri-dockerd"], "cri-dockerd"),),
        files=(unit, _FORWARDING),
        units=(
            Unit("docker.service", reads=(_FORWARDING.path,)),
            Unit("cri-dockerd.service", reads=(unit.path, _PROGRAM)),
        ),
    )
    engine = _engine_state(cluster, blueprint.quirks_of(node), proxy_settings(cluster.http_proxy, unproxied))
    return combine([containerd, engine, blueprint.versioned(adapter, unit)])


def _engine_state(cluster: KubernetesCluster, quirks: Quirks, proxy: Sequence[str]) -> DesiredState:
    settings: dict[str, Any] = {
        # Pods get their network from CNI, so the engine needs no bridge, no range of addresses and no firewall rules.
        "bridge": "none",
        "iptables": False,
        "ip6tables": False,
        "ip-forward": False,
        "ip-masq": False,
        # The kubelet takes over the engine's driver (`getCgroupDriverFromCRI` in its cmd/kubelet/app/server.go).
        "exec-opts": [f"native.cgroupdriver={quirks.cgroup_driver}"],
        "log-opts": {
            "max-size": str(_log_bytes(cluster)),
            "max-file": str(cluster.daemons.kubelet.get("containerLogMaxFiles", 5)),
        },
    }
    if quirks.restrict_oom_score_adj:
        settings |= {"runtimes": {"restricted": {"path": _RESTRICTED_RUNC.path}}, "default-runtime": "restricted"}
    return engine_state(cluster.registry, quirks, proxy=proxy, further=settings)


def _ctr_script(proxy: str | None, unproxied: Sequence[str]) -> File:
    """The package's ctr where Calico's units expect one, with the proxy: before 2.0 it pulls by itself."""
    exports = [f"export {name}={shlex.quote(value)}" for name, value in proxy_variables(proxy, unproxied).items()]
    return File("/usr/local/bin/ctr", "\n".join(["#!/bin/sh", *exports, 'exec /usr/bin/ctr "$@"\n']).encode(), 0o755)


def _log_bytes(cluster: KubernetesCluster) -> int:
    return memory_bytes(str(cluster.daemons.kubelet.get("containerLogMaxSize", "10Mi")))


def kubelet_drop_in(blueprint: Blueprint) -> File:
    """The kubelet's settings for cri-dockerd, in a file that changes with the kubelet's version.

    The engine rotates logs before the kubelet tries to, for which cri-dockerd cannot reopen them (its core/logs.go).
    """
    settings: dict[str, Any] = {
        "apiVersion": "kubelet.config.k8s.io/v1beta1",
        "kind": "KubeletConfiguration",
        "containerLogMaxSize": str(2 * _log_bytes(blueprint.cluster)),
    }
    if gates := disabled_gates(blueprint.versions["kubernetes"]):
        settings["featureGates"] = dict.fromkeys(gates, False)
    return yaml_file(KUBELET_DROP_IN, settings)
