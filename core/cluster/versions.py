"""Which version of each component a cluster gets: that of the version table, but never an older one than it has."""

from __future__ import annotations

from collections.abc import Mapping

from core.model.versions import minor_of, version_order

INSTALLED = "versions"
"""Key in the store: the newest version of each component that may be on the cluster's machines."""


def newest(*tables: Mapping[str, str]) -> dict[str, str]:
    """Each component's newest version in any of the tables."""
    names = dict.fromkeys(name for table in tables for name in table)
    return {name: max((table[name] for table in tables if name in table), key=version_order) for name in names}


def recorded_versions(stored: Mapping[str, object]) -> dict[str, str]:
    """The installed versions in a cluster's values of the store; empty before its first deployment ends."""
    found = stored.get(INSTALLED)
    return {str(name): str(version) for name, version in found.items()} if isinstance(found, Mapping) else {}


def version_problem(minor: str | None, installed: Mapping[str, str], wanted: str) -> str:
    """Why a cluster cannot get a Kubernetes version, "" if it can; `minor` is that of its API server, if it has one.

    Kubernetes' version skew policy: a control plane is upgraded by one minor version at a time, and never downgraded.
    """
    present = installed.get("kubernetes", minor)
    if present is None:
        return ""
    after = version_order(wanted)
    if after < version_order(present)[: len(after)]:
        return f"version cannot be downgraded from {present} to {wanted}"
    # During an upgrade that was interrupted, the API servers still have the version before.
    before = minor or minor_of(present)
    if after[1] > version_order(before)[1] + 1:
        return f"version cannot skip a minor version from {before} to {wanted}"
    return ""
