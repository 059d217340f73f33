"""No two pods write to a volume at once unless it is shared; the tests build on each other."""

from __future__ import annotations

from typing import Any

import pytest

from core.api.objects import ClusterRef, Target
from core.kube.client import paths
from core.kube.rows import PodRow
from core.kube.tables.kinds import POD
from core.operations.performing.instances import recreate
from core.support.errors import Refusal
from core.workloads.pods.claim_writers import refuse_second_writer
from tests.outliving import manifest, raw
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, Part, application, document, host, pod
from tests.writers import one_writer

LEDGER = {"/data": {"kind": "claim", "claim": "ledger", "size": "1Gi"}}
FOLDER = {"kind": "host-path", "path": "/srv/files"}


def database(name: str = "db", colour: str = "blue", **fields: Any) -> Part:
    """A pod with the claim, whose number of replicas is the default."""
    declared = pod(name, application("server", env={"COLOUR": colour}, volumes=LEDGER))
    return {key: value for key, value in declared.items() if key != "replicas"} | fields


def raw_database() -> Part:
    """A manifest with a Deployment of its own on the claim."""
    labels = {"app": "raw"}
    spec = {
        "containers": [{"name": "server", "image": "nginx:1.29"}],
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "ledger"}}],
    }
    deployment = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": spec}}
    return manifest("raw", raw("Deployment", "raw", version="apps/v1", spec=deployment)) | {"cluster": "alpha"}


DOCUMENT = document(CLUSTER, database())


async def test_a_deployment_that_still_rolls_gets_recreate_without_a_restart(lab: Applications) -> None:
    before = await lab.uids("db")
    assert len(before) == 1
    async with lab.cluster() as cluster:
        path = paths.item("apps/v1", "deployments", "default", "db")
        await cluster.patch(path, {"spec": {"strategy": {"type": "RollingUpdate"}}})
    assert "strategy Recreate" in str(await lab.plan())
    await lab.deployed_as(DOCUMENT)
    deployment = await lab.object("apps/v1", "deployments", "db")
    assert deployment and deployment["spec"]["strategy"] == {"type": "Recreate"}
    assert await lab.uids("db") == before


@pytest.mark.parametrize(
    "pods",
    [
        pytest.param([database(colour="red")], id="changed"),
        pytest.param([database(workload="ReplicationController")], id="another-kind"),
        pytest.param([database(colour="red", workload="ReplicationController")], id="changed-controller"),
        pytest.param([raw_database()], id="to-a-manifest"),
        pytest.param([database("store")], id="from-a-manifest"),
        pytest.param([database("vault")], id="renamed"),
        pytest.param([database(), pod("vault", application("server"))], id="claim-moved"),
    ],
)
async def test_the_old_pod_ends_before_the_new_one_starts(lab: Applications, pods: list[Part]) -> None:
    async with lab.cluster() as cluster, one_writer(cluster, "default", "ledger"):
        await lab.deployed_as(document(CLUSTER, *pods))


async def test_a_recreated_pod_starts_after_the_old_one_has_ended(lab: Applications) -> None:
    async with lab.cluster() as cluster, one_writer(cluster, "default", "ledger"):
        assert (await lab.act("db", "recreate-pod")).good
        (replica,) = await cluster.list(paths.pods("default"), PodRow, labels="id=db")
        target = Target(ClusterRef("lab", "alpha"), POD, replica.metadata.name, "default")
        assert "replaced" in await recreate(cluster, target, lambda text, level="info": None)
    assert await lab.plan() == []


async def test_a_single_writer_is_not_scaled(lab: Applications) -> None:
    with pytest.raises(Refusal, match=r"2 replicas would write to the same files in claim ledger.*`shared: true`"):
        await lab.act("db", "scale-pod-up")
    async with lab.cluster() as cluster:
        with pytest.raises(Refusal, match="db has one writer"):
            await refuse_second_writer(cluster, paths.item("apps/v1", "deployments", "default", "db"), 2)
    assert len(await lab.uids("db")) == 1


