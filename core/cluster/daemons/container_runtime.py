"""containerd with runc, the CNI plug-ins and crictl."""

from __future__ import annotations

import base64
from urllib.parse import urlsplit

from core.cluster.spec.blueprint import Blueprint, render, secret_file, unit_file
from core.cluster.spec.layout import Node
from core.cluster.spec.trusted_authorities import authority_host, read_authorities, url_matches_host
from core.machines.state import Binary, DesiredState, Directory, File, Unit
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.registry import MirrorLogin
from core.providers.http_proxy import proxy_settings
from core.store.secrets import read_secret

SOCKET = "unix:///run/containerd/containerd.sock"

_CERTS_D = "/etc/containerd/certs.d"
_CA = "/etc/containerd/registry-ca.crt"


def runtime_state(blueprint: Blueprint, node: Node) -> DesiredState:
    """The container runtime of one machine."""
    quirks, cluster = blueprint.quirks_of(node), blueprint.cluster
    cluster_internal = (cluster.pod_cidr, cluster.service_cidr, f".{cluster.dns_domain}", ".svc")
    config = render(
        "containerd.toml.j2",
        pause=blueprint.image("pause"),
        restrict_oom_score_adj=quirks.restrict_oom_score_adj,
        systemd_cgroup=quirks.cgroup_driver == "systemd",
    )
    files = (
        File("/etc/containerd/config.toml", config),
        unit_file(
            "containerd.service", proxy=proxy_settings(cluster.http_proxy, (*cluster_internal, *cluster.no_proxy))
        ),
        File("/etc/crictl.yaml", f"runtime-endpoint: {SOCKET}\nimage-endpoint: {SOCKET}\n".encode()),
        *registry_files(blueprint.cluster),
    )
    state = DesiredState(
        directories=(Directory(_CERTS_D), Directory("/usr/local/sbin")),
        binaries=_binaries(blueprint),
        files=files,
        units=(
            Unit(
                "containerd.service",
                reads=(
                    "/etc/containerd/config.toml",
                    "/etc/systemd/system/containerd.service",
                    "/usr/local/bin/containerd",
                ),
            ),
        ),
    )
    return blueprint.versioned(state, files[0])


def _binaries(blueprint: Blueprint) -> tuple[Binary, ...]:
    versions = blueprint.versions
    return (
        *(
            Binary(f"/usr/local/bin/{name}", "containerd", versions["containerd"], f"bin/{name}")
            for name in ("containerd", "containerd-shim-runc-v2", "ctr")
        ),
        Binary("/usr/local/sbin/runc", "runc", versions["runc"]),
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
