"""The facts of a usable machine, for tests that change some of them."""

from __future__ import annotations

from typing import Any

from core.machines.observed import HostFacts
from core.providers.provisioning import MIN_FREE_SPACE

NOW = 1_800_000_000.0


def host(**changes: Any) -> HostFacts:
    """The facts of a usable machine, with some changes."""
    defaults: dict[str, Any] = {
        "arch": "x86_64", "kernel": "6.1", "hostname": "kube-2", "os": "Debian", "os_id": "debian", "os_version": "12",
        "machine_id": "m", "boot_id": "b", "uptime": 1.0, "clock": NOW, "processors": 2, "memory": 4 * 1024**3,
        "free_root": MIN_FREE_SPACE, "free_var_lib": MIN_FREE_SPACE, "cgroup_v1": False, "nameservers": (),
        "machine": {},
    }  # fmt: skip
    return HostFacts(**defaults | changes)
