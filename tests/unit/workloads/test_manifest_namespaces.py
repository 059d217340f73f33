"""The `namespace` of a manifest: where its objects go, and who creates and removes it."""

from __future__ import annotations

import json
from typing import Any

import pytest

from core.engine.consent import losses_of
from core.model.attachments.expansion import with_contents
from core.model.document import DocumentError, parse
from core.model.schema.declaration import Declaration
from core.support.errors import Refusal
from core.workloads.manifests.steps import manifest_steps
from tests.unit.workloads.raw_objects import CONFIG_MAPS, Object, config_map, deploy, plan
from tests.unit.workloads.world import World

NAMESPACES = "/api/v1/namespaces"
TEAM = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "team"}}
CLAIM = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"}, "spec": {}}


def raw(name: str, namespace: str | None, *objects: Object) -> Object:
    return {
        "kind": "KubernetesManifest",
        "name": name,
        "cluster": "alpha",
        "namespace": namespace,
        "manifests": objects,
    }


def declare(*components: Object) -> Declaration:
    cluster = {"kind": "KubernetesCluster", "name": "alpha", "version": "1.36"}
    document = {"environment": "lab", "provider": {"kind": "nspawn"}, "components": [cluster, *components]}
    return with_contents(parse(json.dumps(document)), {})


async def subjects(world: World, *components: Object) -> list[str]:
    return [f"{change.action} {change.subject}" for change in await plan(world, declare(*components))]


async def settle(world: World, *components: Object) -> None:
    await deploy(world, declare(*components))
    assert await subjects(world, *components) == []


def uid_of_team(world: World) -> Any:
    return world.api.objects.get(f"{NAMESPACES}/team", {}).get("metadata", {}).get("uid")


async def test_it_is_created_for_the_objects_that_name_none_and_leaves_with_them(world: World) -> None:
    component = raw("base", "team", config_map("one"), config_map("two", namespace="default"))
    expected = ["create Namespace team", "create ConfigMap team/one", "create ConfigMap two"]
    for world.exists in (False, True):
        assert await subjects(world, component) == expected
    await settle(world, component)
    assert world.names(f"{NAMESPACES}/team/configmaps") == ["one"]
    assert "delete Namespace team" in await subjects(world)
    await settle(world)
    assert (uid_of_team(world), world.names(CONFIG_MAPS)) == (None, [])


async def test_one_that_exists_is_used_and_stays(world: World) -> None:
    world.api.put(f"{NAMESPACES}/team", TEAM)
    await settle(world, raw("base", "team", config_map("one")))
    await settle(world)
    assert not world.api.objects[f"{NAMESPACES}/team"]["metadata"].get("labels")


async def test_it_stays_the_same_until_the_last_component_has_left(world: World) -> None:
    first, second, listed = raw("a", "team", config_map("a")), raw("b", "team"), raw("c", None, TEAM)
    assert (await subjects(world, first, second, listed)).count("create Namespace team") == 2
    assert (await subjects(world, listed, first, second)).count("create Namespace team") == 1
    await settle(world, first, second, listed)
    created = uid_of_team(world)
    for components in ((first, second), (second, first), (first,), (raw("d", "team", TEAM),), (raw("d", "team"),)):
        await settle(world, *components)
        assert uid_of_team(world) == created
    await settle(world)
    assert uid_of_team(world) is None


async def test_another_namespace_loses_the_claims_and_says_why(world: World) -> None:
    await settle(world, raw("base", "team", CLAIM))
    moved = raw("base", "crew", CLAIM)
    [loss] = await losses_of(manifest_steps(world.site(declare(moved)))[1])
    assert loss.name == "alpha/team/data"
    assert "the document has it only in namespace crew" in loss.text
    await settle(world, moved)
    assert (uid_of_team(world), world.names(f"{NAMESPACES}/crew/persistentvolumeclaims")) == (None, ["data"])


async def test_the_same_objects_fit_into_two_namespaces_unless_their_kind_has_none(world: World) -> None:
    await settle(world, raw("a", "team", CLAIM), raw("b", "crew", CLAIM))
    with pytest.raises(DocumentError, match="Namespace team again"):
        declare(raw("a", "team", TEAM), raw("b", "crew", TEAM))
    with pytest.raises(DocumentError, match="ConfigMap one again"):
        declare(raw("a", "team", config_map("one"), config_map("one", namespace="team")))
    node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "one"}}
    with pytest.raises(Refusal, match="is declared twice"):
        await subjects(world, raw("a", "team", node), raw("b", "crew", node))


@pytest.mark.parametrize(("namespace", "warnings"), [(None, 1), ("other", 1), ("argocd", 0)])
async def test_a_binding_to_accounts_that_are_created_elsewhere_is_warned_of(
    world: World, namespace: str | None, warnings: int
) -> None:
    accounts = [{"kind": "ServiceAccount", "name": name, "namespace": "argocd"} for name in ("server", "theirs")]
    binding = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding", "subjects": accounts}
    objects = binding, {"apiVersion": "v1", "kind": "ServiceAccount"}
    component = raw("argo", namespace, *(manifest | {"metadata": {"name": "server"}} for manifest in objects))
    world.exists = False
    step = manifest_steps(world.site(declare(component)))[1]
    assert step.advice is not None
    advice = await step.advice()
    assert len(advice) == warnings
    assert all("accounts server in namespace" in text and "`namespace: argocd`" in text for text in advice)
