"""A cluster that left the document leaves nothing behind, and one of its name can be made again."""

from __future__ import annotations

from core.cluster.context import ETCD_STARTED
from core.cluster.spec.pki import Pki
from core.engine.step import Graph
from core.environment.context import EnvironmentContext
from core.environment.order.deployment import DEPLOYMENT_RULES
from core.environment.order.rule import ordered
from core.environment.plan.leftovers import removed_components
from core.environment.plan.removal import removed_component_steps
from core.model.document import parse
from core.store.endpoints import EndpointRecord
from core.store.machines import MachineRecord
from core.store.store import Store
from tests.unit.cluster.conftest import quiet
from tests.unit.environment.conftest import DOCUMENT


def environment(store: Store) -> EnvironmentContext:
    return EnvironmentContext(store, parse(DOCUMENT))


async def test_a_gone_cluster_is_forgotten_after_its_machines(store: Store) -> None:
    context = environment(store)
    store.machines.upsert(MachineRecord("lab", "beta", "beta-1", "worker", 1))
    Pki(context.keys / "clusters" / "beta").make_authority("ca", "kubernetes-ca")
    store.values.set("lab", "beta", ETCD_STARTED, True)
    graph = ordered(context, [*removed_component_steps(context)], DEPLOYMENT_RULES)
    last = graph.steps[-1]
    assert (last.id, last.requires) == ("beta/forget", frozenset({"beta/beta-1/delete"}))
    await last.apply(await last.probe(), quiet)
    assert await last.probe() == []
    assert store.values.all("lab", "beta") == {} and not (context.keys / "clusters" / "beta").exists()


async def test_a_cluster_of_which_only_keys_are_left_counts_as_removed(store: Store) -> None:
    context = environment(store)
    Pki(context.keys / "clusters" / "beta").make_authority("ca", "kubernetes-ca")
    assert removed_components(context) == ["beta"]


async def test_a_declared_cluster_is_not_gone(store: Store) -> None:
    context = environment(store)
    Pki(context.keys / "clusters" / "alpha").make_authority("ca", "kubernetes-ca")
    store.machines.upsert(MachineRecord("lab", "alpha", "kube-1", "control-plane", 1))
    assert removed_components(context) == []


async def test_endpoints_of_pods_that_left_are_forgotten(store: Store) -> None:
    context = environment(store)
    for component in ("web", "old"):
        record = EndpointRecord(component, "site", "10.0.0.1", 80, "public", "public", 80, "TCP")
        store.endpoints.replace("lab", component, [record])
    step = Graph.of(removed_component_steps(context)).steps[0]
    changes = await step.probe()
    assert [change.subject for change in changes] == ["endpoints of old"]
    await step.apply(changes, quiet)
    assert [entry.component for entry in store.endpoints.list("lab")] == ["web"]
