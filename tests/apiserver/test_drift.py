"""What kubectl changes in a declared object is drift, and what a controller changes is not."""

from __future__ import annotations

import asyncio
import shlex

import pytest

from tests.apiserver.staging import SPACE
from tests.kubernetes.lab import current_kubectl
from tests.outliving import Stage, manifest, raw
from tests.simulator.applications.undeclared import deployment, service

pytestmark = pytest.mark.long

LIMITED = {"limits": {"cpu": "0.5", "memory": "1024Mi"}}
SHOP = deployment("shop", env=[{"name": "MODE", "value": "a"}, {"name": "EMPTY", "value": ""}], resources=LIMITED)
SHOP["spec"]["replicas"] = 1
COMPONENTS = (
    manifest("shop", SHOP, service("shop", "shop"), raw("ConfigMap", "settings", data={"MODE": "a"})),
    manifest("token", raw("Secret", "token", stringData={"key": "text"})),
    {
        "kind": "KubernetesPod",
        "name": "web",
        "applications": [{"name": "site", "image": "a:1", "ports": [{"port": 80, "scope": "cloud"}]}],
    },
)
EDITS = (
    "set image deployment/shop shop=nginx:1.30",
    "set env deployment/shop MODE-",
    "scale deployment/shop --replicas 2",
    """patch service shop -p '{"spec": {"type": "LoadBalancer"}}'""",
    """patch configmap settings -p '{"data": {"MODE": "b"}}'""",
    """patch secret token -p '{"stringData": {"key": "other"}}'""",
    "set image deployment/web site=a:2",
    """patch service web-site-cloud -p '{"spec": {"selector": {"id": "other"}}}'""",
    """patch service web-site -p '{"spec": {"type": "NodePort"}}'""",
)
HARMLESS = (
    "rollout restart deployment/shop deployment/web",
    "annotate deployment/shop note=mine",
    """patch configmap settings -p '{"data": {"OTHER": "b"}}'""",
    """patch deployment shop --field-manager autoscaler -p '{"spec": {"replicas": 3}}'""",
)


async def kubectl(line: str) -> None:
    process = await asyncio.create_subprocess_exec(current_kubectl(), "--context=prod", "-n", SPACE, *shlex.split(line))
    assert await process.wait() == 0, line


async def changes(stage: Stage) -> list[str]:
    planned = (change for step in await stage.lab.plan() for change in step["changes"])
    return [change["subject"] for change in planned if change["action"] == "update"]


async def test_an_edit_is_planned_and_undone(stage: Stage) -> None:
    await stage.deploy(*COMPONENTS)
    for line in EDITS:
        await kubectl(line)
        assert await changes(stage), line
        if "shop" in line:
            assert (await stage.lab.backend.environments.status("kept")).health != "well", line
        await stage.deploy(*COMPONENTS)
    (container,) = (await stage.live(SHOP))["spec"]["template"]["spec"]["containers"]
    assert (container["image"], {each["name"] for each in container["env"]}) == ("nginx:1.29", {"MODE", "EMPTY"})
    assert (await stage.live(service("shop", "shop")))["spec"]["type"] == "ClusterIP"


async def test_other_fields_and_controllers_are_left_alone(stage: Stage) -> None:
    await stage.deploy(*COMPONENTS)
    for line in HARMLESS:
        await kubectl(line)
        assert await changes(stage) == [], line