def writer(name: str, volume: Part, colour: str = "blue", **fields: Any) -> Part:
    declared = pod(name, application("server", env={"COLOUR": colour}, volumes={"/data": volume}))
    return {key: value for key, value in declared.items() if key != "replicas"} | fields


async def nodes_of(lab: Applications, name: str) -> set[str]:
    async with lab.cluster() as cluster:
        return {row.spec.node_name for row in await cluster.list(paths.pods("default"), PodRow, labels=f"id={name}")}


async def test_a_writable_host_path_has_one_writer(lab: Applications) -> None:
    await lab.deployed_as(document(CLUSTER, writer("files", FOLDER)))
    deployment = await lab.object("apps/v1", "deployments", "files")
    assert deployment and (deployment["spec"]["replicas"], deployment["spec"]["strategy"]) == (1, {"type": "Recreate"})
    with pytest.raises(Refusal, match=f"same files in host path {FOLDER['path']}"):
        await lab.act("files", "scale-pod-up")


@pytest.mark.parametrize("volume", [FOLDER, LEDGER["/data"]], ids=["host-path", "claim"])
async def test_replicas_that_share_a_volume_roll_on_one_machine(lab: Applications, volume: Part) -> None:
    shared = volume | {"shared": True}
    await lab.deployed_as(document(CLUSTER, writer("uploads", shared)))
    assert (await lab.act("uploads", "scale-pod-up")).good
    await lab.deployed_as(document(CLUSTER, writer("uploads", shared, "red", replicas=3)))
    assert "pod uploads stopped" not in lab.report.texts
    deployment = await lab.object("apps/v1", "deployments", "uploads")
    assert deployment and deployment["spec"]["strategy"]["type"] == "RollingUpdate"
    assert len(await nodes_of(lab, "uploads")) == 1
    await lab.deployed_as(document(CLUSTER))


async def test_a_container_is_gone_before_another_gets_its_volume(lab: Applications) -> None:
    await lab.deployed_as(document(CLUSTER, host(application("new"), application("old", volumes=LEDGER))))
    await lab.deployed_as(document(CLUSTER, host(application("new", volumes=LEDGER), application("old"))))
    lines = [line for line in lab.report.texts if line.startswith("container ")]
    assert lines[0] == "container old removed, because its volume moves to another application"
    assert [mount["Name"] for mount in (await lab.container("new"))["Mounts"]] == ["ledger"]


async def test_a_container_with_a_shared_volume_is_replaced_beside_the_old_one(lab: Applications) -> None:
    volumes = {"/data": LEDGER["/data"] | {"shared": True}}
    for colour in ("blue", "red"):
        web = application("new", env={"COLOUR": colour}, volumes=volumes)
        await lab.deployed_as(document(CLUSTER, host(web, application("old", volumes=volumes))))
    assert "application new: the new version is tried out beside the running one, which keeps the clients" in (
        lab.report.texts
    )


async def test_a_pod_stays_on_the_node_with_its_host_path(lab: Applications) -> None:
    """The scheduler would choose the new worker, which is idle."""
    busy = pod("busy", application("web"), replicas=3)
    await lab.deployed_as(document(CLUSTER, writer("files", FOLDER), busy), "box")
    larger = CLUSTER | {"workers": {"count": 2, "max": 2}}
    await lab.deployed_as(document(larger, writer("files", FOLDER), pod("busy", application("web"), replicas=3)))
    assert (await lab.act("files", "recreate-pod")).good
    assert await nodes_of(lab, "files") == {"kube-2"}
    for name, colour in (("files", "red"), ("renamed", "red")):
        await lab.deployed_as(
            document(larger, writer(name, FOLDER, colour), pod("busy", application("web"), replicas=3))
        )
        assert await nodes_of(lab, name) == {"kube-2"}
