"""The ordered steps of a cluster without real machines."""

from __future__ import annotations

from collections.abc import Sequence
from unittest.mock import Mock

from core.cluster.context import ClusterContext
from core.cluster.plan.cluster_steps import cluster_steps
from core.cluster.spec.membership import Member
from core.cluster.spec.update_order import UpdateOrder
from core.engine.step import Step
from tests.ordering import in_order


def cluster_graph(
    context: ClusterContext, members: Sequence[Member] | None, order: UpdateOrder | None = None, *further: Step
) -> dict[str, Step]:
    """By id, the cluster's own steps and `further` ones, with these members of etcd and these nodes in service."""
    context.members, context.update_order = members, order or UpdateOrder()
    return {step.id: step for step in in_order([*further, *cluster_steps(context, Mock())], cluster=context).steps}
