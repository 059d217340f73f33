"""Kernel settings that all machines on this host share: raised if they are too low, never lowered."""

from __future__ import annotations

from pathlib import Path

from core.support.errors import Trouble

_ROOT = Path("/proc/sys")

MINIMUM_VALUES = {
    "net/ipv4/ip_forward": 1,
    "fs/inotify/max_user_instances": 8192,
    "fs/inotify/max_user_watches": 524288,
}
"""The minimum of each setting.

Machines reach the internet through this host. inotify counts all of them as one user, and a kubelet with its children
needs some dozens of instances, so that the kernel's default of 128 is enough only for a few machines.
"""


def raise_settings(root: Path = _ROOT) -> None:
    """Raise every setting to its minimum.

    Raises:
        Trouble: a setting cannot be written; the fix names the command for it.
    """
    for name, minimum in MINIMUM_VALUES.items():
        path = root / name
        if int(path.read_text(encoding="utf-8")) < minimum:
            _write(path, name, minimum)


def _write(path: Path, name: str, value: int) -> None:
    try:
        path.write_text(str(value), encoding="utf-8")
    except OSError as error:
        message = f"the kernel setting {name.replace('/', '.')} cannot be raised to {value}: {error.strerror}"
        raise Trouble(message, where="this machine", fix=f"sysctl -w {name.replace('/', '.')}={value}") from error
