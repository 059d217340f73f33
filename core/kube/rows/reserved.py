"""The resource requests and limits of pods, and the allocatable resources of nodes; 0 if nothing is set."""

from __future__ import annotations

from functools import lru_cache

from core.agent.common.quantities import parse_quantity
from core.api.tables import Bound, LiveRow, Resource
from core.kube.rows import Container, NodeRow, PodRow, Resources

_parse_cached = lru_cache(maxsize=4096)(parse_quantity)
"""Thousands of pods have the same few quantities."""


def of_pod(live: LiveRow, resource: Resource, bound: Bound) -> float:
    """The sum of its running containers; without a limit for each of them, the pod has none."""
    pod: PodRow = live.row
    pod_level = _quantity(pod.spec.resources, resource, bound)
    if pod_level:
        return _parse_cached(pod_level)
    quantities = [_quantity(container.resources, resource, bound) for container in _long_running_containers(pod)]
    if bound == "limits" and "" in quantities:
        return 0
    return sum(_parse_cached(text) for text in quantities if text)


def of_node(live: LiveRow, resource: Resource, bound: Bound) -> float:
    """The node's allocatable amount, for requests and limits alike."""
    node: NodeRow = live.row
    return _parse_cached(getattr(node.status.allocatable, resource) or "0")


def _long_running_containers(pod: PodRow) -> list[Container]:
    """The containers that run all the time; other init containers have ended."""
    return [
        *pod.spec.containers,
        *(container for container in pod.spec.init_containers if container.restart_policy == "Always"),
    ]


def _quantity(resources: Resources, resource: Resource, bound: Bound) -> str:
    quantity: str = getattr(getattr(resources, bound), resource)
    return quantity
