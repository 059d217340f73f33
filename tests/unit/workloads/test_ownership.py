"""An object's own labels determine its owner: tests with servers that ignore selectors, and with taken names."""

from __future__ import annotations

import copy
import re
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

import pytest

from core.kube.client.api import Cluster
from core.kube.client.errors import Conflict
from core.kube.operations.drain import drain
from core.kube.operations.scale import scale
from core.model.schema.declaration import Declaration
from core.model.schema.pod import KubernetesPod
from core.support.errors import Refusal
from core.workloads.managed import ManagedCluster
from core.workloads.pods.actions import recreate_pod, restart_containers
from core.workloads.pods.claims import local_volume_name
from core.workloads.pods.ownership import apply_owned
from core.workloads.pods.rendering import files_name, secret_name, service_name
from core.workloads.tenant import SOLE_TENANT
from tests.unit.kube.conftest import serving
from tests.unit.kube.fake_api import FakeApi
from tests.unit.workloads.controllers import controller
from tests.unit.workloads.fake_runtime import Runtime
from tests.unit.workloads.raw_objects import CONFIG_MAPS, config_map
from tests.unit.workloads.raw_objects import declare as declare_objects
from tests.unit.workloads.raw_objects import deploy as deploy_objects
from tests.unit.workloads.world import CONTROLLERS, DEPLOYMENTS, PODS, SERVICES, World, application, declare, web

Object = dict[str, Any]
Operation = Callable[[World], Awaitable[object]]

SECRETS = "/api/v1/namespaces/default/secrets"
CLAIMS = "/api/v1/namespaces/default/persistentvolumeclaims"
OURS = {"id": "web", "app.kubernetes.io/managed-by": "gondolier", "gondolier.io/application": "site"}
ALMOST = OURS | {"app.kubernetes.io/managed-by": "Helm"}

FULL = application(
    env={"TOKEN": {"kind": "secret", "env": "TOKEN"}},
    files={"/etc/site.conf": "a"},
    volumes={"/data": {"kind": "claim", "claim": "data", "size": "1Gi"}},
)
OTHER = application("other", ports=[{"port": 8080, "scope": "internal"}])


@pytest.fixture(autouse=True)
def token(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("TOKEN", "open-sesame")


def foreign_objects(world: World) -> dict[str, Object]:
    """Foreign objects: without labels, with similar labels, and copies of ours in another namespace."""
    pod = {"nodeName": "kube-9", "containers": [{"name": "a", "image": "a"}]}
    running = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}], "containerStatuses": []}
    port = {"ports": [{"port": 7, "targetPort": 7, "protocol": "TCP"}]}
    objects: dict[str, Object] = {
        f"{DEPLOYMENTS}/theirs": {"spec": {"replicas": 1}},
        f"{CONTROLLERS}/theirs": {"spec": {"replicas": 1}},
        f"{PODS}/theirs": {"spec": pod, "status": running},
        f"{SERVICES}/theirs": {"spec": port},
        f"{SECRETS}/theirs": {"data": {}},
        f"{CONFIG_MAPS}/theirs": {"data": {}},
        f"{CLAIMS}/theirs": {"spec": {}},
    }
    elsewhere = {path.replace("/default/", "/team/"): live_object for path, live_object in objects.items()}
    copied = {path: live_object | {"metadata": {"labels": OURS}} for path, live_object in elsewhere.items()}
    marked = {path: live_object | {"metadata": {"labels": ALMOST}} for path, live_object in objects.items()}
    # With only our `id` label it would be adopted, which is refused.
    marked[f"{PODS}/theirs"] = objects[f"{PODS}/theirs"] | {"metadata": {"labels": ALMOST | {"id": "theirs"}}}
    plain = {f"{path}-too": live_object | {"metadata": {"labels": {}}} for path, live_object in objects.items()}
    for path, live_object in (copied | marked | plain).items():
        world.api.put(path, live_object)
    world.api.put("/api/v1/nodes/kube-2", {"spec": {}, "status": {}})
    return {path: copy.deepcopy(world.api.objects[path]) for path in copied | marked | plain}


def pod() -> KubernetesPod:
    component = declare(web(FULL, OTHER)).component("web")
    assert isinstance(component, KubernetesPod)
    return component


