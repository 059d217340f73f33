"""The place of a node's settings among its steps."""

from __future__ import annotations

from pathlib import Path

import pytest

from core.cluster.spec.update_order import UpdateOrder
from core.environment.context import EnvironmentContext
from core.model.document import parse
from core.model.phases import Phase
from core.store.store import Store
from tests.unit.cluster.graphs import cluster_graph

DOCUMENT = """\
environment: lab
provider: {kind: nspawn}
components: [{kind: KubernetesCluster, name: a, version: "1.36", control_plane: {units: [var-lib-etcd.mount]}}]
"""


@pytest.mark.parametrize("serves", [False, True])
def test_they_come_before_etcd_unless_they_wait_for_the_nodes_turn(tmp_path: Path, serves: bool) -> None:
    with Store(tmp_path) as store:
        context = EnvironmentContext(store, parse(DOCUMENT))
        context.load_components()
        cluster, order = context.clusters["a"], UpdateOrder.of([["kube-1"]] if serves else [])
        steps = cluster_graph(cluster, None, order).values()
    [settings] = [step for step in steps if step.phase is Phase.SETTINGS]
    waiting = {step.phase for step in steps if settings.id in step.requires}
    assert Phase.RUNTIME in waiting and (Phase.ETCD in waiting) != serves
    assert ("a/kube-1/turn" in settings.requires) == serves
