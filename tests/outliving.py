"""Stories in which data outlives declarations, for any cluster: a simulated one of ours, or a real API server."""

from __future__ import annotations

import base64
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from core.engine.consent import Consent
from core.kube.client.api import Cluster
from core.workloads.pods.rendering import secret_name
from tests.simulator.lab import Lab

Object = dict[str, Any]

DEFINITION: Object = {
    "apiVersion": "apiextensions.k8s.io/v1",
    "kind": "CustomResourceDefinition",
    "metadata": {"name": "boats.example.org"},
    "spec": {
        "group": "example.org",
        "scope": "Namespaced",
        "names": {"plural": "boats", "singular": "boat", "kind": "Boat"},
        "versions": [
            {
                "name": "v1",
                "served": True,
                "storage": True,
                "schema": {
                    "openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True},
                },
            }
        ],
    },
}
STORAGE = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}


def raw(kind: str, name: str, namespace: str = "", version: str = "v1", **fields: Any) -> Object:
    metadata = {"name": name} | ({"namespace": namespace} if namespace else {})
    return {"apiVersion": version, "kind": kind, "metadata": metadata} | fields


def claim(name: str, namespace: str = "") -> Object:
    return raw("PersistentVolumeClaim", name, namespace, spec=STORAGE)


def manifest(name: str, *objects: Object) -> Object:
    return {"kind": "KubernetesManifest", "name": name, "manifests": list(objects)}


def database(name: str, application: str = "server", claim: str = "pages") -> Object:
    server = {
        "name": application,
        "image": "nginx:1.29",
        "env": {"PASSWORD": {"kind": "generated"}},
        "ports": [{"port": 5432}],
        "volumes": {"/data": {"kind": "claim", "claim": claim, "size": "1Gi"}},
    }
    return {"kind": "KubernetesPod", "name": name, "applications": [server]}


@dataclass(frozen=True)
class Stage:
    """An environment, its cluster as others see it, and the document that has some components."""

    lab: Lab
    cluster: Cluster
    document: Callable[..., str]
    name: str

    async def plan(self, *components: Object) -> tuple[list[str], list[str], str]:
        """What a document would delete, the names of its losses, and its advice."""
        await self.lab.backend.documents.apply(self.document(*components), "lab.yaml")
        steps = await self.lab.plan()
        troubles = [step["trouble"] for step in steps if step["trouble"]]
        assert not troubles, troubles
        deleted = [change["subject"] for step in steps for change in step["changes"] if change["action"] == "delete"]
        losses = [loss["name"].removeprefix(f"{self.name}/") for step in steps for loss in step["losses"]]
        advice = "\n".join(text for step in steps for text in step["advice"])
        return [subject for subject in deleted if not subject.startswith("inventory")], losses, advice

    async def deploy(self, *components: Object) -> None:
        assert (await self.lab.deploy_consenting(self.document(*components))).good, self.lab.report.texts
        assert await self.lab.plan() == []

    async def live(self, thing: Object) -> Object:
        return await self.cluster.get(await self.cluster.path_of(thing)) or {}

    async def uids(self, *things: Object) -> list[str | None]:
        return [(await self.live(thing)).get("metadata", {}).get("uid") for thing in things]

    async def password(self, pod: str, application: str = "server") -> str:
        secret = await self.live(raw("Secret", secret_name(pod, application)))
        return base64.b64decode(secret["data"]["PASSWORD"]).decode()


async def renamed_and_moved(stage: Stage) -> None:
    objects = space, ledger, prices = (
        raw("Namespace", "shop"),
        claim("ledger", "shop"),
        raw("ConfigMap", "prices", "shop"),
    )
    await stage.deploy(manifest("shop", *objects))
    before = await stage.uids(*objects)
    for components in (
        [manifest("store", *objects)],
        [manifest("first", ledger), manifest("store", space, prices)],
        [manifest("first", prices), manifest("store", raw("Namespace", "shop", "ignored"), ledger)],
    ):
        assert await stage.plan(*components) == ([], [], "")
        await stage.deploy(*components)
        assert await stage.uids(*objects) == before
    deleted, losses, _ = await stage.plan()
    assert (len(deleted), losses) == (3, ["shop/ledger"])
    await stage.deploy()
    assert await stage.uids(*objects) == [None] * 3


