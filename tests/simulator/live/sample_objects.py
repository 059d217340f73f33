"""An object for every guarded action of the registry, and how to ask for it; for simulated and real API servers."""

from __future__ import annotations

import asyncio
import base64
import gzip
import json
from collections.abc import Mapping
from contextlib import aclosing
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from core.actions import LIVE_ACTIONS, Action, subjects_of
from core.actions.guardrails import is_guarded
from core.actions.live import user_command
from core.api.live.clusters import Arguments
from core.api.live.releases import RELEASE
from core.api.objects import Kind, Target
from core.api.operations import EditConflict, Finished
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.objects.discovery import serves
from core.kube.tables.kinds import APPLICATION, APPLICATION_SET, CRON_JOB, DEPLOYMENT, FLUX_KINDS, NODE, POD, SECRET
from core.operations.debugging.containers import Debugging
from core.operations.debugging.debug_pods import DebugPods
from core.operations.performing.handlers import HANDLERS
from core.operations.service import Live
from core.support.errors import Trouble
from tests.simulator.live.world import ALPHA

GUARDED = [*filter(is_guarded, LIVE_ACTIONS), user_command(dangerous=True)]
KUSTOMIZATION = FLUX_KINDS[0]
DEFINITION = Kind("CustomResourceDefinition", "customresourcedefinitions", "apiextensions.k8s.io/v1", False)
POD_SPEC = {"containers": [{"name": "main", "image": "nginx:1.29"}]}
ARGUMENTS: Arguments = {
    "replicas": 3,
    "container": "main",
    "image": "other",
    "local": __file__,
    "remote": "/tmp/a",
    "labels": "tier=web",
}


