"""calico-kube-controllers deletes Calico nodes that do not exist in Kubernetes."""

from __future__ import annotations

import asyncio
import json
from collections.abc import AsyncIterator

import pytest

from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.etcd.member import Member
from core.simulator.kubernetes.unstructured import Object
from core.simulator.network.calico import resource, resource_key
from core.simulator.network.controllers import CalicoControllers


class Bench:
    """A cluster's etcd with Kubernetes objects and Calico's store."""

    def __init__(self) -> None:
        self.etcd_cluster = EtcdCluster("t", [Member(1, ("https://x:2380",))])
        self.said: list[str] = []
        self.controllers = CalicoControllers(self.etcd_cluster, self.said.append)

    def calico_node(self, name: str) -> None:
        self.etcd_cluster.keys.put(resource_key("nodes", name), json.dumps(resource("Node", name, {})))

    def known(self, name: str) -> bool:
        return bool(self.controllers.list_pairs(resource_key("nodes", name), prefix=False))

    def node(self, name: str) -> None:
        self.etcd_cluster.objects.create("nodes", {"metadata": {"name": name}})

    def pods_ready(self, count: int) -> None:
        objects, place = self.etcd_cluster.objects, ("kube-system", "calico-kube-controllers")
        if objects.get("deployments.apps", *place) is None:
            metadata: Object = {"namespace": place[0], "name": place[1]}
            objects.create("deployments.apps", {"metadata": metadata, "spec": {}})
        objects.update_status("deployments.apps", *place, {"readyReplicas": count})

    async def until_forgotten(self, name: str) -> None:
        async with asyncio.timeout(10):
            while self.known(name):
                await asyncio.sleep(0.01)


@pytest.fixture
async def bench() -> AsyncIterator[Bench]:
    setup = Bench()
    await setup.controllers.start()
    yield setup
    await setup.controllers.stop()


async def test_early_calico_nodes_are_deleted_when_the_controllers_start(bench: Bench) -> None:
    bench.node("a")
    bench.calico_node("a")
    bench.calico_node("early")
    bench.pods_ready(1)
    await bench.until_forgotten("early")
    assert bench.known("a")
    assert "early" in bench.said[-1]


async def test_a_deleted_node_triggers_another_check(bench: Bench) -> None:
    for name in ("a", "b"):
        bench.node(name)
    bench.calico_node("first")
    bench.pods_ready(1)
    await bench.until_forgotten("first")
    bench.calico_node("second")
    bench.etcd_cluster.objects.delete("nodes", "", "b")
    await bench.until_forgotten("second")


async def test_without_a_ready_pod_nothing_is_deleted(bench: Bench) -> None:
    bench.node("a")
    bench.calico_node("early")
    bench.pods_ready(0)
    bench.etcd_cluster.objects.delete("nodes", "", "a")
    bench.node("b")
    await asyncio.sleep(0.05)
    assert bench.known("early")
    assert bench.said == []
