"""Decides whether the order of a list's named items matters."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any

Items = Sequence[Mapping[str, Any]]

_UNORDERED = frozenset(
    {
        *("containers", "ephemeralContainers", "containerStatuses", "initContainerStatuses"),
        *("volumes", "volumeMounts", "volumeDevices", "ports", "httpHeaders", "sysctls", "imagePullSecrets"),
        *("claims", "resourceClaims", "schedulingGates", "ownerReferences", "secrets", "subjects"),
    }
)
"""Lists that Kubernetes reads as sets. In all others the order may count: init containers, webhooks, a CRD's steps."""

# k8s.io/api, core/v1/types.go, EnvVar: "$(VAR_NAME) are expanded using the previously defined environment variables".
_REFERENCE = re.compile(r"\$\$|\$\(([^()]*)\)")


def are_named(items: Sequence[Any]) -> bool:
    """Whether each item has a name of its own; those of other lists are identified by position."""
    names = [item.get("name") if isinstance(item, dict) else None for item in items]
    return all(isinstance(name, str) for name in names) and len(set(names)) == len(names)


def is_reordered(field: str, left: Items, right: Items) -> bool:
    """Whether the items that both lists have are in another order, and that changes what they do."""
    shared = {item["name"] for item in left} & {item["name"] for item in right}
    left_names, right_names = ([item["name"] for item in side if item["name"] in shared] for side in (left, right))
    if left_names == right_names or field in _UNORDERED:
        return False
    if field != "env":
        return True
    left_index, right_index = (
        {name: position for position, name in enumerate(names)} for names in (left_names, right_names)
    )
    references = [(item["name"], used) for item in (*left, *right) for used in _variables_in(item)]
    return any(
        (left_index[used] < left_index[name]) != (right_index[used] < right_index[name])
        for name, used in references
        if {name, used} <= shared
    )


def _variables_in(variable: Mapping[str, Any]) -> list[str]:
    return _REFERENCE.findall(str(variable.get("value", "")))
