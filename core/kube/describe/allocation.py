"""The pods of a node, and how much of it they have reserved (kubectl/pkg/describe: describeNodeResource)."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from core.agent.common.quantities import cpu_text, memory_text, parse_quantity
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.describe.formatting import Object, section, table, value_at
from core.kube.rows import Metadata, Part
from core.support.errors import Trouble

_BOUNDS = ("requests", "limits")
_MAIN = ("cpu", "memory")


class _Pod(Part, frozen=True):
    metadata: Metadata
    spec: Object


async def allocation(cluster: Cluster, node: Object) -> list[str]:
    """The sections "Allocated resources" and "Pods" of a node's description, for its pods that have not finished."""
    selector = f"spec.nodeName={node['metadata']['name']},status.phase!=Succeeded,status.phase!=Failed"
    try:
        pods = await cluster.list(paths.pods(None), _Pod, fields=selector)
    except Trouble as trouble:
        return section("Pods", [f"the pods cannot be read: {trouble}"])
    amounts = value_at(node, "status", "allocatable") or {}
    allocatable = dict.fromkeys(_MAIN, 0.0) | {name: parse_quantity(str(amount)) for name, amount in amounts.items()}
    return [
        *section("Allocated resources", _totals(pods, allocatable)),
        *section("Pods (request/limit)", _each(pods) if pods else ["none"]),
    ]


def reserved_amount(spec: Object, resource: str, bound: str) -> float:
    """A pod's effective request or limit for a resource, which is its peak need.

    Source: k8s.io/component-helpers/resource/helpers.go, PodRequests and PodLimits.
    """
    path = ("resources", bound, resource)
    sidecars = peak = 0.0
    for container in spec.get("initContainers") or ():
        # An init container runs beside the sidecars before it.
        peak = max(peak, sidecars + _amount(container, *path))
        sidecars += _amount(container, *path) if container.get("restartPolicy") == "Always" else 0
    running = sidecars + sum(_amount(container, *path) for container in spec.get("containers") or ())
    total = _amount(spec, *path) or max(peak, running)
    return total + _amount(spec, "overhead", resource) if total or bound == "requests" else 0


def _amount(part: Object, *path: str) -> float:
    return parse_quantity(str(value_at(part, *path) or 0))


def _totals(pods: Sequence[_Pod], allocatable: Mapping[str, float]) -> list[str]:
    rows = [
        [name, *(_reserved(pods, name, bound, whole) for bound in _BOUNDS)]
        for name, whole in allocatable.items()
        if name in _MAIN or (whole and name != "pods")
    ]
    count = ["pods", _share("pods", len(pods), allocatable.get("pods", 0)), ""]
    return table(["Name", "Requests", "Limits"], [*rows, count])


def _each(pods: Sequence[_Pod]) -> list[str]:
    rows = [
        [
            f"{pod.metadata.namespace}/{pod.metadata.name}",
            *("/".join(_reserved([pod], name, bound) for bound in _BOUNDS) for name in _MAIN),
        ]
        for pod in pods
    ]
    return table(["Name", "CPU", "Memory"], sorted(rows))


def _reserved(pods: Sequence[_Pod], resource: str, bound: str, whole: float = 0) -> str:
    amount = sum(reserved_amount(pod.spec, resource, bound) for pod in pods)
    return _share(resource, amount, whole) if amount else "-"


def _share(resource: str, amount: float, whole: float) -> str:
    in_bytes = resource.startswith(("memory", "ephemeral-storage", "hugepages-"))
    text = cpu_text(amount) if resource == "cpu" else memory_text(amount) if in_bytes else f"{amount:g}"
    return f"{text} ({amount / whole:.0%})" if whole else text