def managed(world: World) -> ManagedCluster:
    return ManagedCluster(world.site(declare(web(FULL, OTHER))), Runtime(world), patience=10)


def variables(world: World) -> Any:
    return world.site(declare(web(FULL, OTHER))).variables(pod(), generate=True)


def deploying(declaration: Declaration) -> Operation:
    return lambda world: world.deploy(declaration)


async def with_controller(world: World) -> None:
    await managed(world).create_replication_controller(controller())


NOTHING = deploying(declare())
DEPLOYED = deploying(declare(web(FULL, OTHER)))
CONTROLLED = deploying(declare(web(FULL, OTHER, workload="ReplicationController")))

OPERATIONS: dict[str, tuple[Operation, Operation]] = {
    "a pod is made": (NOTHING, DEPLOYED),
    "a bare pod is made": (NOTHING, deploying(declare(web(FULL, replicas=0)))),
    "a pod is changed": (DEPLOYED, deploying(declare(web(FULL | {"image": "nginx:1.30"}, OTHER)))),
    "a controller's pods are replaced": (
        CONTROLLED,
        deploying(declare(web(FULL | {"image": "nginx:1.30"}, OTHER, workload="ReplicationController"))),
    ),
    "a pod is scaled down": (DEPLOYED, deploying(declare(web(FULL, OTHER, replicas=1)))),
    "a pod gets another workload": (DEPLOYED, CONTROLLED),
    "an application leaves": (DEPLOYED, deploying(declare(web(OTHER)))),
    "a pod leaves": (DEPLOYED, NOTHING),
    "a pod is recreated": (DEPLOYED, lambda world: recreate_pod(world.cluster, pod(), variables(world), world.report)),
    "containers are restarted": (
        DEPLOYED,
        lambda world: restart_containers(world.cluster, pod(), variables(world), Runtime(world), world.report),
    ),
    "objects are made": (NOTHING, lambda world: deploy_objects(world, declare_objects(config_map("one")))),
    "objects leave": (
        lambda world: deploy_objects(world, declare_objects(config_map("one"))),
        lambda world: deploy_objects(world, declare_objects()),
    ),
    "a controller is made by hand": (NOTHING, with_controller),
    "a controller is scaled by hand": (with_controller, lambda world: managed(world).scale_rc("old", 1)),
    "a controller is deleted by hand": (
        with_controller,
        lambda world: managed(world).delete_replication_controller("old"),
    ),
    "a service is made by hand": (DEPLOYED, lambda world: managed(world).create_service("web", "site")),
    "services are deleted by hand": (DEPLOYED, lambda world: managed(world).delete_services("web", "site")),
    "pods are deleted by labels": (
        DEPLOYED,
        lambda world: managed(world).delete_pods("id=web,app.kubernetes.io/managed-by=gondolier"),
    ),
    "a node is drained": (DEPLOYED, lambda world: drain(world.cluster, "kube-2", world.report)),
}


async def outcome(operation: str, home: Path, ignored: str = "") -> tuple[list[str], set[str]]:
    """The objects after an operation, pods without their numbers, and the selectors that were used."""
    api = FakeApi()
    async with serving(api) as cluster:
        world = World(api, cluster, home)
        before, operate = OPERATIONS[operation]
        others = foreign_objects(world)
        await before(world)
        api.selectors.clear()
        api.ignored = {ignored}
        await operate(world)
        assert {path: api.objects.get(path) for path in others} == others, f"others' objects, {ignored!r} ignored"
        return sorted(re.sub(r"-\d+$", "", path) for path in api.objects), api.selectors - {""}


@pytest.mark.parametrize("operation", OPERATIONS)
async def test_foreign_objects_survive_a_server_that_ignores_selectors(operation: str, tmp_path: Path) -> None:
    expected, selectors = await outcome(operation, tmp_path)
    for selector in sorted(selectors):
        assert (await outcome(operation, tmp_path, selector))[0] == expected, f"{selector!r} ignored"


