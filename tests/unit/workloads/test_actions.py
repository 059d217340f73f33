"""Operations on a running pod."""

from __future__ import annotations

import shlex
from typing import Any

import pytest

from core.model.schema.pod import KubernetesPod
from core.support.errors import Refusal, Trouble
from core.workloads.pods import missing_images
from core.workloads.pods.actions import list_command, recreate_pod, restart_containers, stop_command
from tests.unit.workloads.fake_runtime import Runtime
from tests.unit.workloads.world import PODS, World, application, declare, web

NO_IMAGE = {"waiting": {"reason": "ErrImagePull", "message": "nginx:1.29: not found"}}
VARIABLES: dict[str, dict[str, str]] = {"site": {}}


def _pod(**fields: Any) -> KubernetesPod:
    component = declare(web(**fields)).component("web")
    assert isinstance(component, KubernetesPod)
    return component


async def test_recreating_replaces_every_replica(world: World) -> None:
    await world.deploy(declare(web()))
    before = world.uids()
    await recreate_pod(world.cluster, _pod(), VARIABLES, world.report, timeout=20)
    assert len(world.uids()) == 2
    assert not before & world.uids()


async def test_a_bare_pod_can_be_recreated(world: World) -> None:
    await world.deploy(declare(web(replicas=0)))
    before = world.uids()
    await recreate_pod(world.cluster, _pod(replicas=0), VARIABLES, world.report, timeout=20)
    assert len(world.uids()) == 1
    assert not before & world.uids()
    assert await world.plan(declare(web(replicas=0))) == {}


async def test_failed_recreation_reports_the_reasons(world: World) -> None:
    await world.deploy(declare(web()))
    world.healthy = False
    with pytest.raises(Trouble, match="ImagePullBackOff"):
        await recreate_pod(world.cluster, _pod(), VARIABLES, world.report, timeout=0.3)


async def test_recreation_does_not_wait_for_a_missing_image(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(missing_images, "GRACE", 0.05)
    await world.deploy(declare(web()))
    world.healthy, world.waiting = False, NO_IMAGE
    with pytest.raises(Trouble, match=r"image not available\nsite: ErrImagePull: nginx:1.29: not found"):
        await recreate_pod(world.cluster, _pod(), VARIABLES, world.report)


async def test_a_restart_does_not_wait_for_a_missing_image(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(missing_images, "GRACE", 0.05)
    await world.deploy(declare(web()))
    with pytest.raises(Trouble, match=r"image not available\nsite: ErrImagePull: nginx:1.29: not found"):
        await restart_containers(world.cluster, _pod(), VARIABLES, Runtime(world, NO_IMAGE), world.report)


async def test_actions_on_an_undeployed_pod_are_refused(world: World) -> None:
    with pytest.raises(Refusal, match="no replica of web is running"):
        await recreate_pod(world.cluster, _pod(), VARIABLES, world.report)
    with pytest.raises(Refusal, match="no replica of web is running"):
        await restart_containers(world.cluster, _pod(), VARIABLES, Runtime(world), world.report)


async def test_a_restart_replaces_only_the_pods_own_containers(world: World) -> None:
    both = [application(), application("other", ports=[])]
    await world.deploy(declare(web(*both), web(name="web-2")))
    before = world.uids()
    runtime = Runtime(world)
    await restart_containers(world.cluster, _pod(applications=both), VARIABLES, runtime, world.report, timeout=20)
    assert world.uids() == before
    assert len(runtime.stopped) == 4
    for pod_object in runtime._pods():
        restarted = [status["containerID"].endswith("-again") for status in pod_object["status"]["containerStatuses"]]
        assert all(restarted) if pod_object["metadata"]["labels"]["id"] == "web" else not any(restarted)


async def test_a_terminating_replica_is_not_restarted(world: World) -> None:
    """Its containers may end before they can be stopped."""
    await world.deploy(declare(web()))
    runtime = Runtime(world)
    leaving, staying = runtime._pods()
    leaving["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    world.api.put(f"{PODS}/{leaving['metadata']['name']}", leaving)
    await restart_containers(world.cluster, _pod(), VARIABLES, runtime, world.report, timeout=20)
    assert [f"containerd://{container_id}-again" for container_id in runtime.stopped] == [
        status["containerID"] for status in staying["status"]["containerStatuses"]
    ]


def test_command_arguments_are_quoted() -> None:
    assert shlex.split(list_command("a b; rm"))[-1] == "io.kubernetes.pod.uid=a b; rm"
    assert shlex.split(stop_command(["one", "two"])) == ["crictl", "stop", "--timeout", "10", "one", "two"]