async def between_manifest_and_pod(stage: Stage) -> None:
    service = raw("Service", "db-server", spec={"selector": {"id": "db"}, "ports": [{"port": 5432}]})
    objects = claim("moved"), service
    await stage.deploy(manifest("parts", *objects))
    before = await stage.uids(*objects)
    for component in (database("db", claim="moved"), manifest("again", *objects)):
        deleted, losses, _ = await stage.plan(component)
        assert not losses and not [subject for subject in deleted if "moved" in subject or "Service db-" in subject]
        await stage.deploy(component)
        assert await stage.uids(*objects) == before
    await stage.deploy()
    assert await stage.uids(*objects) == [None, None]


async def password_follows_claim(stage: Stage) -> None:
    await stage.deploy(database("old"))
    password, before = await stage.password("old"), await stage.uids(claim("pages"))
    _, [loss], advice = await stage.plan(database("new", "main", "empty"))
    assert loss.endswith("/pages:unused") and "the data in pages is kept" in advice
    consent = Consent(frozenset({f"{stage.name}/{loss}"}))
    assert (await stage.lab.backend.foreground.deploy(stage.lab.environment, stage.lab.report, consent=consent)).good
    assert await stage.password("new", "main") != password
    await stage.deploy(database("new", "main"))
    assert (await stage.password("new", "main"), await stage.uids(claim("pages"))) == (password, before)


async def namespaces_that_stay(stage: Stage) -> None:
    theirs = [raw("Secret", "token", "one"), claim("theirs", "two"), raw("ServiceAccount", "robot", "three")]
    ours = raw("ConfigMap", "needed", "four")
    spaces = [raw("Namespace", name) for name in ("one", "two", "three", "four")]
    await stage.deploy(manifest("spaces", *spaces), manifest("rest", ours))
    for thing in theirs:
        await stage.cluster.apply(thing)
    before = await stage.uids(*theirs, ours)
    deleted, losses, advice = await stage.plan(manifest("rest", ours))
    assert (deleted, losses) == ([], [])
    assert all(f"{thing['kind']} {thing['metadata']['name']}" in advice for thing in (*theirs, ours))
    await stage.deploy(manifest("rest", ours))
    assert await stage.uids(*theirs, ours) == before


async def namespace_that_goes(stage: Stage) -> None:
    """What controllers have made for our objects does not keep it."""
    labels = {"app": "site"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "site", "image": "nginx:1.29"}]}}
    site = raw(
        "Deployment", "site", "five", "apps/v1", spec={"selector": {"matchLabels": labels}, "template": template}
    )
    service = raw("Service", "site", "five", spec={"selector": labels, "ports": [{"port": 80}]})
    await stage.deploy(manifest("space", raw("Namespace", "five")), manifest("site", site, service) | {"wait": False})
    assert "Namespace five" in (await stage.plan())[0]
    await stage.deploy()
    assert await stage.uids(raw("Namespace", "five")) == [None]


async def objects_that_go_with_their_owner(stage: Stage) -> None:
    """Only those are losses that lose their last owner, and that no controller makes again."""
    leaving, staying = raw("ConfigMap", "leaving"), raw("ConfigMap", "staying")
    await stage.deploy(manifest("owners", leaving, staying))
    first, second = [_reference(await stage.live(owner)) for owner in (leaving, staying)]
    owners = {"attached": [first], "shared": [first, second], "made": [first | {"controller": True}]}
    for name, references in owners.items():
        await stage.cluster.apply(raw("Secret", name) | {"metadata": {"name": name, "ownerReferences": references}})
    assert (await stage.plan(manifest("owners", staying)))[1] == [f"{stage.cluster.namespace}/secret/attached"]
    await stage.deploy()


def _reference(owner: Object) -> Object:
    return {"apiVersion": "v1", "kind": owner["kind"]} | {key: owner["metadata"][key] for key in ("name", "uid")}


STORIES = (
    renamed_and_moved,
    between_manifest_and_pod,
    password_follows_claim,
    namespaces_that_stay,
    namespace_that_goes,
    objects_that_go_with_their_owner,
)
