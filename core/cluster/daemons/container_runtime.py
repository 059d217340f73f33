"""A node's container runtime, by default containerd with runc, and the CNI plug-ins and crictl."""

from __future__ import annotations

import base64
from collections.abc import Mapping, Sequence
from urllib.parse import urlsplit

from core.cluster.daemons import cri_dockerd
from core.cluster.spec.blueprint import Blueprint, render, secret_file, unit_file
from core.cluster.spec.layout import Node
from core.cluster.spec.trusted_authorities import authority_host, read_authorities, url_matches_host
from core.machines.state import Binary, DesiredState, Directory, File, Unit, combine
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.registry import MirrorLogin
from core.providers.http_proxy import proxy_settings
from core.store.secrets import read_secret

_SOCKET = "unix:///run/containerd/containerd.sock"

CRICTL_SETTINGS = "/etc/crictl.yaml"
_CERTS_D = "/etc/containerd/certs.d"
_CA = "/etc/containerd/registry-ca.crt"


def runtime_socket(cluster: KubernetesCluster) -> str:
    """Where the kubelet and crictl reach the runtime."""
    return cri_dockerd.SOCKET if cluster.runtime == "docker" else _SOCKET


def runtime_state(blueprint: Blueprint, node: Node) -> DesiredState:
    """The container runtime of one machine."""
    cluster, socket = blueprint.cluster, runtime_socket(blueprint.cluster)
    unproxied = (cluster.pod_cidr, cluster.service_cidr, f".{cluster.dns_domain}", ".svc", *cluster.no_proxy)
    runtime = cri_dockerd.docker_state if cluster.runtime == "docker" else _containerd_state
    # On a busy machine, Docker needs more than the two seconds that crictl waits by default.
    timeout = "timeout: 30\n" if cluster.runtime == "docker" else ""
    common = DesiredState(
        directories=(Directory(_CERTS_D), Directory("/usr/local/sbin")),
        binaries=_tools(blueprint.versions),
        files=(
            File(CRICTL_SETTINGS, f"runtime-endpoint: {socket}\nimage-endpoint: {socket}\n{timeout}".encode()),
            *registry_files(cluster),
        ),
    )
    return combine([runtime(blueprint, node, unproxied), blueprint.versioned(common)])


def _containerd_state(blueprint: Blueprint, node: Node, unproxied: Sequence[str]) -> DesiredState:
    quirks, versions = blueprint.quirks_of(node), blueprint.versions
    text = render(
        "containerd.toml.j2",
        pause=blueprint.image("pause"),
        restrict_oom_score_adj=quirks.restrict_oom_score_adj,
        systemd_cgroup=quirks.cgroup_driver == "systemd",
    )
    config = File("/etc/containerd/config.toml", text)
    unit = unit_file("containerd.service", proxy=proxy_settings(blueprint.cluster.http_proxy, unproxied))
    programs = (
        Binary(f"/usr/local/bin/{name}", "containerd", versions["containerd"], f"bin/{name}")
        for name in ("containerd", "containerd-shim-runc-v2", "ctr")
    )
    state = DesiredState(
        binaries=(*programs, Binary("/usr/local/sbin/runc", "runc", versions["runc"])),
        files=(config, unit),
        units=(Unit("containerd.service", reads=(config.path, unit.path, "/usr/local/bin/containerd")),),
    )
    return blueprint.versioned(state, config)


def _tools(versions: Mapping[str, str]) -> tuple[Binary, ...]:
    return (
        Binary("/usr/local/bin/crictl", "crictl", versions["crictl"], "crictl"),
        *(
            Binary(f"/opt/cni/bin/{name}", "cni-plugins", versions["cni-plugins"], name)
            for name in ("bridge", "host-local", "loopback", "portmap", "bandwidth")
        ),
    )


def registry_files(cluster: KubernetesCluster) -> tuple[File, ...]:
    """containerd's hosts files; they are read at each pull, so changes need no restart.

    Every entry needs its own `ca` field, including the mirror's (containerd, docs/hosts.md, "ca field").
    """
    registry = cluster.registry
    host = authority_host(registry) if registry.ca else ""
    authority = f'  ca = "{_CA}"\n'
    files = []
    if registry.mirror:
        ca_line = authority if host and url_matches_host(registry.mirror, host) else ""
        files.append(_mirror_file(registry.mirror, ca_line, registry.mirror_login))
    if host and registry.ca:
        url = f"https://{host}"
        text = f'server = "{url}"\n\n[host."{url}"]\n{authority}'
        files.append(File(f"{_CERTS_D}/{host}/hosts.toml", text.encode()))
        files.append(File(_CA, read_authorities(registry.ca)))
    return tuple(files)


def _mirror_file(mirror: str, ca_line: str, login: MirrorLogin | None) -> File:
    """Source: containerd, docs/hosts.md, "override_path field" and "header fields"."""
    path, text = (
        f"{_CERTS_D}/_default/hosts.toml",
        f'[host."{mirror}"]\n  capabilities = ["pull", "resolve"]\n{ca_line}',
    )
    if "/v2/" in urlsplit(mirror).path.rstrip("/"):
        text += "  override_path = true\n"
    if login is None:
        return File(path, text.encode())
    token = base64.b64encode(f"{login.username}:{read_secret(login.password)}".encode()).decode()
    return secret_file(path, f'{text}  [host."{mirror}".header]\n    Authorization = "Basic {token}"\n'.encode())
