"""An environment on a cluster that exists: here one that belongs to another environment, in the same namespace."""

from __future__ import annotations

import json
from collections.abc import AsyncIterator
from contextlib import aclosing
from pathlib import Path

import pytest
import yaml

from core.api.home.prompts import known_passphrase
from core.api.logs import LogQuery
from core.api.objects import ClusterRef, Target
from core.catalogue import entries
from core.environment.access.existing_cluster import AnotherCluster
from core.kube.client.cluster_identity import ClusterIdentity
from core.kube.tables.kinds import DEPLOYMENT
from core.model.catalogue.composition import AdditionRequest
from core.store.store import Store
from core.support.errors import Refusal, Trouble
from tests.simulator.lab import Lab, is_ready
from tests.simulator.live.targeting import guarding
from tests.unit.workloads.catalogue_choices import CHOSEN

CLUSTER = """
  - {kind: KubernetesCluster, name: alpha, version: "1.36", workers: {count: 1, max: 2}, gateways: {count: 1, max: 1}}
"""
POD = """
  - kind: KubernetesPod
    name: %s
    replicas: 1
    applications: [{name: site, image: "nginx:1.29", ports: [{port: 80}]}]
"""
DOCUMENT = f"environment: lab\nprovider: {{kind: simulated}}\ncomponents:{CLUSTER}{POD % 'web'}    cluster: alpha\n"
GUEST = f"environment: shop\nprovider: {{kind: kubeconfig, context: prod}}\ncomponents:{POD % 'store'}"


@pytest.fixture
async def owner(home: Path, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Lab]:
    """The environment that the cluster belongs to, with its kubeconfig as the user's."""
    with Store(home) as store:
        lab = Lab(home, store)
        kubeconfig = yaml.safe_load(await lab.backend.kubeconfigs.text("lab", "alpha"))
        kubeconfig["contexts"][0]["name"] = "prod"
        (home / "kubeconfig").write_text(yaml.safe_dump(kubeconfig))
        monkeypatch.setenv("KUBECONFIG", str(home / "kubeconfig"))
        yield lab
        await lab.backend.live.close()


@pytest.fixture
async def shop(owner: Lab) -> AsyncIterator[Lab]:
    """The environment that uses the cluster, too."""
    shop = Lab(owner.home, owner.backend.store, "shop")
    shop.backend = owner.backend
    assert (await shop.deploy(GUEST)).good, shop.report.texts
    yield shop
    assert (await shop.backend.foreground.destroy("shop", shop.report)).good


async def test_two_environments_leave_each_other_alone(owner: Lab, shop: Lab) -> None:
    assert await shop.plan() == await owner.plan() == []
    assert (await shop.act("store", "scale-pod-up")).good
    assert (await shop.component("store")).ready_replicas == 2
    assert (await shop.act("store", "recreate-pod")).good
    assert is_ready(await owner.component("web"))
    assert (await owner.deploy()).good
    assert is_ready(await shop.component("store"))
    await shop.backend.documents.apply(GUEST.replace("store", "web"), "shop.yaml")
    troubles = " ".join(step["trouble"] for step in await shop.plan())
    assert "not created by Gondolier: Deployment web in namespace default" in troubles
    await shop.backend.documents.discard("shop")


async def test_a_guardrail_against_destroy_holds_for_a_document_that_was_cut_off(
    shop: Lab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "config.toml").write_text('[[guardrails]]\nactions = ["destroy"]\ndeny = true\n')
    with monkeypatch.context() as guarded:
        guarded.setenv("GONDOLIER_CONFIG", str(tmp_path / "config.toml"))
        with pytest.raises(Refusal, match=r"this would remove all of its components, and guardrails\[1\]"):
            await shop.deploy(GUEST.partition("components:")[0])
    assert is_ready(await shop.component("store"))


async def test_its_objects_are_live_but_there_are_no_machines(shop: Lab) -> None:
    ref = ClusterRef("shop", "")
    logs = shop.backend.live.logs(LogQuery(clusters=(ref,), namespaces=("default",), labels="id=store", tail=1))
    async with aclosing(logs) as batches:
        assert (await anext(batches))[0].source.pod.startswith("store-")
    with pytest.raises(Refusal, match="cannot log in to its machines"):
        await shop.backend._access.machine(ref, "kube-1")
    with pytest.raises(Refusal, match="recreate the replicas"):
        await shop.act("store", "restart-containers")


async def test_its_claims_are_in_no_backup_but_its_backup_restores(shop: Lab, tmp_path: Path) -> None:
    claim = "volumes: {/data: {kind: claim, claim: stock, size: 1Gi}}, ports:"
    assert (await shop.deploy(GUEST.replace("ports:", claim))).good, shop.report.texts
    assert [(data.name, data.saved) for data in (await shop.component("store")).data] == [("stock", None)]
    file, passphrase = tmp_path / "shop.backup", known_passphrase("open sesame")
    with pytest.raises(Trouble, match=r'`backup_exemptions: \["store/stock"\]`'):
        await shop.backend.transfer.backup("shop", tmp_path / "lacking", passphrase, lambda text, level="info": None)
    assert (await shop.deploy(f"{GUEST.replace('ports:', claim)}backup_exemptions: [store]\n")).good
    await shop.backend.transfer.backup("shop", file, passphrase, lambda text, level="info": None)
    await shop.backend.runs.abandon("shop")
    point = await shop.backend.restores.restore_point(file, passphrase)
    assert "is not in this home" in (await shop.backend.restores.describe_restore(point))[0]
    assert (await shop.backend.restores.restore(point, shop.report)).good, shop.report.texts
    assert await shop.plan() == []


