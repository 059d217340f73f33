"""Sample nodes, their objects in the API, and merge patches of these objects."""

from __future__ import annotations

from typing import Any

from core.cluster.spec.layout import Node

POOL, CONTROL = Node("gpu-1", "worker", 1, pool="gpu"), Node("kube-1", "control-plane", 1)


def live(node: Node, labels: dict[str, str], *taints: dict[str, str]) -> dict[str, Any]:
    """A Node object."""
    metadata = {"resourceVersion": "7", "labels": labels | {f"node-role.kubernetes.io/{node.role}": ""}}
    return {"metadata": metadata, "spec": {"taints": list(taints)}}


def merged(original: dict[str, Any], patch: dict[str, Any]) -> dict[str, Any]:
    """The object after a merge patch (RFC 7386)."""
    new = original | {
        key: merged(original.get(key, {}), value) if isinstance(value, dict) else value for key, value in patch.items()
    }
    return {key: value for key, value in new.items() if value is not None}
