"""The life of a cluster with Docker on the machines of an inventory; each test gets what the previous one left."""

from __future__ import annotations

import asyncio
import json
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from typing import Any

import pytest
import pytest_asyncio

from core.cluster.daemons.cri_dockerd import KUBELET_DROP_IN, UNIT_FILE
from core.cluster.daemons.docker_engine import DAEMON
from core.environment.plan.graph import deployment_graph
from core.simulator.machine.machine import Machine
from core.simulator.programs.docker import engine_of
from core.simulator.world import World
from tests.simulator.applications.documents import application, pod
from tests.simulator.inventory_lab import InventoryLab, use_fake_artifacts
from tests.simulator.keys import Keys
from tests.simulator.lab import PATIENCE, Lab, is_ready
from tests.simulator.volumes.container_shell import observed

pytestmark = [pytest.mark.long, pytest.mark.asyncio(loop_scope="module")]

MIRROR = {"mirror": "http://mirror.test:5000"}
OF_HUB, OF_QUAY = "docker.io/library/nginx:1.29", "quay.io/team/side:1"


@dataclass
class Site:
    """A control plane, two workers and a gateway; `fields` are those of the cluster."""

    inventory: InventoryLab
    lab: Lab
    machines: list[Machine]
    fields: dict[str, Any]
    pods: list[Any] = field(default_factory=list)

    async def deploy(self, **changes: object) -> None:
        """Deploy with changed fields; afterwards the cluster is ready, and nothing is left to do."""
        self.fields |= changes
        document = json.loads(self.inventory.document(self.machines, workers=2))
        document["components"] = [document["components"][0] | self.fields, *self.pods]
        outcome = await self.lab.deploy(json.dumps(document))
        assert outcome.good, "\n".join([*self.lab.report.texts, outcome.message])
        await self.lab.until(is_ready)
        assert await self.lab.plan() == []

    def reported(self, words: str) -> list[str]:
        return [text for text in self.lab.report.texts if words in text]


def held(machine: Machine) -> set[str]:
    """The images that containers hold on a node."""
    return {container.labels["gondolier.io/image"] for container in engine_of(machine).containers.values()}


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def site(tmp_path_factory: pytest.TempPathFactory, keys: Keys) -> AsyncIterator[Site]:
    folder = tmp_path_factory.mktemp("docker")
    world = await World.open(folder / "world")
    with pytest.MonkeyPatch.context() as monkeypatch:
        use_fake_artifacts(monkeypatch, folder)
        inventory = InventoryLab(world, keys, folder)
        machines = await inventory.machines("kube-1", "kube-2", "kube-3", "gateway-1")
        new = Site(inventory, inventory.home("ada"), machines, {"runtime": "docker", "version": "1.35"})
        new.pods = [pod("web", application("site", image=OF_HUB), application("side", image=OF_QUAY))]
        await new.deploy(registry=MIRROR)
        yield new
        inventory.close()
    await world.close()


async def test_images_of_other_registries_come_from_the_mirror_by_name(site: Site) -> None:
    control_plane, worker, *_ = site.machines
    assert "registry.k8s.io/pause:3.10.1" in held(control_plane)
    assert held(worker) - held(control_plane) == {OF_QUAY}
    assert json.loads(worker.files.text(DAEMON))["registry-mirrors"] == [MIRROR["mirror"]]
    assert not worker.files.exists("/usr/local/bin/containerd")
    assert engine_of(worker).images.find(OF_QUAY).tags == [OF_QUAY]


async def test_an_upgrade_drains_and_brings_the_gate_and_the_new_images(site: Site) -> None:
    worker = site.machines[1]
    assert "featureGates" not in worker.files.text(KUBELET_DROP_IN)
    await site.deploy(version="1.36")
    assert {"kube-2", "kube-3"} <= {text.split()[1].strip(":") for text in site.reported("draining")}
    assert "ExtendWebSocketsToKubelet: false" in worker.files.text(KUBELET_DROP_IN)
    assert [image for image in held(worker) if "/pause:" in image] == ["registry.k8s.io/pause:3.10.2"]
    assert "pause:3.10.2" in worker.files.text(UNIT_FILE)


async def test_a_login_and_a_proxy_restart_the_engines_without_a_drain(
    site: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("MIRROR_PASSWORD", "open sesame")
    login = {"username": "ada", "password": {"env": "MIRROR_PASSWORD"}}
    await site.deploy(registry=MIRROR | {"mirror_login": login}, http_proxy="http://proxy.test:3128")
    assert len(site.reported("restarted docker.service")) == len(site.machines)
    assert not site.reported("draining") and not site.reported("open sesame")
    assert OF_HUB in held(site.machines[1]), "Docker sends no login to a mirror"


async def test_an_image_that_the_mirror_lacks_is_left_to_its_registry(site: Site) -> None:
    idle = {"containers": [{"name": "job", "image": "quay.io/team/no-such:1"}], "restartPolicy": "Never"}
    job = {"schedule": "0 0 1 1 *", "suspend": True, "jobTemplate": {"spec": {"template": {"spec": idle}}}}
    manifest = {"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "yearly"}, "spec": job}
    site.pods.append({"kind": "KubernetesManifest", "name": "raw", "cluster": "alpha", "manifests": [manifest]})
    await site.deploy(registry=MIRROR, http_proxy=None)
    assert len(site.reported("the mirror lacks quay.io/team/no-such:1")) == 2
    assert OF_HUB not in held(site.machines[1])


async def test_pods_and_manifests_wait_for_the_images_of_the_workers(site: Site) -> None:
    async with observed(site.lab) as context:
        after = {step.id: step.after for step in (await deployment_graph(context)).steps}
    images = {"alpha/kube-2/docker-images", "alpha/kube-3/docker-images"}
    assert images <= after["web/workload"]
    assert images <= after["raw/manifests"]


async def test_the_mirror_is_asked_again_while_a_pod_cannot_pull_the_image(site: Site) -> None:
    raw = site.pods[-1]["manifests"]
    spec = raw[0]["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    raw.append({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "once"}, "spec": spec})
    document = json.loads(site.inventory.document(site.machines, workers=2))
    document["components"] = [document["components"][0] | site.fields, *site.pods]
    assert (await site.lab.deploy(json.dumps(document))).good
    async with asyncio.timeout(PATIENCE):
        while not (steps := await site.lab.plan()):
            await asyncio.sleep(0.2)
    assert [step["id"].rpartition("/")[2] for step in steps] == ["docker-images"]
    raw.pop()
    await site.deploy()
    assert len(site.reported("the mirror lacks quay.io/team/no-such:1")) == 1


async def test_a_stopped_engine_makes_its_node_unready_until_the_next_deployment(site: Site) -> None:
    await site.machines[1].units.stop("docker")
    await site.lab.until(lambda cluster: not is_ready(cluster))
    await site.deploy()
    assert site.machines[1].units.is_active("docker")


async def test_a_machine_that_was_such_a_node_can_be_a_docker_host(site: Site) -> None:
    assert (await site.lab.backend.foreground.destroy("site", site.lab.report)).good
    for machine in site.machines:
        assert not any(machine.units.is_active(unit) for unit in ("docker", "cri-dockerd", "containerd", "kubelet"))
        assert not any(machine.files.exists(path) for path in (DAEMON, UNIT_FILE, "/usr/local/bin/ctr"))
        assert held(machine) == set()
    host = site.inventory.home("ada", "dock")
    assert (await host.deploy(site.inventory.docker_host(site.machines[1]))).good, host.report.texts
