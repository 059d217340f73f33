"""Orders a deployment so that machines have a role before others give it up."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from core.cluster.context import ClusterContext
from core.cluster.nodes import former_gateways, former_workers
from core.cluster.spec.layout import Node
from core.cluster.volumes.steps import LOSE, UNPARK
from core.engine.step import Step
from core.environment.cloud_network import former_roles_steps
from core.environment.context import EnvironmentContext
from core.environment.steps.releases import ancestors_of
from core.model.schema.declaration import Declaration


@dataclass(frozen=True, slots=True)
class _Order:
    """The `later` steps change nothing until the `earlier` ones have succeeded, or if not `strict`, ended."""

    later: Sequence[str]
    earlier: Sequence[str]
    strict: bool = True


def with_role_order(context: EnvironmentContext, steps: Sequence[Step]) -> list[Step]:
    """The steps with this order, wherever it does not contradict the one that they have."""
    by_id = {step.id: step for step in steps}
    for cluster in context.clusters.values():
        pods = [pod.name for pod in context.environment.pods(cluster.name)]
        for order in (
            *_of_workers(cluster, pods),
            *_of_gateways(cluster, pods),
            *_of_replicas(cluster, context.environment),
            *_of_exchanges(cluster),
        ):
            _add(by_id, order)
    handovers = frozenset(step.id for step in steps if step.phase in (former_workers.PHASE, former_gateways.PHASE))
    return [*by_id.values(), *former_roles_steps(context, handovers)]


def _of_workers(cluster: ClusterContext, pods: Sequence[str]) -> Iterator[_Order]:
    layout, handover = cluster.blueprint.layout, [cluster.id(former_workers.PHASE)]
    yield _Order(handover, [*_ids(cluster, (*layout.control_planes, *layout.of("worker")), "ready"), cluster.id(LOSE)])
    takers = [node for node in _usable(cluster, layout.of("worker")) if node.extra_roles or not cluster.exists(node)]
    leaving = [node for node in layout.leaving if node.is_control_plane or layout.control_planes[0].runs_pods]
    yield _Order(_ids(cluster, leaving, "drain", "move-data"), _ids(cluster, takers, "ready"))
    yield _Order(handover, _ids(cluster, leaving, "move-data"))
    # The ingress controller stops trusting a gateway on its own machine.
    following = [*map(cluster.id, (UNPARK, "conditions", "ingress"))]
    yield _Order([*following, *(f"{pod}/claims" for pod in pods)], handover, strict=False)


def _of_gateways(cluster: ClusterContext, pods: Sequence[str]) -> Iterator[_Order]:
    layout = cluster.blueprint.layout
    gateways = _usable(cluster, layout.of("gateway"))
    serving = [*_ids(cluster, gateways, "gateway", "ready"), *map(cluster.id, ("addresses", "open-ports", "ingress"))]
    serving += (f"{pod}/published" for pod in pods)
    yield _Order([cluster.id(former_gateways.PHASE)], serving)
    if layout.control_planes[0].is_gateway:
        addressed = _ids(cluster, gateways, "create")
        yield _Order([f"{pod}/services" for pod in pods], addressed, strict=False)
        yield _Order([f"{pod}/published" for pod in pods], _ids(cluster, gateways, "gateway"), strict=False)
        yield _Order(_ids(cluster, [node for node in layout.leaving if node.is_gateway], "delete-node"), serving)
    new = _ids(cluster, [node for node in gateways if not cluster.exists(node)], "gateway", "ready")
    yield _Order(_ids(cluster, [node for node in layout.leaving if node.is_control_plane], "delete-node"), new)


def _of_exchanges(cluster: ClusterContext) -> Iterator[_Order]:
    """Make before break: no machine that works leaves while its successor may still fail."""
    layout = cluster.blueprint.layout
    working = [node for node in layout.leaving if cluster.exists(node) and cluster.is_reachable(node)]
    arriving = [node for node in layout.nodes if node.name in cluster.arriving]
    new = [node for node in arriving if not cluster.exists(node)]
    drains = _ids(cluster, [node for node in working if node.runs_pods], "drain")
    yield _Order(drains, _ids(cluster, new, "ready"))
    yield _Order(drains, _ids(cluster, arriving, "ready"), strict=False)
    gateways = _ids(cluster, [node for node in layout.of("gateway") if not cluster.exists(node)], "gateway", "ready")
    yield _Order(_ids(cluster, [node for node in working if node.is_gateway], "drain", "delete-node"), gateways)


def _of_replicas(cluster: ClusterContext, environment: Declaration) -> Iterator[_Order]:
    """Replicas wait for the nodes that are joining, or all would go to the first one that is ready, for good."""
    joining = _ids(cluster, [node for node in cluster.blueprint.layout.nodes if node.name in cluster.arriving], "ready")
    yield _Order([f"{pod.name}/workload" for pod in environment.pods(cluster.name)], joining, strict=False)
    if joining and cluster.blueprint.system_replicas > 1:
        manifests = [f"{part.name}/manifests" for part in environment.manifests(cluster.name) if not part.pod_network]
        yield _Order([*manifests, cluster.id("ingress")], joining, strict=False)
        # Beside a single worker, the second replica of DNS runs on a control plane.
        yield _Order([cluster.id("dns")], [*joining, cluster.id("ready", cluster.first_control_plane)], strict=False)


def _usable(cluster: ClusterContext, nodes: Iterable[Node]) -> list[Node]:
    """Without those that run but do not answer."""
    return [node for node in nodes if cluster.is_reachable(node) or not cluster.exists(node)]


def _ids(cluster: ClusterContext, nodes: Iterable[Node], *phases: str) -> list[str]:
    return [cluster.id(phase, node) for node in nodes for phase in phases]


def _add(steps: dict[str, Step], order: _Order) -> None:
    earlier = frozenset(steps.keys() & order.earlier)
    before = ancestors_of(steps, *earlier)
    for step in [steps[step_id] for step_id in order.later if step_id in steps]:
        free = {other for other in earlier if step.id not in before or step.id not in ancestors_of(steps, other)}
        steps[step.id] = (
            replace(step, behind=step.behind | free) if order.strict else replace(step, after=step.after | free)
        )