TAKEN: dict[str, tuple[str, Operation]] = {
    "Deployment web": (f"{DEPLOYMENTS}/web", DEPLOYED),
    "ReplicationController web": (f"{CONTROLLERS}/web", CONTROLLED),
    "Pod web": (f"{PODS}/web", deploying(declare(web(replicas=0)))),
    f"Secret {secret_name('web', 'site')}": (f"{SECRETS}/{secret_name('web', 'site')}", DEPLOYED),
    f"Secret {files_name('web', 'site')}": (f"{SECRETS}/{files_name('web', 'site')}", DEPLOYED),
    "PersistentVolumeClaim data": (f"{CLAIMS}/data", DEPLOYED),
    f"PersistentVolume {local_volume_name('data')}": (
        f"/api/v1/persistentvolumes/{local_volume_name('data')}",
        DEPLOYED,
    ),
    "ConfigMap one": (f"{CONFIG_MAPS}/one", lambda world: deploy_objects(world, declare_objects(config_map("one")))),
    "ConfigMap gondolier.manifest.base": (
        f"{CONFIG_MAPS}/gondolier.manifest.base",
        lambda world: deploy_objects(world, declare_objects(config_map("one"))),
    ),
    "ReplicationController old": (f"{CONTROLLERS}/old", with_controller),
}


@pytest.mark.parametrize("marks", [{}, ALMOST], ids=["unmarked", "of Helm"])
@pytest.mark.parametrize("name", TAKEN)
async def test_a_taken_name_is_refused_before_anything_is_created(
    world: World, name: str, marks: dict[str, str]
) -> None:
    path, operate = TAKEN[name]
    foreign = {"metadata": {"labels": marks}, "spec": {"replicas": 1}, "data": {}, "status": {}}
    original = copy.deepcopy(world.api.put(path, foreign))
    with pytest.raises(Refusal, match=re.escape(name)) as caught:
        await operate(world)
    assert caught.value.fix
    assert world.api.objects == {path: original}


@pytest.mark.parametrize(
    ("workload", "path", "name"),
    [
        ("Deployment", "/apis/apps/v1/namespaces/default/replicasets/theirs", "ReplicaSet theirs"),
        ("ReplicationController", f"{PODS}/theirs", "Pod theirs"),
    ],
)
async def test_objects_that_our_controller_would_adopt_are_refused(
    world: World, workload: str, path: str, name: str
) -> None:
    world.api.put(path, {"metadata": {"labels": {"id": "web"}}, "spec": {"containers": []}})
    with pytest.raises(Refusal, match=f"{name} .*remove its label id"):
        await world.deploy(declare(web(workload=workload)))
    assert list(world.api.objects) == [path]


async def test_a_service_uses_its_second_name_and_is_refused_if_both_are_taken(world: World) -> None:
    port = {"spec": {"ports": [{"port": 7, "targetPort": 7}]}}
    world.api.put(f"{SERVICES}/web-site", port)
    await world.deploy(declare(web()))
    second = service_name("web", "site", unique=False)
    assert world.names(SERVICES) == sorted(["site", "web-site", second])
    await world.deploy(declare())
    world.api.put(f"{SERVICES}/{second}", port)
    with pytest.raises(Refusal, match=f"Service {second}"):
        await world.deploy(declare(web()))
    assert world.names(DEPLOYMENTS) == []


async def test_an_object_created_by_others_meanwhile_is_not_overwritten(
    world: World, monkeypatch: pytest.MonkeyPatch
) -> None:
    real_get, foreign = Cluster.get, config_map("one", "theirs")

    async def get(self: Cluster, path: str) -> Object | None:
        live_object = await real_get(self, path)
        if live_object is None:
            world.api.put(path, foreign)
        return live_object

    monkeypatch.setattr(Cluster, "get", get)
    with pytest.raises(Refusal, match="ConfigMap one"):
        await apply_owned(world.cluster, config_map("one"), SOLE_TENANT.owned_by("web"))
    assert world.api.objects[f"{CONFIG_MAPS}/one"]["data"] == {"text": "theirs"}


async def test_a_workload_that_was_replaced_meanwhile_is_not_scaled(world: World) -> None:
    await world.deploy(declare(web()))
    with pytest.raises(Conflict, match="replaced by a new object"):
        await scale(world.cluster, "Deployment", "default", "web", 0, uid="the former one")
    assert world.api.objects[f"{DEPLOYMENTS}/web"]["spec"]["replicas"] == 2
