"""Checks whether this host can run machines, before anything is created."""

from __future__ import annotations

import os
import shutil
import tempfile
from collections.abc import Mapping
from ipaddress import IPv4Network
from pathlib import Path

from core.providers.base import Obstacle
from core.providers.nspawn import apt_archive, cgroups
from core.providers.nspawn.cgroups import Limits
from core.support.programs import run

# The Debian package of each program.
_PROGRAMS = {
    "systemd-nspawn": "systemd-container",
    "ip": "iproute2",
    "iptables": "iptables",
    "iptables-restore": "iptables",
    "unshare": "util-linux",
    "nsenter": "util-linux",
    "setsid": "util-linux",
    "mount": "mount",
}
_GIGABYTE = 1 << 30
_IMAGE_SPACE = 2 * _GIGABYTE
_MACHINE_SPACE = 2 * _GIGABYTE

# Created in separate namespaces, so that the checks leave nothing behind.
_TRY_OVERLAY = """\
mkdir "$1/lower" "$1/upper" "$1/work" "$1/root"
mount -t overlay overlay -o "lowerdir=$1/lower,upperdir=$1/upper,workdir=$1/work" "$1/root"
"""
_TRY_BRIDGE = "ip link add gnd-try type bridge && ip link add gnv-try type veth peer name gnv-peer"
# Modules that machines need but cannot load. modprobe may fail for those that are built into the kernel.
_MODULES = ("overlay", "bridge", "veth", "br_netfilter", "vxlan", "nf_conntrack", "nf_tables", "ip_set", "ip_tables")


def is_root() -> bool:
    """Whether this process runs as root."""
    return os.geteuid() == 0


def missing_programs(builds: bool) -> dict[str, str]:
    """Missing programs with their Debian packages. `builds`: the base image must still be built."""
    required = {**_PROGRAMS, **({"debootstrap": "debootstrap", "apt-get": "apt"} if builds else {})}
    return {program: package for program, package in required.items() if shutil.which(program) is None}


def root_obstacle() -> Obstacle:
    return Obstacle(
        "machines on this host can be created only by root",
        "run gondolier as root, for example with sudo",
    )


def program_obstacle(missing: Mapping[str, str]) -> Obstacle:
    """One obstacle for all missing programs."""
    packages = " ".join(dict.fromkeys(missing.values()))
    return Obstacle(f"missing programs: {', '.join(missing)}", f"apt-get install {packages}")


async def kernel_obstacles(directory: Path) -> list[Obstacle]:
    """Test the kernel features that machines need, and the file system of `directory`."""
    if shutil.which("modprobe"):
        await run("modprobe", "--all", "--quiet", *_MODULES, check=False)
    private = ("unshare", "--mount", "--propagation", "private", "sh", "-ec")
    with tempfile.TemporaryDirectory(prefix=".gondolier-try-", dir=_nearest_existing(directory)) as scratch:
        overlay = await run(*private, _TRY_OVERLAY, "try", scratch, check=False)
    bridge = await run("unshare", "--net", "sh", "-ec", _TRY_BRIDGE, check=False)
    obstacles: list[Obstacle] = []
    if overlay.status:
        obstacles.append(
            Obstacle(f"cannot mount an overlay in {directory}: {_last_line(overlay.stderr)}", _OVERLAY_FIX)
        )
    if bridge.status:
        obstacles.append(
            Obstacle(f"cannot create a bridge or veth interface: {_last_line(bridge.stderr)}", _KERNEL_FIX)
        )
    return obstacles


_OVERLAY_FIX = "set GONDOLIER_HOME to an ext4, xfs or btrfs file system, on a kernel with overlay"
_KERNEL_FIX = "use a kernel with bridge and veth, outside a container or in a privileged one"


def keyring_obstacle() -> Obstacle | None:
    """The obstacle of a missing keyring, without which packages cannot be verified."""
    if apt_archive.KEYRING.exists():
        return None
    message = f"{apt_archive.KEYRING} is missing: packages cannot be verified"
    return Obstacle(message, "apt-get install debian-archive-keyring")


def limit_obstacles(limits: Limits) -> list[Obstacle]:
    """One obstacle for each limit that this host cannot enforce."""
    return [
        Obstacle(f"cannot limit machines: the kernel has no {name} cgroup controller", "remove the limit")
        for name in cgroups.missing_controllers(limits)
    ]


def space_obstacle(directory: Path, machines: int, builds: bool) -> Obstacle | None:
    """The obstacle of too little free space for the machines in the file system of `directory`."""
    existing = _nearest_existing(directory)
    needed = machines * _MACHINE_SPACE + (_IMAGE_SPACE if builds else 0)
    free = shutil.disk_usage(existing).free
    if free >= needed:
        return None
    demand = "1 machine needs" if machines == 1 else f"{machines} machines need"
    return Obstacle(
        f"{existing} has {free / _GIGABYTE:.1f} GiB free, {demand} {needed / _GIGABYTE:.0f} GiB",
        "free some space, or set GONDOLIER_HOME to a larger file system",
    )


def overlap_obstacles(subnet: IPv4Network, in_use: Mapping[str, IPv4Network]) -> list[Obstacle]:
    """One obstacle for each network in `in_use` that overlaps with the subnet; the keys describe the networks."""
    return [
        Obstacle(
            f"the subnet {subnet} overlaps with {description}", "choose another subnet for the environment's provider"
        )
        for description, network in in_use.items()
        if network.overlaps(subnet)
    ]


def _nearest_existing(directory: Path) -> Path:
    return next(path for path in (directory, *directory.parents) if path.exists())


def _last_line(text: str) -> str:
    lines = [line for line in text.splitlines() if line.strip()]
    return lines[-1].strip() if lines else "no reason given"
