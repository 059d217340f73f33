"""Properties of the host that software on the machine needs: `/etc/gondolier/machine.json`.

The file describes properties, not providers, so that cluster code treats machines of all providers alike. A machine
without the file has none of these properties.
"""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass
from pathlib import Path

from core.providers.nspawn import cgroups

PATH = "/etc/gondolier/machine.json"
_CAP_SYS_RESOURCE = 24


@dataclass(frozen=True, slots=True)
class SharedKernelFacts:
    """Properties of a machine that shares its host's kernel.

    `cgroup_root` is the value for kubelet's `cgroupRoot`; `cgroup_driver` is "cgroupfs" or "systemd", for kubelet,
    containerd and dockerd alike. `restrict_oom_score_adj`: negative OOM scores cannot be set. `conntrack_unwritable`:
    nf_conntrack_max and similar settings belong to the host. `modules_loadable`: modprobe works. `swap`: the host has
    swap. `shared_disk`: its file systems are the host's. `artifact_cache` is a read-only directory of artifacts, empty
    if there is none.
    """

    cgroup_version: int
    cgroup_driver: str
    cgroup_root: str
    restrict_oom_score_adj: bool
    conntrack_unwritable: bool
    modules_loadable: bool
    swap: bool
    shared_disk: bool
    artifact_cache: str

    def text(self) -> str:
        """The file's content."""
        return json.dumps(asdict(self), indent=2, sort_keys=True) + "\n"


def gather(artifact_cache: str) -> SharedKernelFacts:
    """Gather the facts of this host."""
    version = cgroups.visible_version()
    return SharedKernelFacts(
        cgroup_version=version,
        # systemd in the machine manages a version 2 hierarchy, but not all version 1 hierarchies.
        cgroup_driver="systemd" if version == 2 else "cgroupfs",
        cgroup_root="/",
        restrict_oom_score_adj=not has_capability(
            _CAP_SYS_RESOURCE, Path("/proc/self/status").read_text(encoding="utf-8")
        ),
        conntrack_unwritable=True,
        modules_loadable=False,
        swap=len(Path("/proc/swaps").read_text(encoding="utf-8").splitlines()) > 1,
        shared_disk=True,
        artifact_cache=artifact_cache,
    )


def has_capability(capability: int, status: str) -> bool:
    """Whether the bounding set of a /proc/PID/status text has the capability."""
    line = next(line for line in status.splitlines() if line.startswith("CapBnd:"))
    return bool(int(line.split()[1], 16) >> capability & 1)
