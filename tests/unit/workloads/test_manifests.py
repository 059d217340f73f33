"""Raw objects of a cluster: applied in order, updated by digest, and removed with their component; others are kept."""

from __future__ import annotations

from contextlib import suppress
from typing import Any
from unittest.mock import AsyncMock

import pytest

from core.engine.consent import losses_of
from core.kube.client.api import Cluster
from core.kube.client.transport import Transport
from core.support.errors import Refusal, Transient
from core.workloads.manifests.inventory import read_inventory
from core.workloads.manifests.live import wait_until_served
from core.workloads.manifests.objects import DesiredObject
from core.workloads.manifests.steps import manifest_steps
from core.workloads.object_reference import ObjectRef
from core.workloads.tenant import SOLE_TENANT
from tests.unit.kube.fake_api import Fault
from tests.unit.workloads.raw_objects import CONFIG_MAPS, Object, config_map, declare, deploy, plan
from tests.unit.workloads.world import PODS, World, web

INVENTORY = f"{CONFIG_MAPS}/gondolier.manifest.base"


async def test_objects_are_created_once_with_identifying_labels(world: World) -> None:
    declared = declare(config_map("one"), config_map("two", labels={"tier": "web"}))
    await deploy(world, declared)
    assert world.names(CONFIG_MAPS) == ["gondolier.manifest.base", "one", "two"]
    labels = world.api.objects[f"{CONFIG_MAPS}/two"]["metadata"]["labels"]
    assert labels == {
        "tier": "web",
        "id": "base",
        "app.kubernetes.io/managed-by": "gondolier",
        "gondolier.io/manifest": "base",
    }
    version = world.api.version
    assert await plan(world, declared) == []
    await deploy(world, declared)
    assert world.api.version == version, "an unchanged object was touched"


async def test_a_namespace_is_created_before_its_objects(world: World) -> None:
    inside = config_map("one", namespace="team")
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team"}}
    await deploy(world, declare(inside, namespace))
    patched = [path for method, path in world.api.requests if method == "PATCH" and "dryRun" not in path]
    assert [path.partition("?")[0] for path in patched if "gondolier.manifest" not in path] == [
        "/api/v1/namespaces/team",
        "/api/v1/namespaces/team/configmaps/one",
    ]


async def test_only_changed_objects_are_updated(world: World) -> None:
    await deploy(world, declare(config_map("one"), config_map("two")))
    changed = declare(config_map("one"), config_map("two", "b"))
    (change,) = await plan(world, changed)
    assert (change.action, change.subject) == ("update", "ConfigMap two")
    assert ("text: a" in change.before, "text: b" in change.after) == (True, True)
    world.api.requests.clear()
    await deploy(world, changed)
    assert world.api.asked("PATCH", "configmaps/one") == []
    assert world.lines[-1] == "ConfigMap two updated"
    assert world.api.objects[f"{CONFIG_MAPS}/two"]["data"] == {"text": "b"}


async def test_undeclared_objects_are_removed_and_foreign_ones_kept(world: World) -> None:
    await deploy(world, declare(config_map("one"), config_map("two"), config_map("three")))
    adopted = world.api.objects[f"{CONFIG_MAPS}/three"]
    world.api.put(f"{CONFIG_MAPS}/three", adopted | {"metadata": adopted["metadata"] | {"labels": {}}})
    left = declare(config_map("one"))
    assert [(change.action, change.subject) for change in await plan(world, left)] == [("delete", "ConfigMap two")]
    await deploy(world, left)
    assert world.names(CONFIG_MAPS) == ["gondolier.manifest.base", "one", "three"]


async def test_a_removed_components_objects_are_deleted(world: World) -> None:
    await deploy(world, declare(config_map("one")))
    world.api.put(f"{CONFIG_MAPS}/other", config_map("other"))
    subjects = [change.subject for change in await plan(world, declare())]
    assert subjects == ["ConfigMap one", "inventory of base"]
    await deploy(world, declare())
    assert world.names(CONFIG_MAPS) == ["other"]


