"""The component HelmRelease with the real program `helm` and a real API server."""

from __future__ import annotations

import asyncio
import base64
import json
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import psutil
import pytest

from core.kube.client import paths
from core.kube.client.api import Cluster
from core.support.programs import run
from tests.apiserver.deploying import Administrator, operator_of
from tests.releases import manifest, needs_helm, release, write_files
from tests.simulator.home import Home

pytestmark = [needs_helm, pytest.mark.timeout(900)]

DOOR = {"kind": "secret", "env": "DOOR"}
VERSION = {
    "name": "v1",
    "served": True,
    "storage": True,
    "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}},
}
DEFINITION: dict[str, Any] = {
    "apiVersion": "apiextensions.k8s.io/v1",
    "kind": "CustomResourceDefinition",
    "metadata": {"name": "tills.shop.example.org"},
    "spec": {
        "group": "shop.example.org",
        "scope": "Namespaced",
        "names": {"kind": "Till", "plural": "tills"},
        "versions": [VERSION],
    },
}


def till(name: str, **metadata: str) -> dict[str, Any]:
    return {"apiVersion": "shop.example.org/v1", "kind": "Till", "metadata": {"name": name, **metadata}}


@pytest.fixture
async def operator(
    cluster: Cluster, place: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[Administrator]:
    async with operator_of(cluster, place, tmp_path, monkeypatch) as opened:
        yield opened


async def test_a_release_is_installed_changed_and_removed(operator: Administrator) -> None:
    write_files(operator.folder, {"prod.yaml": "greeting: Ahoy\ndoor: front"})
    first = release(values_files=["prod.yaml"], values={"door": "back"})
    assert "+  greeting: Ahoy" in await operator.plan(first)
    await operator.deploy(first)
    assert (await operator.get("configmaps", "shop"))["data"] == {"greeting": "Ahoy", "door": "open back"}
    token = (await operator.get("secrets", "shop"))["data"]

    plan = await operator.plan(release())
    assert "-  door: open back" in plan
    assert "Secret" not in plan
    await operator.deploy(release())
    assert (await operator.get("configmaps", "shop"))["data"] == {"greeting": "Hello", "door": "open none"}
    assert (await operator.get("secrets", "shop"))["data"] == token

    write_files(operator.folder, {"shop/Chart.yaml": "{apiVersion: v2, name: shop, version: 1.1.0}"})
    assert await operator.lab.plan() == []
    assert "+chart: shop-1.1.0" in await operator.plan(release())
    await operator.deploy(release())
    assert len(json.loads(await operator.helm("history", "shop", "--output=json"))) == 3

    assert (await operator.lab.backend.foreground.destroy(operator.lab.environment, operator.lab.report)).good
    assert await operator.cluster.get(f"/api/v1/namespaces/{operator.namespace}") is None


async def test_secrets_reach_the_chart_and_nothing_else(
    operator: Administrator, monkeypatch: pytest.MonkeyPatch
) -> None:
    texts = []
    for secret, values in (("sesame: 1e3 'ü'", {"door": DOOR}), ("abracadabra", {"door": DOOR}), ("", {})):
        monkeypatch.setenv("DOOR", secret)
        texts.append(await operator.plan(release(values=values)))
        await operator.deploy(release(values=values))
        texts += operator.lab.report.texts
        assert (await operator.get("configmaps", "shop"))["data"]["door"] == f"open {secret or 'none'}"
    assert any("+  door: '[hidden, changed]'" in text for text in texts)

    monkeypatch.setenv("DOOR", "simsalabim")
    write_files(operator.folder, {"shop/templates/check.yaml": '{{ fail (printf "no door %s" .Values.door) }}'})
    texts.append(await operator.failure(release(values={"door": DOOR})))
    assert "no door [hidden]" in texts[-1]
    stored = [file.read_bytes().decode("latin-1") for file in operator.lab.home.rglob("*") if file.is_file()]
    for secret in ("sesame", "abracadabra", "simsalabim"):
        assert not [text for text in (*texts, *stored) if secret in text]


@pytest.mark.long
async def test_changes_by_hand_are_shown_and_undone(operator: Administrator) -> None:
    await operator.deploy(release())
    await operator.helm("upgrade", "shop", str(operator.folder / "shop"), "--set=greeting=Moin")
    assert await operator.lab.condition("Ready", "shop") == (
        "False",
        "revision 2 of shop-1.0.0 was not made by a deployment",
    )
    assert "-  greeting: Moin" in await operator.plan(release())
    settings = paths.item("v1", "configmaps", operator.namespace, "shop")
    await operator.cluster.patch(settings, {"data": {"door": "shut"}})
    await operator.deploy(release())
    assert (await operator.get("configmaps", "shop"))["data"] == {"greeting": "Hello", "door": "open none"}

    await operator.cluster.delete(settings)
    assert (await operator.lab.condition("Ready", "shop"))[1].endswith("/shop is missing")
    assert "+ create ConfigMap" in await operator.plan(release())
    await operator.deploy(release())


@pytest.mark.long
async def test_the_release_of_somebody_else_is_refused_until_it_is_handed_over(operator: Administrator) -> None:
    await operator.deploy()
    await operator.helm("install", "shop", str(operator.folder / "shop"))
    message = await operator.failure(release())
    assert "already exists and was not installed by Gondolier" in message
    await operator.deploy()
    token = (await operator.get("secrets", "shop"))["data"]

    command = message.split("`")[1].split()
    assert await (await asyncio.create_subprocess_exec(*command)).wait() == 0
    await operator.deploy(release())
    assert (await operator.get("secrets", "shop"))["data"] == token


async def test_claims_that_helm_deletes_are_losses_and_a_release_outlives_its_component(
    operator: Administrator,
) -> None:
    claim, values = f"{operator.namespace}/shop-data", {"claim": True}
    await operator.deploy(release(values=values))
    uid = (await operator.get("persistentvolumeclaims", "shop-data"))["metadata"]["uid"]
    assert await operator.losses(release()) == [claim]
    assert await operator.losses() == [claim]
    assert await operator.losses(release(values=values, namespace="elsewhere")) == [claim]
    assert await operator.losses(release("store", values=values)) == [claim]
    assert "give it `release: shop`" in await operator.plan(release("store", values=values))
    assert await operator.plan(release("store", release="shop", values=values)) == ""

    await operator.deploy(release(values=values | {"claimAnnotations": {"helm.sh/resource-policy": "keep"}}))
    assert await operator.losses(release()) == []
    assert await operator.losses() == [f"{operator.namespace}/secret/shop"]
    await operator.deploy()
    assert any("shop-data is kept, because its chart says so" in text for text in operator.lab.report.texts)
    assert (await operator.get("persistentvolumeclaims", "shop-data"))["metadata"]["uid"] == uid


@pytest.mark.long
async def test_a_manifest_may_use_the_kinds_of_a_release_before_it(operator: Administrator) -> None:
    components = release(values={"objects": [DEFINITION]}), manifest("tills", till("ours"))
    plan = await operator.plan(*components)
    assert "does not know the kind Till in shop.example.org/v1 yet" in plan
    assert "could not be checked" not in plan
    await operator.deploy(*components)
    assert await operator.losses() == []

    await operator.cluster.apply(till("theirs", namespace="default"))
    assert await operator.losses() == ["customresourcedefinition/tills.shop.example.org"]
    await operator.deploy()


@pytest.mark.long
async def test_a_namespace_goes_with_its_last_release_also_if_a_manifest_declared_it(operator: Administrator) -> None:
    space = manifest("space", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "declared"}})
    await operator.deploy(space, release(namespace="declared"), *(release(name, namespace="made") for name in "ab"))
    await operator.deploy(release("b", namespace="made"))
    assert await operator.cluster.get("/api/v1/namespaces/declared") is None
    assert "- delete Namespace made" in await operator.plan()
    await operator.deploy()
    assert await operator.cluster.get("/api/v1/namespaces/made") is None


