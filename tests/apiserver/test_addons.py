"""The add-ons of a cluster in a cloud, installed in a real API server; no kubelet runs their pods."""

from __future__ import annotations

import asyncio
import json
from collections.abc import AsyncIterator, Iterator
from dataclasses import replace
from typing import Any

import pytest

from core.cluster.context import ClusterContext
from core.cluster.nodes.provider_id import recreate_node_step
from core.cluster.plan.addon_failures import AddonFailures
from core.cluster.plan.addons import addon_steps
from core.cluster.spec.certificates import cluster_leaves
from core.cluster.spec.node_labels import label_changes
from core.engine.step import Step
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.machines.artifacts import version_table
from core.machines.state import File
from core.model.document import parse
from core.model.phases import Phase
from core.providers.cloud_services import SETTINGS, CloudClient
from core.support.errors import Refusal, Trouble, Unreachable
from tests.apiserver.servers import running
from tests.unit.cluster.conftest import MakeContext, control_plane, make_context, quiet, store, worker

__all__ = ["make_context", "store"]

DOCUMENT = """\
environment: lab
provider: {kind: openstack, cloud: any, flavor: small, image: debian, access: [192.0.2.0/24]}
components: [{kind: KubernetesCluster, name: alpha, version: "1.36", addons: {metrics: false, %s}}]
"""
INSTALLED = ("storage", "cinder", "snapshots", "octavia")
CLASSES = "/apis/storage.k8s.io/v1/storageclasses"


class Cloud:
    """A provider with its services, as far as add-ons ask them."""

    def __init__(self, *offered: str) -> None:
        self.services, self._offered = self, frozenset(offered)

    async def offered(self) -> frozenset[str]:
        return self._offered

    async def client(self, cluster: str, secret: str, addons: object) -> CloudClient:
        return CloudClient(f"gondolier.lab.{cluster}.1.2", (File(SETTINGS, secret.encode()),))


@pytest.fixture(scope="module")
def config(tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, Any]]:
    """A server of its own: a default storage class would change the claims of other tests."""
    with running(tmp_path_factory.mktemp("addons"), flags=["--allow-privileged=true"]) as kubeconfig:
        yield kubeconfig


@pytest.fixture
async def context(make_context: MakeContext, cluster: Cluster) -> AsyncIterator[ClusterContext]:
    async def api() -> Cluster:
        return cluster

    cluster_context = replace(make_context([control_plane(), worker(2)], cloud=Cloud("cinder", "octavia")), api=api)
    blueprint = cluster_context.blueprint
    blueprint.versions = version_table().versions("1.36")
    blueprint.pki.make_authority("ca", "kubernetes")
    blueprint.pki.issue(next(leaf for leaf in cluster_leaves() if leaf.file == "metrics-server"))
    blueprint.pki.make_secret("cloud-secret", b"hunter2")
    kubelet = asyncio.create_task(call_pods_ready(cluster))
    yield cluster_context
    kubelet.cancel()


async def call_pods_ready(cluster: Cluster) -> None:
    ready = {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}
    while True:
        pods: Any = await cluster.list(paths.pods("kube-system"), dict, fields="status.phase=Pending")
        for pod in pods:
            await cluster.patch(f"{paths.pods('kube-system')}/{pod['metadata']['name']}/status", ready)
        await asyncio.sleep(0.2)


async def converge(*steps: Step) -> None:
    for step in steps:
        if changes := await step.probe():
            await step.apply(changes, quiet)
        assert await step.probe() == [], step.id


async def deploy(context: ClusterContext, addons: str) -> None:
    steps = await addon_steps(context, parse(DOCUMENT % addons))
    await converge(*(step for step in steps if step.phase.stored in INSTALLED))


async def classes(cluster: Cluster) -> dict[str, str]:
    listed: Any = await cluster.list(CLASSES, dict)
    return {
        storage_class["metadata"]["name"]: next(iter(storage_class["metadata"]["annotations"].values()))
        for storage_class in listed
    }


def snapshot(**source: str) -> dict[str, Any]:
    type_meta = {"apiVersion": "snapshot.storage.k8s.io/v1", "kind": "VolumeSnapshot"}
    return type_meta | {"metadata": {"name": "night", "namespace": "default"}, "spec": {"source": source}}


async def test_cinder_is_the_default_and_only_two_containers_mount_the_credentials(
    context: ClusterContext, cluster: Cluster
) -> None:
    await deploy(context, "octavia: true")
    assert await classes(cluster) == {"cinder": "true", "local-path": "false"}
    with_credentials = []
    for kind in ("deployments", "daemonsets"):
        workloads: Any = await cluster.list(paths.collection("apps/v1", kind), dict)
        for spec in (workload["spec"]["template"]["spec"] for workload in workloads):
            names = [
                container["name"]
                for container in spec["containers"]
                if "/etc/kubernetes/cloud" in json.dumps(container)
            ]
            assert not names or spec["nodeSelector"] == {"node-role.kubernetes.io/control-plane": ""}
            with_credentials += names
    assert with_credentials == ["cinder", "octavia"]
    assert await cluster.list("/api/v1/secrets", dict) == []