async def test_a_namespace_with_foreign_objects_is_kept(world: World) -> None:
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team"}}
    foreign_path = "/apis/apps/v1/namespaces/team/deployments/theirs"
    await deploy(world, declare(namespace, config_map("one", namespace="team")))
    world.api.put(foreign_path, {"metadata": {"labels": {}}, "spec": {}})
    assert [change.subject for change in await plan(world, declare())] == ["ConfigMap team/one", "inventory of base"]
    await deploy(world, declare())
    assert "/api/v1/namespaces/team" in world.api.objects
    assert "/api/v1/namespaces/team/configmaps/one" not in world.api.objects
    assert any("Namespace team is kept" in line and "Deployment theirs" in line for line in world.lines)
    world.api.remove(foreign_path)
    await deploy(world, declare(namespace))
    await deploy(world, declare())
    assert "/api/v1/namespaces/team" not in world.api.objects


@pytest.mark.parametrize("others", [(), (config_map("two"),)], ids=["with its component", "alone"])
async def test_a_config_map_is_kept_until_no_pod_uses_it(world: World, others: tuple[Object, ...]) -> None:
    await deploy(world, declare(config_map("one"), *others))
    spec = {"containers": [], "imagePullSecrets": [{}], "volumes": [{"configMap": {"name": "one"}}]}
    world.api.put(f"{PODS}/theirs", {"metadata": {"labels": {}}, "spec": spec})
    assert [change.subject for change in await plan(world, declare(*others))] == ["ConfigMap one, once no pod uses it"]
    await deploy(world, declare(*others))
    assert "ConfigMap one is kept for pod theirs; a later deployment deletes it" in world.lines
    assert "one" in world.names(CONFIG_MAPS)
    world.api.remove(f"{PODS}/theirs")
    await deploy(world, declare(*others))
    assert world.names(CONFIG_MAPS) == (["gondolier.manifest.base", "two"] if others else [])


async def test_a_name_conflict_is_refused_before_anything_changes(world: World) -> None:
    world.api.put(f"{CONFIG_MAPS}/two", config_map("two", "theirs"))
    with pytest.raises(Refusal, match="ConfigMap two already exists and was not created by Gondolier for base"):
        await deploy(world, declare(config_map("one"), config_map("two")))
    assert world.names(CONFIG_MAPS) == ["two"]
    assert world.api.objects[f"{CONFIG_MAPS}/two"]["data"] == {"text": "theirs"}


async def test_a_rejected_object_stops_the_step_before_anything_changes(world: World) -> None:
    body = {"kind": "Status", "message": "ConfigMap two is invalid"}
    world.api.faults.append(Fault("PATCH", "configmaps/two", 422, body, times=9))
    with pytest.raises(Refusal, match="two is invalid"):
        await deploy(world, declare(config_map("one"), config_map("two")))
    assert world.names(CONFIG_MAPS) == []


async def test_an_unknown_kind_is_refused(world: World) -> None:
    gadget = {"apiVersion": "example.org/v1", "kind": "Gadget", "metadata": {"name": "one"}}
    with pytest.raises(Refusal, match=r"does not know the kind Gadget in example.org/v1"):
        await plan(world, declare(gadget))


async def test_an_interrupted_run_is_completed_without_leftovers(world: World) -> None:
    world.api.faults.append(Fault("PATCH", "dryRun", 200, times=2))
    world.api.faults.append(Fault("PATCH", "configmaps/two", 500, times=9))
    with pytest.raises(Transient, match="500"):
        await deploy(world, declare(config_map("one"), config_map("two")))
    listed = await read_inventory(world.cluster, SOLE_TENANT, "base")
    assert {name.name for name in listed} == {"one", "two"}
    world.api.faults.clear()
    await deploy(world, declare())
    assert world.names(CONFIG_MAPS) == []


