"""What operators bring: admission webhooks, and pods of a custom resource whose budget follows a role.

The tests play the operator's part, and build on each other.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from pathlib import Path

import pytest

from core.agent.volumes.freezing import group_by_ties
from core.cli.environments.plan_lines import plan_lines
from core.environment.backups.contents import choose_contents
from core.environment.backups.volumes.consumers import consumers_of
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.operations.availability import is_serving
from core.kube.rows import PodRow
from core.support.errors import Refusal, Trouble
from tests.releases import Operator, Part, claim, isolate_helm, manifest, needs_helm, release
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, document
from tests.simulator.home import Home
from tests.simulator.volumes.container_shell import observed

pytestmark = pytest.mark.timeout(900)

WEBHOOK = "the admission webhook widgets.example.org (Service default/judge)"
PODS = paths.pods("default")


def declared(version: str, kind: str, name: str, **fields: object) -> Object:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}


def in_cluster(*components: Part) -> str:
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    spec: Part = {"group": "example.org", "scope": "Namespaced", "names": {"kind": "Widget", "plural": "widgets"}}
    spec["versions"] = [{"name": "v1", "served": True, "storage": True, "schema": schema}]
    kinds = manifest(
        "kinds", declared("apiextensions.k8s.io/v1", "CustomResourceDefinition", "widgets.example.org", spec=spec)
    )
    cluster = CLUSTER | {"workers": {"count": 2, "max": 3}, "gateways": {"count": 0}, "addons": {"metrics": False}}
    return document(cluster, *(component | {"cluster": "alpha"} for component in (kinds, *components)))


DOCUMENT = in_cluster()


def widget(name: str = "first", size: int = 1) -> Object:
    return declared("example.org/v1", "Widget", name, spec={"size": size})


def webhook() -> list[Object]:
    rule = {"apiGroups": ["example.org"], "apiVersions": ["v1"], "resources": ["widgets"], "operations": ["*"]}
    hook: Part = {
        "name": "widgets.example.org",
        "rules": [rule],
        "sideEffects": "None",
        "admissionReviewVersions": ["v1"],
    }
    hook["clientConfig"] = {"service": {"name": "judge", "namespace": "default"}}
    return [
        declared("v1", "Service", "judge", spec={"selector": {"app": "judge"}, "ports": [{"port": 9443}]}),
        declared("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", "judge", webhooks=[hook]),
    ]


def judge(image: str = "nginx:1.29", replicas: int = 1) -> Object:
    template = {"metadata": {"labels": {"app": "judge"}}, "spec": {"containers": [{"name": "main", "image": image}]}}
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": "judge"}}, "template": template}
    return declared("apps/v1", "Deployment", "judge", spec=spec | {"strategy": {"type": "Recreate"}})


class User(Operator):
    lab: Applications


@pytest.fixture
def user(lab: Applications, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> User:
    isolate_helm(monkeypatch, tmp_path)
    return User(lab, tmp_path, in_cluster)


@needs_helm
async def test_a_chart_waits_for_its_webhook_or_fails_with_that_cause(user: User) -> None:
    def chart(pods: Object, timeout: int) -> Part:
        return release(values={"objects": [*webhook(), pods, widget()]}, timeout=timeout)

    cause = f"{WEBHOOK} is not ready: no pod runs with the labels app=judge"
    assert cause in await user.failure(chart(judge(replicas=0), 3))

    user.lab.report.texts.clear()
    pods = judge()
    del pods["spec"]["replicas"]
    pods["spec"]["template"]["spec"]["nodeSelector"] = {"judge": "here"}
    deploying = asyncio.create_task(user.deploy(chart(pods, 300)))
    while not (deploying.done() or any(f"waiting for {WEBHOOK}" in text for text in user.lab.report.texts)):
        await asyncio.sleep(0.1)
    async with user.lab.cluster() as api:
        await api.patch(paths.node("kube-2"), {"metadata": {"labels": {"judge": "here"}}})
    await deploying
    assert await user.lab.object("example.org/v1", "widgets", "first")
    await user.deploy()


async def test_a_manifest_names_why_its_webhook_does_not_start(user: User) -> None:
    failure = await user.failure(manifest("raw", *webhook(), widget(), judge("no-such:1")))
    assert f"{WEBHOOK} is not ready: judge-" in failure
    assert "no-such:1: not found" in failure


async def test_a_manifest_mends_the_webhook_that_holds_up_its_earlier_objects(user: User) -> None:
    await user.deploy(manifest("raw", *webhook(), widget(), judge()))
    await user.deploy(manifest("raw", *webhook(), widget(), judge(replicas=0)))
    async with user.lab.cluster() as api:
        while await api.list(PODS, PodRow, labels="app=judge"):
            await asyncio.sleep(0.1)
    mended = manifest("raw", *webhook(), widget(size=2), judge())
    assert f"the difference is unknown while {WEBHOOK} does not answer" in await user.plan(mended)
    await user.deploy(mended)
    assert (await user.lab.object("example.org/v1", "widgets", "first") or {})["spec"] == {"size": 2}


class Database:
    """Has an instance with a claim on each of the `nodes`, and switches its primary as CloudNativePG does."""

    def __init__(self, api: Cluster, nodes: dict[str, str]) -> None:
        self.api, self.nodes, self.primary, self.fewest = api, nodes, "db-1", len(nodes)

    async def ready(self) -> set[str]:
        return {pod.metadata.name for pod in await self.api.list(PODS, PodRow, labels="role") if is_serving(pod)}

    async def run(self) -> None:
        while True:
            # The API server is rebooted, too.
            with suppress(Trouble):
                await self._reconcile()
            await asyncio.sleep(1)

    async def _reconcile(self) -> None:
        self.fewest = min(self.fewest, len(ready := await self.ready()))
        node = await self.api.get(paths.node(self.nodes[self.primary])) or {}
        if node["spec"].get("unschedulable") and ready == self.nodes.keys():
            self.primary = next(name for name in self.nodes if name != self.primary)
        for name in self.nodes:
            role = "primary" if name == self.primary else "replica"
            if await self.api.get(f"{PODS}/{name}"):
                await self.api.patch(f"{PODS}/{name}", {"metadata": {"labels": {"role": role}}})
            else:
                await self._create(name, role)

    async def _create(self, name: str, role: str) -> None:
        uid = (await self.api.get(paths.item("example.org/v1", "widgets", "default", "db")) or {})["metadata"]["uid"]
        owner = {"apiVersion": "example.org/v1", "kind": "Widget", "name": "db", "uid": uid, "controller": True}
        container = {"name": "main", "image": "nginx:1.29", "volumeMounts": [{"name": "data", "mountPath": "/data"}]}
        volume = {"name": "data", "persistentVolumeClaim": {"claimName": name}}
        spec = {"containers": [container], "volumes": [volume]}
        spec |= {"nodeSelector": {"kubernetes.io/hostname": self.nodes[name]}}
        metadata = {"name": name, "labels": {"role": role}, "ownerReferences": [owner]}
        await self.api.create(PODS, {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})


@asynccontextmanager
async def running(user: User, nodes: dict[str, str]) -> AsyncIterator[Database]:
    spec = {"minAvailable": 1, "selector": {"matchLabels": {"role": "primary"}}}
    budget = declared("policy/v1", "PodDisruptionBudget", "db-primary", spec=spec)
    await user.deploy(manifest("raw", widget("db"), budget, *map(claim, ("db-1", "db-2", "db-3"))))
    async with user.lab.cluster() as api:
        task = asyncio.create_task((database := Database(api, nodes)).run())
        path = paths.item("policy/v1", "poddisruptionbudgets", "default", "db-primary")
        try:
            while await database.ready() != nodes.keys() or not (await api.get(path) or {})["status"]["currentHealthy"]:
                await asyncio.sleep(0.1)
            database.fewest = len(nodes)
            yield database
        finally:
            task.cancel()
            await asyncio.wait([task])


async def plan_of(lab: Applications, node: str, action: str) -> str:
    """What `--plan` prints; that of a reboot is refused as a whole."""
    try:
        return "\n".join(plan_lines(await lab.backend.plans.action("lab", f"alpha/{node}", action)))
    except Refusal as refusal:
        return str(refusal)


async def test_the_plan_names_the_budget_of_a_lone_instance(user: User) -> None:
    async with running(user, {"db-1": "kube-2"}):
        for action in ("replace-node", "reboot"):
            assert "keep these on node kube-2: default/db-1 (budget db-primary)" in await plan_of(
                user.lab, "kube-2", action
            )
            with pytest.raises(Refusal, match="budget db-primary"):
                await user.lab.act("alpha/kube-2", action)


async def test_a_replica_on_the_same_node_takes_over_only_if_its_volume_moves(user: User) -> None:
    async with running(user, {"db-1": "kube-2", "db-3": "kube-2"}):
        assert "keep these on node kube-2" in await plan_of(user.lab, "kube-2", "reboot")
        assert "until its operator has switched" in await plan_of(user.lab, "kube-2", "replace-node")


async def test_instances_that_cannot_all_wait_for_their_node_are_named(lab: Applications) -> None:
    path = paths.item("policy/v1", "poddisruptionbudgets", "default", "db-primary")
    async with lab.cluster() as api:
        budget = await api.get(path) or {}
        await api.patch(path, {"spec": {"selector": {"matchLabels": {"role": None}}}})
        while (await api.get(path) or {})["status"]["currentHealthy"] != 2:
            await asyncio.sleep(0.1)
        assert "do not let them all stop: default/db-1 (budget" in await plan_of(lab, "kube-2", "reboot")
        assert "do not let them all stop" not in await plan_of(lab, "kube-2", "replace-node")
        await api.delete(f"{PODS}/db-3", grace=0)
        await api.patch(path, {"spec": budget["spec"]})


async def test_a_reboot_waits_for_the_switch_and_for_each_instance(user: User) -> None:
    async with running(user, {"db-1": "kube-2", "db-2": "kube-3"}) as database:
        assert "default/db-1 (budget db-primary), until its operator" in await plan_of(user.lab, "kube-2", "reboot")
        assert (await user.lab.act("alpha", "reboot")).good, user.lab.report.texts
        assert (await database.ready(), database.fewest) == ({"db-1", "db-2"}, 1)


async def test_the_volumes_of_the_instances_are_read_at_one_moment(lab: Applications, tmp_path: Path) -> None:
    async with observed(lab) as context:
        chosen = await choose_contents(context, "", lambda text, level="info": None, with_volumes=True)
        volumes = [data.volume for data in chosen.saved]
        groups = group_by_ties(await consumers_of(context, volumes, with_sets=True))
    assert {"default/db-1", "default/db-2"} in [{volume.name for volume in group} for group in groups]
    home = Home(lab.home)
    home.environ["GONDOLIER_PASSPHRASE"] = "a long passphrase"
    report = await asyncio.to_thread(home.run, "backup", "lab", str(tmp_path / "lab.backup"), "--volumes")
    assert "reading claim alpha/default/db-2 on kube-3" in report
