"""A node's status, read from its Node object."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from core.api.status import NodeStatus
from core.cluster.spec.layout import Node
from core.cluster.updates.node_update import UPDATING, is_cordoned_by_others

_PRESSURES = {"DiskPressure": "disk space", "MemoryPressure": "memory", "PIDPressure": "process ids"}
_EVICTS = "evicts pods"


def node_status(node: Node, address: str, live: Mapping[str, Any] | None) -> NodeStatus:
    """Whether the node is ready, with a note; `live` is None if it has not registered."""
    ready, note = _readiness(live) if live else (False, "not registered")
    uid = live["metadata"].get("uid", "") if live else ""
    cordoned = live is not None and is_cordoned_by_others(dict(live))
    return NodeStatus(node.name, node.role, ready, address, note, node.pool, uid, node.extra_roles, cordoned=cordoned)


def _readiness(live: Mapping[str, Any]) -> tuple[bool, str]:
    conditions: list[dict[str, Any]] = live["status"].get("conditions", [])
    ready = next((condition for condition in conditions if condition["type"] == "Ready"), {})
    if ready.get("status") != "True":
        return False, str(ready.get("message", "not ready"))
    if UPDATING in live["metadata"].get("annotations", {}):
        return True, "its update has begun: deploy to finish it"
    return True, "cordoned" if live.get("spec", {}).get("unschedulable") else _pressure_note(conditions)


def pressure_warnings(nodes: Iterable[NodeStatus]) -> list[str]:
    """A warning for each node that is ready but under resource pressure."""
    return [f"{node.name} {node.note}" for node in nodes if node.note.startswith(_EVICTS)]


def _pressure_note(conditions: Sequence[Mapping[str, Any]]) -> str:
    """Source: kubernetes.io, "Node-pressure Eviction"."""
    resources = [
        _PRESSURES[condition["type"]]
        for condition in conditions
        if condition["type"] in _PRESSURES and condition["status"] == "True"
    ]
    return f"{_EVICTS}: it is short of {' and '.join(resources)}" if resources else ""