def with_own_kind(folder: Path, place: str, kind: str) -> dict[str, Any]:
    """A release whose chart has a definition in the folder `place`, and an object of that kind."""
    names = {"kind": kind, "plural": f"{kind.lower()}s"}
    spec = {"group": "shop.example.org", "scope": "Namespaced", "names": names, "versions": [VERSION]}
    definition = DEFINITION | {"metadata": {"name": f"{names['plural']}.shop.example.org"}, "spec": spec}
    write_files(folder, {f"shop/{place}/own.yaml": json.dumps(definition)})
    return release(values={"objects": [till("first") | {"kind": kind}]})


@pytest.mark.long
async def test_a_definition_in_crds_is_waited_for(operator: Administrator) -> None:
    """Its plural is taken until the test deletes the rival, so Helm is certain to be too early."""
    declared = with_own_kind(operator.folder, "crds", "Shelf")
    spec = DEFINITION["spec"] | {"names": {"kind": "Rack", "plural": "racks", "shortNames": ["shelfs"]}}
    await operator.cluster.apply(DEFINITION | {"metadata": {"name": "racks.shop.example.org"}, "spec": spec})
    deploying = asyncio.create_task(operator.deploy(declared))
    while not deploying.done() and not any("no matches for kind" in text for text in operator.lab.report.texts):
        await asyncio.sleep(0.1)
    await operator.cluster.delete("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/racks.shop.example.org")
    await deploying
    assert await operator.cluster.get(f"/apis/shop.example.org/v1/namespaces/{operator.namespace}/shelfs/first")


@pytest.mark.long
async def test_a_definition_among_the_templates_is_not(operator: Administrator) -> None:
    failure = await operator.failure(with_own_kind(operator.folder, "templates", "Crate"))
    assert 'no matches for kind "Crate"' in failure
    assert "correct the chart" in failure


