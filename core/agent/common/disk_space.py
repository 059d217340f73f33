"""When a disk is nearly full: a margin before the kubelet evicts pods, or before nothing is left. Pure functions.

Machines that send alerts get a copy of this module, so it needs only the standard library of Python 3.10.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from core.agent.common.quantities import memory_text, parse_quantity

_SIGNALS = {"/var/lib/kubelet": "nodefs", "/var/lib/containerd": "imagefs", "/var/lib/docker": "imagefs"}

NODE_PATHS = ("/", *_SIGNALS, "/var/lib/etcd", "/var/lib/gondolier-volumes", "/var/lib/gondolier-data")
HOST_PATHS = ("/", "/var/lib/docker", "/var/lib/docker/volumes")

_DEFAULTS = {
    "nodefs.available": "10%",
    "nodefs.inodesFree": "5%",
    "imagefs.available": "15%",
    "imagefs.inodesFree": "5%",
}
"""The kubelet's thresholds if none is set (kubernetes.io, "Node-pressure Eviction")."""

_GIB = 2**30


@dataclass(frozen=True, slots=True)
class Disk:
    """A file system with those of the requested paths that it holds; sizes are in bytes. Some count no inodes."""

    paths: tuple[str, ...]
    size: int
    free: int
    inodes: int
    free_inodes: int


def disk_problem(disk: Disk, kubelet: Mapping[str, Any] | None = None) -> str:
    """What a disk is short of, or ""; `kubelet` is the configuration of the machine's kubelet, if it has one."""
    space, inodes = _threshold(disk, kubelet, "available"), _threshold(disk, kubelet, "inodesFree")
    if disk.free < space + _margin(disk.size, space):
        evicts = f", and the kubelet evicts pods below {memory_text(space)}" if space else ""
        return f"the disk of {disk.paths[0]} has {memory_text(disk.free)} of {memory_text(disk.size)} left{evicts}"
    if disk.free_inodes < inodes + disk.inodes / 20:
        evicts = f", and the kubelet evicts pods below {inodes:.0f}" if inodes else ""
        return f"the disk of {disk.paths[0]} has {disk.free_inodes} of {disk.inodes} inodes left{evicts}"
    return ""


def _margin(size: int, threshold: float) -> float:
    """A share of a small disk. On a large one an amount is enough, unless the kubelet asks for a share itself."""
    return min(size / 20, max(threshold / 3, 2 * _GIB)) if threshold else min(size / 10, 5 * _GIB)


def _threshold(disk: Disk, kubelet: Mapping[str, Any] | None, signal: str) -> float:
    """The most that the kubelet wants to be free on this disk."""
    if kubelet is None:
        return 0
    hard, soft = kubelet.get("evictionHard") or _DEFAULTS, kubelet.get("evictionSoft") or {}
    hard = {**_DEFAULTS, **hard} if kubelet.get("mergeDefaultEvictionSettings") else hard
    names = [f"{_SIGNALS[path]}.{signal}" for path in disk.paths if path in _SIGNALS]
    values = [str(limits[name]) for limits in (hard, soft) for name in names if name in limits]
    return max((_amount(value, disk.size if signal == "available" else disk.inodes) for value in values), default=0)


def _amount(value: str, capacity: int) -> float:
    """0% and 100% switch a threshold off (kubernetes, pkg/kubelet/eviction/helpers.go, `parseThresholdStatement`).

    With a value that is no quantity the kubelet does not start, which is reported as such.
    """
    try:
        return float(value[:-1]) % 100 / 100 * capacity if value.endswith("%") else parse_quantity(value)
    except ValueError:
        return 0
