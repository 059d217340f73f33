"""Debug containers in a simulated cluster: added, attached to, ended, and debug pods that never stay on a node."""

from __future__ import annotations

import asyncio
import json
from pathlib import Path

import pytest

from core.api.live.debugging import DebugSession, NoShell
from core.api.objects import Target
from core.api.operations import Progress
from core.backend.journal import Journal
from core.kube.streams.debugging import LABELS
from core.kube.tables.kinds import NODE
from core.operations.debugging.containers import Debugging
from core.operations.debugging.debug_pods import DebugPods
from core.simulator.kubernetes.kubelet.hooks import KubeletHooks
from core.support.errors import Refusal, Trouble
from tests.simulator.live.world import World

DISTROLESS = "gcr.io/distroless/static:nonroot"


@pytest.fixture
def debugging(alpha: World, tmp_path: Path) -> Debugging:
    """Debug containers with the simulated kubelets' own shells."""
    hooks = KubeletHooks(alpha.running.fleet)
    alpha.served.kubelets.execute = hooks.execute
    alpha.served.kubelets.attach = hooks.attach
    live = alpha.live
    return Debugging(live._connections, Journal(alpha.store), DebugPods(tmp_path / "home"), live.check_allowed)


async def started(debugging: Debugging, target: Target, **options: str) -> tuple[list[str], DebugSession]:
    messages: list[str] = []
    async with asyncio.timeout(20):
        async for step in debugging.start(target, **options):
            if isinstance(step, Progress):
                messages.append(step.text)
            else:
                return messages, step
    raise AssertionError("there is no session")


async def test_an_image_without_a_shell_gets_a_debug_container(alpha: World, debugging: Debugging) -> None:
    await alpha.deploy(replicas=1, image=DISTROLESS)
    (pod,) = await alpha.pods()
    with pytest.raises(NoShell, match="the image of this container has no shell"):
        async with asyncio.timeout(10), alpha.live.shell(pod) as terminal:
            _ = [piece async for piece in terminal.output()]
    _, session = await started(debugging, pod)
    name = session.target.container
    assert session.replaceable
    assert await alpha.live.containers(pod) == ["main", name]
    (added,) = alpha.get("pods", pod.name)["spec"]["ephemeralContainers"]
    assert (added["image"], added["targetContainerName"]) == ("busybox:1.37", "main")
    async with asyncio.timeout(10), alpha.live.attach(session.target) as terminal:
        await terminal.write(b"hostname\rexit\r")
        output = b"".join([piece async for piece in terminal.output()])
        assert pod.name.encode() in output
    assert name in await debugging.end(session)
    await alpha.running.until("pods", lambda pods: "terminated" in str(pods[0]["status"]["ephemeralContainerStatuses"]))
    assert await alpha.ready(1), "the pod itself goes on"
    _, second = await started(debugging, pod)
    assert [container["name"] for container in alpha.get("pods", pod.name)["spec"]["ephemeralContainers"]] == [
        name,
        second.target.container,
    ]


async def test_a_debug_container_that_cannot_start_says_why(alpha: World, debugging: Debugging) -> None:
    await alpha.deploy(replicas=1)
    (pod,) = await alpha.pods()
    with pytest.raises(Trouble, match=r"cannot start: ImagePullBackOff: .*no-such: not found – use another image"):
        await started(debugging, pod, image="no-such")


async def test_a_debug_pod_on_a_node_is_removed_at_the_end(alpha: World, debugging: Debugging, tmp_path: Path) -> None:
    node = alpha.target(NODE, "kube-2")
    _, session = await started(debugging, node, profile="sysadmin")
    debug_pod = alpha.get("pods", session.target.name)
    assert (debug_pod["spec"]["nodeName"], debug_pod["spec"]["hostPID"]) == ("kube-2", True)
    assert debug_pod["spec"]["activeDeadlineSeconds"] > 0
    assert DebugPods(tmp_path / "home").left() == [], "its process still runs"
    assert "was removed" in await debugging.end(session)
    await alpha.running.until("pods", lambda pods: not pods)
    assert not list((tmp_path / "home" / "debug-pods").iterdir())
    with pytest.raises(Trouble, match="cannot start"):
        await started(debugging, node, image="no-such")
    await alpha.running.until("pods", lambda pods: not pods)


async def test_a_debug_pod_of_a_killed_console_is_removed_at_the_next_start(
    alpha: World, debugging: Debugging, tmp_path: Path
) -> None:
    _, session = await started(debugging, alpha.target(NODE, "kube-2"))
    (file,) = (tmp_path / "home" / "debug-pods").iterdir()
    record = json.loads(file.read_text())
    record["process"]["started"] -= 1000
    file.write_text(json.dumps(record))
    debugging.begin_cleaning()
    await alpha.running.until("pods", lambda pods: not pods)
    assert session.target.name not in str(alpha.running.objects.list("pods", "default"))


async def test_only_debug_pods_are_removed(alpha: World, debugging: Debugging) -> None:
    await alpha.deploy(replicas=1)
    (pod,) = await alpha.pods()
    assert LABELS.items() - alpha.get("pods", pod.name)["metadata"]["labels"].items()
    await debugging.end(DebugSession(pod, node="kube-2"))
    assert await alpha.ready(1)


async def test_a_read_only_environment_gets_no_debug_container(alpha: World, debugging: Debugging) -> None:
    await alpha.deploy(replicas=1)
    await alpha.backend.guards.set_read_only("lab", True)
    with pytest.raises(Refusal, match="read-only"):
        await started(debugging, (await alpha.pods())[0])