async def test_snapshots_outlive_the_add_on(context: ClusterContext, cluster: Cluster) -> None:
    await deploy(context, "")
    with pytest.raises(Trouble, match=r"spec\.source"):
        await cluster.apply(snapshot())
    await cluster.apply(snapshot(persistentVolumeClaimName="data"))
    await deploy(context, "cinder: false")
    assert await classes(cluster) == {"local-path": "true"}
    assert await cluster.get(await cluster.path_of(snapshot())) is not None


async def test_a_csi_driver_installed_by_the_user_takes_precedence(context: ClusterContext, cluster: Cluster) -> None:
    await deploy(context, "cinder: false")
    metadata = {"name": "cinder.csi.openstack.org"}
    await cluster.apply({"apiVersion": "storage.k8s.io/v1", "kind": "CSIDriver", "metadata": metadata, "spec": {}})
    await deploy(context, "")
    assert "cinder" not in await classes(cluster)


async def test_a_missing_cloud_service_is_skipped_unless_it_is_requested(
    context: ClusterContext, cluster: Cluster
) -> None:
    bare = replace(context, cloud=Cloud())
    await deploy(bare, "")
    assert await classes(cluster) == {"local-path": "true"}
    with pytest.raises(Refusal, match="the cloud has no Octavia"):
        await deploy(bare, "octavia: true")


async def test_the_pods_that_call_the_cloud_use_the_clusters_proxy(context: ClusterContext, cluster: Cluster) -> None:
    proxy = {"http_proxy": "http://proxy.example.org:3128", "no_proxy": ("keystone.example.org",)}
    context.blueprint.cluster = context.blueprint.cluster.model_copy(update=proxy)
    await deploy(context, "octavia: true")
    live: Any = await cluster.get(paths.item("apps/v1", "deployments", "kube-system", "gondolier-octavia"))
    spec = live["spec"]["template"]["spec"]
    variables = {variable["name"]: variable["value"] for variable in spec["containers"][0]["env"]}
    assert (variables["HTTPS_PROXY"], spec["dnsPolicy"]) == (proxy["http_proxy"], "Default")
    assert variables["NO_PROXY"] == f"{context.blueprint.cluster.service_cidr},keystone.example.org"


async def test_a_cloud_service_that_does_not_answer_is_one_warning(context: ClusterContext) -> None:
    class Silent(Cloud):
        async def client(self, cluster: str, secret: str, addons: object) -> CloudClient:
            raise Unreachable("no answer from Cinder")

    failures, lines = AddonFailures(), list[str]()
    silent = replace(context, cloud=Silent("cinder"))
    steps = await addon_steps(silent, parse(DOCUMENT % ""), failures)
    files, cinder = (step for step in steps if step.phase in (Phase.CLOUD_CREDENTIALS, Phase.CINDER))
    [change] = await cinder.probe()
    assert change.after == "no answer from Cinder"
    await files.apply(await files.probe(), lambda text, level="info": lines.append(f"{level}: {text}"))
    assert lines == ["warning: the cluster runs without the add-on cinder: no answer from Cinder"]
    assert [*await files.probe(), *await cinder.probe()] == []
    with pytest.raises(Trouble, match="it needs the add-on cinder: no answer from Cinder"):
        await failures.guarded(cinder, {"cinder"}).apply([change], quiet)


async def test_a_node_gets_the_id_of_each_new_server(context: ClusterContext, cluster: Cluster) -> None:
    node = worker(2)
    metadata, spec = {"name": node.name, "labels": {"rack": "7"}}, {"taints": [{"key": "gpu", "effect": "NoSchedule"}]}
    await cluster.create("/api/v1/nodes", {"metadata": metadata, "spec": spec})
    for server in ("openstack:///1", "openstack:///2"):
        machine = replace(context.machines[node.name], provider_id=server, zone="AZ 1", flavor="2 CPU / 4 GB (new)")
        context.machines[node.name] = machine
        await converge(recreate_node_step(context, node))
        live: Any = await cluster.get(paths.node(node.name))
        live = await cluster.patch(
            paths.node(node.name), label_changes(context.blueprint.cluster, node, live, machine)[1]
        )
        assert live["spec"]["providerID"] == server
    assert spec["taints"][0] in live["spec"]["taints"]
    assert live["metadata"]["labels"] == {
        "rack": "7",
        "node-role.kubernetes.io/worker": "",
        "topology.kubernetes.io/zone": "AZ-1",
        "node.kubernetes.io/instance-type": "2-CPU-4-GB-new",
    }
