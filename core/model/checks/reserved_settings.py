"""The paths, units, packages and sysctls that Gondolier and its daemons own on machines.

Each is a shell pattern with advice on what to do instead. A test compares them with everything that deployments render.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from pathlib import PurePosixPath

RUNTIMES = ("containerd.service", "docker.service")
"""Reserved units that a declared file may nevertheless restart, since their containers keep running."""

MINIMUMS = {"fs.inotify.max_user_instances": 8192}
"""The sysctls of nodes that a document may raise, with their minimums."""

_FREE_PATHS = (
    *("/var/lib/gondolier-data/*", "/etc/kubernetes/manifests/*", "/var/lib/kubelet/seccomp/*"),
    *("/etc/containerd/conf.d/*", r"/etc/systemd/system/var-lib-gondolier\x2d*.mount"),
)
"""The paths inside reserved folders that users may write to."""


def _each(patterns: str, advice: str = "") -> dict[str, str]:
    return dict.fromkeys(patterns.split(), advice)


@dataclass(frozen=True, slots=True)
class Reserved:
    """Reserved names as patterns, each with advice. `units` have no type suffix, and a path includes all below it."""

    paths: Mapping[str, str]
    units: Mapping[str, str]
    packages: Mapping[str, str]
    sysctls: Mapping[str, str] = field(default_factory=dict)

    def of_path(self, path: str) -> str | None:
        """The advice if a file at this path would replace a reserved file or one of its folders, else None."""
        if any(fnmatchcase(path, pattern) for pattern in _FREE_PATHS):
            return None
        if any(pattern.startswith(f"{path}/") for pattern in (*self.paths, *_FREE_PATHS)):
            return "it is a folder"
        return advice_for(self.paths, path, *map(str, PurePosixPath(path).parents))

    def of_unit(self, name: str) -> str | None:
        """The advice if this unit's name is reserved, else None.

        The drop-ins of `service` and of `kube-.service` also apply to our units (systemd.unit(5)).
        """
        return "" if name == "service" else advice_for(self.units, name.rpartition(".")[0])


def advice_for(patterns: Mapping[str, str], *names: str) -> str | None:
    """The advice of the first pattern that one of the names matches; None if there is none."""
    return next((advice for pattern, advice in patterns.items() for name in names if fnmatchcase(name, pattern)), None)


ON_HOSTS = Reserved(
    paths=_each("/etc/*gondolier* /usr/*gondolier* /var/*gondolier* /etc/machine-id /etc/hostname")
    | _each("/etc/ssh/ssh_host_*_key /etc/ssh/ssh_host_*_key.pub", "the host key is pinned")
    | _each("/root/.ssh/authorized_keys /home/*/.ssh/authorized_keys", "further keys go into authorized_keys2")
    | _each("/etc/docker/daemon.json /etc/default/docker /var/lib/docker /var/lib/containerd"),
    units=_each("gondolier-* docker containerd"),
    packages=_each("docker.io docker-ce* containerd containerd.io moby-* podman-docker"),
    sysctls=_each("net.ipv4.ip_forward net.ipv4.conf.all.forwarding", "it is always 1"),
)

_PROGRAMS = "kubelet kubectl kube-apiserver kube-controller-manager kube-scheduler kube-proxy etcd etcdctl etcdutl"
_PROGRAMS += " containerd containerd-shim-runc-v2 ctr runc crictl cri-dockerd calicoctl flanneld"
_PLUGINS = "bridge host-local loopback portmap bandwidth calico calico-ipam flannel"

ON_NODES = Reserved(
    paths={
        **ON_HOSTS.paths,
        **_each("/etc/containerd/config.toml", "add a file to /etc/containerd/conf.d"),
        **_each("/etc/containerd/certs.d/_default /etc/containerd/registry-ca.crt", "set `registry`"),
        **_each("/etc/kubernetes /var/lib/kubelet", "set `daemons`, and keep further files elsewhere"),
        **_each("/etc/etcd /etc/haproxy /etc/default/haproxy /etc/crictl.yaml /etc/calico /root/.kube/config"),
        **_each("/var/lib/etcd /var/lib/calico /var/lib/cni /var/lib/cri-dockerd /var/lib/haproxy /var/log/calico"),
        **_each("/var/log/kubernetes /etc/cni/net.d/10-gondolier.conflist"),
        **{f"/usr/local/{folder}/{name}": "" for folder in ("bin", "sbin") for name in _PROGRAMS.split()},
        **{f"/opt/cni/bin/{name}": "" for name in _PLUGINS.split()},
    },
    units={
        **ON_HOSTS.units,
        **_each("kubelet kube-*", "set `daemons`"),
        **_each("etcd haproxy calico-* flanneld cri-*"),
    },
    packages={**ON_HOSTS.packages, **_each("kubelet kubeadm kubernetes-cni etcd etcd-server")},
    sysctls={
        **ON_HOSTS.sysctls,
        **_each("net.ipv4.conf.all.rp_filter net.bridge.bridge-nf-call-iptables", "the pod network depends on it"),
        **{key: f"it can only be raised above {value}" for key, value in MINIMUMS.items()},
        # Source: kubernetes, pkg/kubelet/cm/container_manager_linux.go, `setupKernelTunables`.
        **_each(
            "vm.overcommit_memory vm.panic_on_oom kernel.panic kernel.panic_on_oops kernel.keys.root_max*",
            "the kubelet sets it at each start",
        ),
        # Source: kubernetes, pkg/proxy/conntrack/sysctls.go.
        **_each(
            "net.*nf_conntrack_max net.*nf_conntrack_tcp_timeout_established net.*nf_conntrack_tcp_timeout_close_wait",
            "set `conntrack` in `daemons.kube_proxy`",
        ),
    },
)
