"""Orders steps by a deployment's rules, for tests that have a cluster or a declaration, but no environment."""

from __future__ import annotations

from collections.abc import Sequence
from types import SimpleNamespace

from core.cluster.context import ClusterContext
from core.engine.step import Graph, Step
from core.environment.order.deployment import DEPLOYMENT_RULES
from core.environment.order.rule import ordered
from core.model.schema.declaration import Declaration

_EMPTY = Declaration.model_validate({"environment": "lab", "provider": {"kind": "simulated"}})


def in_order(steps: Sequence[Step], declaration: Declaration = _EMPTY, cluster: ClusterContext | None = None) -> Graph:
    """The graph of some steps of a deployment."""
    context = SimpleNamespace(
        name=declaration.name,
        environment=declaration,
        clusters={cluster.name: cluster} if cluster else {},
        hosts={host.name: SimpleNamespace(component=host.name, is_serving=False) for host in declaration.hosts()},
        store=cluster and cluster.store,
        artifacts=SimpleNamespace(bundle=None),
    )
    return ordered(context, steps, DEPLOYMENT_RULES)
