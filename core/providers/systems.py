"""The releases of Debian and Ubuntu that new machines may have; docs/reference/tested.md says what ran on each."""

from __future__ import annotations

import re
from collections.abc import Collection

from core.support.errors import Refusal

SYSTEMS = {
    "debian 12": "",
    "debian 13": "",
    "ubuntu 22.04": "",
    "ubuntu 24.04": "",
    # Sources: containerd/containerd#12886, canonical/k8s-snap#2750; contrib/apparmor/template.go of containerd 2.3.7.
    "ubuntu 26.04": "its AppArmor denies signals among the processes of `kubectl exec` and of exec probes, "
    "so that programs such as nslookup crash there",
}
"""The supported systems, by ID and VERSION_ID of /etc/os-release.

Each value says what is known not to work on a node with containerd.
"""

DISTRIBUTIONS = frozenset(system.partition(" ")[0] for system in SYSTEMS)

SUPPORTED = ", ".join(system.capitalize() for system in SYSTEMS)

_VERSIONS = {"debian": re.compile(r"\d\d?(?=(\.\d+)*$)"), "ubuntu": re.compile(r"\d\d\.\d\d(?=(\.\d+)?$)")}


def check_system(name: str, system: str, in_use: Collection[str]) -> None:
    """Raises `Refusal` for a system that is neither listed nor `in_use` on the environment's other machines."""
    if system not in SYSTEMS and system not in in_use:
        title = f"{system}testing or unstable" if system.endswith(" ") else system
        raise Refusal(f"{title.capitalize()} is not supported", where=name, fix=f"use one of {SUPPORTED}")


def stated_system(distribution: str, version: str) -> str:
    """The system that an image's publisher states in free text, without its point release; "" if that is unclear."""
    pattern = _VERSIONS.get(distribution.lower())
    number = pattern and pattern.match(version)
    return f"{distribution.lower()} {number[0]}" if number else ""