def deployment(name: str, replicas: int = 1) -> Object:
    """The specification of a Deployment."""
    template = {"metadata": {"labels": {"app": name}}, "spec": POD_SPEC}
    return {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": template}


async def create(cluster: Cluster, kind: Kind, name: str, namespace: str = "default", **fields: Any) -> Target:
    """Create an object, and return it as a row of a table would."""
    namespace = namespace if kind.namespaced else ""
    metadata = {"name": name, **fields.pop("metadata", {})}
    manifest = {"apiVersion": kind.version, "kind": kind.kind, "metadata": metadata, **fields}
    created = await cluster.create(paths.collection(kind.version, kind.resource, namespace or None), manifest)
    return Target(ALPHA, kind, name, namespace, created["metadata"]["uid"])


async def define(cluster: Cluster, kind: Kind) -> None:
    """Have a custom kind served that takes any fields."""
    if await serves(cluster, kind.resource, kind.version):
        return
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    version = {"name": kind.version.rpartition("/")[2], "served": True, "storage": True, "schema": schema}
    names = {"plural": kind.resource, "kind": kind.kind}
    spec = {"group": kind.group, "scope": "Namespaced", "names": names, "versions": [version]}
    await create(cluster, DEFINITION, kind.id, spec=spec)
    while not await serves(cluster, kind.resource, kind.version):
        await asyncio.sleep(0.05)


async def store_release(cluster: Cluster, name: str, revision: int, *manifests: Object) -> Target:
    """Keep a revision as Helm does."""
    text = "\n---\n".join(map(json.dumps, manifests))
    release = json.dumps({"name": name, "namespace": "default", "version": revision, "manifest": text})
    data = {"release": base64.b64encode(base64.b64encode(gzip.compress(release.encode()))).decode()}
    labels = {"owner": "helm", "name": name, "version": str(revision), "status": "deployed"}
    secret = await create(
        cluster, SECRET, f"sh.helm.release.v1.{name}.v{revision}", metadata={"labels": labels}, data=data
    )
    return replace(secret, kind=RELEASE, name=name)


async def show_all(cluster: Cluster, name: str) -> list[Target]:
    """An object of each kind that has actions of its own."""
    for kind in (APPLICATION, APPLICATION_SET, KUSTOMIZATION):
        await define(cluster, kind)
    job = {"spec": {"template": {"spec": POD_SPEC | {"restartPolicy": "Never"}}}}
    specs: Mapping[Kind, Object] = {
        DEPLOYMENT: deployment(name),
        POD: POD_SPEC,
        NODE: {},
        CRON_JOB: {"schedule": "0 3 1 1 *", "jobTemplate": job},
        APPLICATION: {"syncPolicy": {"automated": {}}},
        APPLICATION_SET: {},
        KUSTOMIZATION: {},
    }
    objects = [await create(cluster, kind, name, spec=spec) for kind, spec in specs.items()]
    return [*objects, await create(cluster, SECRET, name), await store_release(cluster, name, 2)]


def offering(action: Action, targets: list[Target]) -> list[Target]:
    """The targets that offer an action; a new action on a new kind needs an object in `show_all`."""
    offered = [target for target in targets if action.subjects & set(subjects_of(target.kind))]
    assert offered, f"no object offers {action.id}"
    return offered


async def attempt(live: Live, action: Action, target: Target, arguments: Arguments = ARGUMENTS) -> str:
    """Ask for an action as a front end does; returns why it failed, "" if it did not."""
    try:
        if action.id not in HANDLERS:
            await _open(live, action, target)
            return ""
        *_, finished = [update async for update in live.perform(action.id, [target], arguments)]
    except Trouble as trouble:
        return str(trouble)
    assert isinstance(finished, Finished)
    return finished.text if finished.failed else ""


async def _open(live: Live, action: Action, target: Target) -> None:
    match action.id:
        case "shell" | "attach":
            async with (live.shell if action.id == "shell" else live.attach)(target):
                pass
        case "command":
            async with live.program(target, "true", dangerous=action.danger != "none"):
                pass
        case "forward":
            await live.forward(target, 80)
        case "reveal":
            await live.secret(target)
        case "edit":
            base = await live.yaml(replace(target, uid="", origin=""))
            answer = await live.replace(target, base, base.replace("\nmetadata:\n", "\nmetadata:\n  generateName: a\n"))
            assert not isinstance(answer, EditConflict)
        case "debug" | "debug-node":
            with TemporaryDirectory() as home:
                debugging = Debugging(live._connections, live._journal, DebugPods(Path(home)), live.check_allowed)
                async with aclosing(debugging.start(target)) as steps:
                    await anext(steps)
        case _:
            raise AssertionError(f"this test does not know how to ask for {action.id}")


WITH_VARIABLES: dict[str, Any] = {
    "name": "main",
    "image": "nginx:1.29",
    "resources": {"requests": {"cpu": "300m"}, "limits": {"memory": "65Mi"}},
    "envFrom": [
        {"configMapRef": {"name": "settings"}},
        {"secretRef": {"name": "keys"}, "prefix": "DB_"},
        {"secretRef": {"name": "absent", "optional": True}},
    ],
    "env": [
        {"name": "MODE", "value": "own"},
        {"name": "URL", "value": "db://$(DB_PW)@$(HOST)/$(LATER)/$$(HOST)"},
        {"name": "LATER", "valueFrom": {"fieldRef": {"fieldPath": "metadata.labels['a.example/tier']"}}},
        {"name": "POD", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}},
        {"name": "MILLIS", "valueFrom": {"resourceFieldRef": {"resource": "requests.cpu", "divisor": "1m"}}},
        {"name": "GIBS", "valueFrom": {"resourceFieldRef": {"resource": "limits.memory", "divisor": "1Gi"}}},
        {"name": "CORES", "valueFrom": {"resourceFieldRef": {"resource": "limits.cpu"}}},
        {"name": "LOST", "valueFrom": {"configMapKeyRef": {"name": "settings", "key": "nope"}}},
        {"name": "SPARE", "valueFrom": {"configMapKeyRef": {"name": "settings", "key": "nope", "optional": True}}},
    ],
}
"""A container with every source of variables."""