async def test_plans_and_reports_do_not_contain_secrets(world: World) -> None:
    def secret(text: str) -> Object:
        return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "key"}, "stringData": {"password": text}}

    for text in ("hunter2", "hunter3"):
        (change, *_) = await plan(world, declare(secret(text)))
        assert (change.secret, change.before, change.after) == (True, "", "")
        await deploy(world, declare(secret(text)))
    assert not any("hunter" in line for line in world.lines)


async def test_pods_and_raw_objects_do_not_affect_each_other(world: World) -> None:
    pod = {"kind": "KubernetesPod", "cluster": "alpha"} | web()
    declared = declare(config_map("one"), others=[pod])
    await deploy(world, declared)
    await world.deploy(declared)
    assert await world.plan(declared) == {}
    assert await plan(world, declared) == []
    assert "one" in world.names(CONFIG_MAPS)


async def test_a_missing_cluster_is_not_contacted(world: World) -> None:
    world.exists = False
    (change,) = await plan(world, declare(config_map("one")))
    assert (change.action, change.subject) == ("create", "ConfigMap one")
    assert world.api.requests == []


async def test_a_kind_that_has_just_gone_holds_up_no_removal(world: World) -> None:
    await deploy(world, declare({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team"}}))
    world.api.faults.append(Fault("GET", "widgets", 404, times=99))
    removal, *_ = manifest_steps(world.site(declare()))
    assert await losses_of(removal) == ()
    await deploy(world, declare())
    assert "/api/v1/namespaces/team" not in world.api.objects


async def test_a_namespace_is_kept_if_not_all_its_objects_can_be_listed(world: World) -> None:
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team"}}
    await deploy(world, declare(namespace))
    world.api.faults.append(Fault("GET", "namespaces/team/widgets", 403, {"message": "no widgets"}, times=99))
    await deploy(world, declare())
    assert "/api/v1/namespaces/team" in world.api.objects
    assert any("Namespace team is kept, because its objects cannot all be listed" in line for line in world.lines)


@pytest.mark.parametrize("writes", range(7))
@pytest.mark.parametrize("then", ["renamed", "base", ""])
async def test_an_interrupted_rename_loses_and_leaves_nothing(
    world: World, monkeypatch: pytest.MonkeyPatch, writes: int, then: str
) -> None:
    objects = config_map("one"), config_map("two")
    await deploy(world, declare(*objects))
    before = [world.api.objects[f"{CONFIG_MAPS}/{name}"]["metadata"]["uid"] for name in ("one", "two")]
    send, last = Transport.send, world.api.version + writes

    async def until_killed(*arguments: Any, **options: Any) -> bytes | None:
        if world.api.version >= last:
            raise InterruptedError
        return await send(*arguments, **options)

    with monkeypatch.context() as killed, suppress(InterruptedError):
        killed.setattr(Transport, "send", until_killed)
        await deploy(world, declare(*objects, name="renamed"))
    await deploy(world, declare(*objects, name=then) if then else declare())
    assert world.names(CONFIG_MAPS) == ([f"gondolier.manifest.{then}", "one", "two"] if then else [])
    if then:
        assert [world.api.objects[f"{CONFIG_MAPS}/{name}"]["metadata"]["uid"] for name in ("one", "two")] == before


async def test_a_definition_is_waited_for_while_its_conditions_are_null() -> None:
    """That is what an API server answers in the first milliseconds."""
    spec = {"group": "example.org", "names": {"kind": "Boat"}, "versions": [{"name": "v1", "served": True}]}
    cluster = AsyncMock(Cluster)
    cluster.get.side_effect = [
        {"status": {"conditions": None}},
        {"status": {"conditions": [{"type": "Established", "status": "True"}]}},
    ]
    name = ObjectRef("apiextensions.k8s.io/v1", "CustomResourceDefinition", "", "boats.example.org")
    await wait_until_served(cluster, DesiredObject(name, {"spec": spec}))
    assert cluster.get.await_count == 2
