"""The supported Kubernetes versions, and the order of versions."""

from __future__ import annotations

import re

VERSIONS: tuple[str, ...] = ("1.35", "1.36", "1.37")
"""The supported minor versions, oldest first."""

_VERSION = re.compile(r"(1\.[1-9][0-9]*)(\.(0|[1-9][0-9]*))?")


def minor_of(version: str) -> str:
    """The minor version of a minor or patch version: "1.36" of "1.36.7"."""
    return ".".join(version.split(".")[:2])


def is_supported(version: str) -> bool:
    """Whether this is a supported minor version, or a patch version of one."""
    match = _VERSION.fullmatch(version)
    return match is not None and match[1] in VERSIONS


def version_order(version: str) -> tuple[int, ...]:
    """The numbers in a version, to compare versions by; also of "1.9.1-flannel1"."""
    return tuple(int(number) for number in re.findall(r"\d+", version))
