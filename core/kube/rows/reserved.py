"""What pods have reserved and may use at most, and what nodes can give to pods; 0 if nothing is set."""

from __future__ import annotations

from functools import lru_cache

from core.api.tables import Bound, LiveRow, Resource
from core.kube.rows import Container, NodeRow, PodRow, Resources
from core.support.quantities import parse_quantity

_amount = lru_cache(maxsize=4096)(parse_quantity)
"""Thousands of pods have the same few quantities."""


def of_pod(live: LiveRow, resource: Resource, bound: Bound) -> float:
    """The sum of its running containers; without a limit for each of them, the pod has none."""
    pod: PodRow = live.row
    own = _quantity(pod.spec.resources, resource, bound)
    if own:
        return _amount(own)
    found = [_quantity(container.resources, resource, bound) for container in _running(pod)]
    if bound == "limits" and "" in found:
        return 0
    return sum(_amount(text) for text in found if text)


def of_node(live: LiveRow, resource: Resource, bound: Bound) -> float:
    """What the node can give to pods, whatever the bound."""
    node: NodeRow = live.row
    return _amount(getattr(node.status.allocatable, resource) or "0")


def _running(pod: PodRow) -> list[Container]:
    """The containers that run all the time; other init containers have ended."""
    return [*pod.spec.containers, *(one for one in pod.spec.init_containers if one.restart_policy == "Always")]


def _quantity(resources: Resources, resource: Resource, bound: Bound) -> str:
    quantity: str = getattr(getattr(resources, bound), resource)
    return quantity