async def test_the_guardrails_of_its_context_hold_for_its_live_objects(
    shop: Lab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    store = Target(ClusterRef("shop", ""), DEPLOYMENT, "store", "default")
    guarding(tmp_path, monkeypatch)('clusters = ["prod"]; actions = ["delete"]; deny = true')
    with pytest.raises(Refusal, match=r"guardrails\[1\] of the settings refuses this"):
        await shop.backend.live.check_allowed("delete", [store])
    await shop.backend.live.check_allowed("restart", [store])


async def test_a_context_that_points_to_another_cluster_needs_a_takeover(shop: Lab) -> None:
    another = {"server": "https://192.0.2.1:6443", "system": "another"}
    shop.backend.store.values.set("shop", "", "cluster", another)
    with pytest.raises(AnotherCluster, match="--take-over prod") as refused:
        await shop.deploy()
    assert (await shop.backend.foreground.deploy("shop", shop.report, refused.value.owners)).good
    assert await shop.plan() == []


async def test_an_unreachable_server_and_an_unknown_context_are_reported(owner: Lab) -> None:
    kubeconfig = yaml.safe_load((owner.home / "kubeconfig").read_text())
    kubeconfig["clusters"][0]["cluster"]["server"] = "https://127.0.0.1:9"
    (owner.home / "kubeconfig").write_text(yaml.safe_dump(kubeconfig))
    guest = Lab(owner.home, owner.backend.store, "away")
    await owner.backend.documents.apply(GUEST.replace("shop", "away"), "away.yaml")
    with pytest.raises(Trouble, match="prod: the API server does not answer"):
        await guest.plan()
    await owner.backend.documents.apply(GUEST.replace("shop", "away").replace("prod", "prd"), "away.yaml")
    with pytest.raises(Trouble, match=r"no context prd – name one of its contexts: prod – did you mean `prod`\?"):
        await guest.plan()


async def test_every_entry_of_the_catalogue_can_be_planned(shop: Lab) -> None:
    for entry in entries():
        await shop.backend.catalogue.add("shop", AdditionRequest(entry, entry.id, parameters=CHOSEN.get(entry.id, {})))
    planned = await shop.plan()
    assert [step["trouble"] for step in planned if step["trouble"]] == []
    assert {entry.id for entry in entries() if not entry.pods} <= {step["component"] for step in planned}
    await shop.backend.documents.discard("shop")


@pytest.mark.parametrize(
    ("now", "same"),
    [
        (ClusterIdentity("https://b", "y", "1"), True),
        (ClusterIdentity("https://a", "x", "2"), False),
        (ClusterIdentity("https://b", "y", "", "7"), True),
        (ClusterIdentity("https://a", "x"), True),
        (ClusterIdentity("https://a", "y"), False),
    ],
)
def test_a_cluster_is_recognised_by_the_best_evidence(now: ClusterIdentity, same: bool) -> None:
    assert ClusterIdentity("https://a", "x", "1", "7").is_same(now) is same


async def test_logins_are_a_pull_secret_until_they_go(shop: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    login = "{server: docker.io, username: me, password: {env: WORD}}"
    await shop.backend.documents.apply(GUEST.replace("prod}", f"prod, registry_logins: [{login}]}}"), "shop.yaml")
    for password, expected in (("hunter2", "pulls with gondolier-registry-shop"), ("hunter3", "Secret gondolier-")):
        monkeypatch.setenv("WORD", password)
        assert expected in (plan := json.dumps(await shop.plan()))
        assert (await shop.deploy()).good, shop.report.texts
        assert password not in plan + str(shop.report.texts)
        assert await shop.plan() == []
    assert (await shop.deploy(GUEST)).good
    assert "Secret gondolier-registry-shop removed" in str(shop.report.texts)


async def test_the_plan_says_once_that_the_scope_cloud_is_not_enforced(shop: Lab) -> None:
    await shop.backend.documents.apply(GUEST.replace("port: 80", "port: 80, scope: cloud"), "shop.yaml")
    assert json.dumps(await shop.plan()).count("store/site: the provider kubeconfig cannot enforce the scope") == 1


async def test_without_the_nodes_an_images_volumes_are_still_covered(shop: Lab) -> None:
    def with_database(volumes: str) -> str:
        application = f"{{name: main, image: 'postgres:17', volumes: {{{volumes}}}}}"
        return f"{GUEST}  - {{kind: KubernetesPod, name: db, applications: [{application}]}}\n"

    assert not (await shop.deploy(with_database(""))).good
    assert any("/var/lib/postgresql/data: {kind: claim" in text for text in shop.report.texts)
    assert (await shop.deploy(with_database("/var/lib/postgresql: {kind: claim, claim: db, size: 1Gi}"))).good
    assert is_ready(await shop.component("db")) and await shop.plan() == []