async def test_a_chart_may_mount_only_the_allowed_directories(operator: Administrator) -> None:
    spec = {"containers": [{"name": "a", "image": "a"}], "volumes": [{"name": "a", "hostPath": {"path": "/etc"}}]}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "reader"}, "spec": spec}
    assert 'host paths that are not allowed: "/etc"' in await operator.failure(release(values={"objects": [pod]}))
    assert await operator.get("configmaps", "shop") == {}


async def test_a_run_that_is_killed_in_a_hook_is_continued(operator: Administrator) -> None:
    """No pod runs here, so the hook never ends."""
    home, hook = Home(operator.lab.home), paths.item("batch/v1", "jobs", operator.namespace, "shop-migrate")
    await operator.apply(release(values={"hook": "busybox"}))
    with home.start("deploy", operator.lab.environment) as process:
        while await operator.cluster.get(hook) is None:
            assert process.poll() is None, process.communicate()[0]
            await asyncio.sleep(0.2)
        [helm] = psutil.Process(process.pid).children()
        process.kill()

    deploying = asyncio.create_task(operator.deploy(release()))
    while not ("waiting for an earlier helm" in operator.lab.report.texts or deploying.done()):
        await asyncio.sleep(0.1)
    helm.kill()
    await deploying
    assert "waiting for an earlier helm" in operator.lab.report.texts
    assert any("was left pending-install, and counts as failed" in text for text in operator.lab.report.texts)


@pytest.mark.long
async def test_a_failed_hook_is_reported_and_the_next_deployment_installs_again(operator: Administrator) -> None:
    message = await operator.failure(release(timeout=2, values={"hook": "busybox"}))
    assert "failed pre-install" in message and "logs job/shop-migrate` shows the hook's output" in message
    assert message.count("Helm release") == 1
    assert await operator.lab.condition("Ready", "shop") == ("False", "revision 1 is failed")
    await operator.deploy(release())
    assert base64.b64decode((await operator.get("secrets", "shop"))["data"]["token"])


@pytest.mark.long
async def test_a_renamed_release_gets_the_names_that_the_former_one_had(operator: Administrator) -> None:
    values = {"objects": [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "fixed"}}]}
    await operator.deploy(release(values=values))
    await operator.deploy(release("store", values=values))
    assert (await operator.get("configmaps", "fixed"))["metadata"]["annotations"][
        "meta.helm.sh/release-name"
    ] == "store"
    assert (await operator.helm("list", "--short")).split() == ["store"]


@pytest.mark.long
async def test_the_claims_of_replicas_that_leave_are_losses(operator: Administrator) -> None:
    def declared(replicas: int) -> dict[str, Any]:
        claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
        spec = {
            "replicas": replicas,
            "podManagementPolicy": "Parallel",
            "persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"},
            "selector": {"matchLabels": {"app": "db"}},
            "template": {"metadata": {"labels": {"app": "db"}}, "spec": {"containers": [{"name": "a", "image": "a"}]}},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": claim}],
        }
        database = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"}, "spec": spec}
        return release(wait=False, values={"objects": [database]})

    await operator.deploy(declared(2))
    while not await operator.get("persistentvolumeclaims", "data-db-1"):
        await asyncio.sleep(0.1)
    assert await operator.losses(declared(1)) == [f"{operator.namespace}/data-db-1"]


@pytest.mark.long
async def test_a_revision_that_somebody_else_is_making_is_left_alone(operator: Administrator) -> None:
    await operator.deploy(release())
    await operator.helm("upgrade", "shop", str(operator.folder / "shop"))
    revision = paths.item("v1", "secrets", operator.namespace, "sh.helm.release.v1.shop.v2")
    await operator.cluster.patch(revision, {"metadata": {"labels": {"status": "pending-upgrade"}}})
    message = await operator.failure(release())
    assert "revision 2 is pending-upgrade, and no deployment began it" in message
    assert (await operator.cluster.get(revision) or {})["metadata"]["labels"]["status"] == "pending-upgrade"
    assert [step["refused"] for step in await operator.lab.plan() if step["trouble"]] == [True]
    assert "refused: revision 2" in await asyncio.to_thread(Home(operator.lab.home).run, "plan", "shop", status=4)

    await run("sh", "-c", message.split("`")[1])
    await operator.deploy(release())


@pytest.mark.long
async def test_a_plan_warns_of_an_upgrade_that_the_cluster_would_refuse_now(operator: Administrator) -> None:
    await operator.deploy(release())
    unknown = {"apiVersion": "nobody.example.org/v1", "kind": "Riddle", "metadata": {"name": "a"}}
    plan = await operator.plan(release(values={"objects": [unknown]}))
    assert "! as the cluster is now, the upgrade fails: helm: " in plan
    assert "+ create Riddle" in plan
