"""Operations on live objects of a simulated cluster: results, refusals and journal entries."""

from __future__ import annotations

import asyncio
from contextlib import aclosing
from dataclasses import replace
from pathlib import Path

import pytest

from core.actions import LIVE_ACTIONS
from core.api.objects import ClusterRef, Target
from core.api.operations import JournalQuery
from core.kube.tables.kinds import CRON_JOB, DEPLOYMENT, NODE, POD, SECRET
from core.operations.commands import COMMANDS
from core.operations.performing.handlers import HANDLERS
from core.support.errors import Refusal
from core.workloads.pods import missing_images
from tests.simulator.kubernetes.builders import template
from tests.simulator.live.world import ALPHA, World, metadata


def test_every_performed_action_has_a_handler_and_a_command() -> None:
    performed = {action.id for action in LIVE_ACTIONS if not action.shows}
    assert performed == set(HANDLERS)
    assert performed <= set(COMMANDS)


async def test_scaling_up_down_and_to_a_number(alpha: World) -> None:
    web = await alpha.deploy(replicas=1)
    assert (await alpha.perform("scale-up", web))[1].text == "Deployment default/web: 1 → 2 replicas"
    await alpha.perform("scale", web, replicas="3")
    assert alpha.get("deployments.apps", "web")["spec"]["replicas"] == 3
    await alpha.perform("scale", web, replicas=0)
    messages, finished = await alpha.perform("scale-down", web)
    assert finished.failed == 1
    assert "already has 0 replicas" in messages[0]


async def test_an_invalid_number_is_refused(alpha: World) -> None:
    web = await alpha.deploy(replicas=1)
    messages, finished = await alpha.perform("scale", web, replicas="many")
    assert (finished.done, finished.failed) == (0, 1)
    assert "replicas must be a whole number, found 'many'" in messages[0]


async def test_a_restart_replaces_all_pods(alpha: World) -> None:
    web = await alpha.deploy(replicas=2)
    before = {pod.uid for pod in await alpha.pods()}
    await alpha.perform("restart", web)
    async with asyncio.timeout(10):
        while before & {pod["metadata"]["uid"] for pod in await alpha.ready(2)}:
            await asyncio.sleep(0.01)


async def test_an_image_is_set_and_rolled_back(alpha: World) -> None:
    web = await alpha.deploy(replicas=1)
    _, finished = await alpha.perform("set-image", web, container="main", image="nginx:1.30")
    assert finished.text == "Deployment default/web: main nginx:1.29 → nginx:1.30"
    await alpha.running.until(
        "replicasets.apps",
        lambda sets: len(sets) == 2 and all("annotations" in replica_set["metadata"] for replica_set in sets),
    )
    lines = await alpha.live.rollout(web)
    assert [line for line in lines if line.startswith("revision")] == [
        "revision 2: nginx:1.30",
        "revision 1: nginx:1.29",
    ]
    _, finished = await alpha.perform("undo", web)
    assert finished.text == "Deployment default/web is rolled back to revision 1 (nginx:1.29)"
    spec = alpha.get("deployments.apps", "web")["spec"]["template"]
    assert spec["spec"]["containers"][0]["image"] == "nginx:1.29"
    assert "pod-template-hash" not in spec["metadata"]["labels"]
    messages, finished = await alpha.perform("undo", web, revision=9)
    assert "has no revision 9" in messages[0]


async def test_an_unknown_container_is_refused(alpha: World) -> None:
    web = await alpha.deploy(replicas=1)
    messages, _ = await alpha.perform("set-image", web, container="side", image="x")
    assert "has no container side; it has main" in messages[0]


async def test_a_rollout_is_paused_and_resumed(alpha: World) -> None:
    web = await alpha.deploy(replicas=1)
    assert (await alpha.perform("hold", web))[1].text == "the rollout of Deployment default/web is paused"
    assert alpha.get("deployments.apps", "web")["spec"]["paused"] is True
    assert (await alpha.perform("hold", web))[1].text == "the rollout of Deployment default/web is resumed"


async def test_recreating_a_pod_waits_for_its_replacement(alpha: World) -> None:
    await alpha.deploy(replicas=2)
    old = (await alpha.pods())[0]
    messages, finished = await alpha.perform("recreate", old)
    assert messages[0] == f"pod {old.name} deleted"
    assert "has 2 ready" in finished.text
    assert old.uid not in {pod.uid for pod in await alpha.pods()}


async def test_recreating_a_pod_fails_if_its_image_does_not_exist(
    alpha: World, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(missing_images, "GRACE", 0.2)
    web = await alpha.deploy(replicas=1)
    await alpha.perform("set-image", web, container="main", image="example.org/no-such-image:1")
    await alpha.running.until("pods", lambda pods: len(pods) == 2)
    images = {pod: alpha.get("pods", pod.name)["spec"]["containers"][0]["image"] for pod in await alpha.pods()}
    broken = next(pod for pod, image in images.items() if image != "nginx:1.29")
    messages, finished = await alpha.perform("recreate", broken)
    assert finished.failed == 1
    assert "example.org/no-such-image:1: not found" in messages[-1]


async def test_several_objects_are_deleted_and_each_is_reported(alpha: World) -> None:
    await alpha.deploy(replicas=3)
    old = await alpha.pods()
    messages, finished = await alpha.perform("delete", *old, grace=0)
    assert len(messages) == 3
    assert finished.text == "Delete: 3 of 3 done"
    again = await alpha.perform("delete", old[0])
    assert again[1].text == f"Pod default/{old[0].name} was already deleted"


async def test_a_newer_object_with_the_same_name_is_not_deleted(alpha: World) -> None:
    web = alpha.target(DEPLOYMENT, "web", uid="another")
    await alpha.deploy(replicas=1)
    _messages, finished = await alpha.perform("delete", web)
    assert finished.failed == 1
    assert alpha.get("deployments.apps", "web")


async def test_a_cron_job_is_suspended_and_triggered(alpha: World) -> None:
    job = {"template": template(restartPolicy="Never")}
    manifest = {"metadata": metadata("nightly"), "spec": {"schedule": "0 3 * * *", "jobTemplate": {"spec": job}}}
    alpha.running.objects.create("cronjobs.batch", manifest)
    nightly = alpha.target(CRON_JOB, "nightly")
    assert (await alpha.perform("suspend", nightly))[1].text == "CronJob default/nightly is suspended"
    _, finished = await alpha.perform("trigger", nightly)
    jobs = await alpha.running.until("jobs.batch", bool)
    assert finished.text == f"job {jobs[0]['metadata']['name']} started"
    assert jobs[0]["metadata"]["ownerReferences"][0]["name"] == "nightly"


async def test_a_node_is_cordoned_drained_and_uncordoned(alpha: World) -> None:
    await alpha.deploy(replicas=3)
    node = alpha.target(NODE, "kube-2")
    assert (await alpha.perform("cordon", node))[1].text == "node kube-2 is cordoned"
    messages, finished = await alpha.perform("drain", node, timeout=30)
    assert finished.text == "node kube-2 is drained"
    assert any("evicted" in line for line in messages)
    assert {pod["spec"]["nodeName"] for pod in await alpha.ready(3)} == {"kube-1", "kube-3"}
    assert (await alpha.perform("uncordon", node))[1].text == "node kube-2 is uncordoned"


async def test_the_reason_of_a_refused_drain_is_in_the_journal(alpha: World) -> None:
    alpha.running.objects.create("pods", {"metadata": metadata("lonely"), "spec": template(nodeName="kube-2")["spec"]})
    alpha.running.change("pods", "lonely", lambda pod: pod["spec"].update(nodeName="kube-2"))
    await alpha.running.ready(1)
    _messages, finished = await alpha.perform("drain", alpha.target(NODE, "kube-2"))
    assert finished.failed == 1
    entry = (await alpha.backend.journal.find(JournalQuery(action="drain")))[0]
    assert entry.result == "failed"
    assert "no controller would recreate these pods of node kube-2: default/lonely" in entry.error


async def test_files_are_copied_to_and_from_a_container(alpha: World, tmp_path: Path) -> None:
    await alpha.deploy(replicas=1)
    pod = (await alpha.pods())[0]
    (tmp_path / "here").mkdir()
    (tmp_path / "here" / "a.txt").write_text("content")
    _, finished = await alpha.perform("copy-to", pod, local=str(tmp_path / "here"), remote="there")
    assert finished.done == 1, finished.text
    assert (tmp_path / "container" / "there" / "a.txt").read_text() == "content"
    _, finished = await alpha.perform("copy-from", pod, remote="there", local=str(tmp_path / "back"))
    assert (tmp_path / "back" / "a.txt").read_text() == "content", finished.text
    messages, _ = await alpha.perform("copy-from", pod, remote="there", local=str(tmp_path / "back"))
    assert "already exists" in messages[0]
    messages, _ = await alpha.perform("copy-from", pod, remote="nowhere", local=str(tmp_path / "other"))
    assert "tar in the container failed with exit code 2" in messages[0]


async def test_guardrails_are_enforced(alpha: World, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    file = tmp_path / "config.toml"
    monkeypatch.setenv("GONDOLIER_CONFIG", str(file))
    web = await alpha.deploy(replicas=1)
    file.write_text(
        '[[guardrails]]\nclusters = ["lab"]\nactions = ["delete", "reveal"]\ndeny = true\nreason = "ask Ada"'
    )
    with pytest.raises(Refusal, match=r"guardrails\[1\] of the settings refuses this: ask Ada"):
        await alpha.perform("delete", web)
    with pytest.raises(Refusal, match="ask Ada"):
        await alpha.live.secret(alpha.target(SECRET, "keys"))
    file.write_text('[[guardrails]]\nconfirm = "name"')
    with pytest.raises(Refusal, match="asks to type web before"):
        await alpha.perform("scale-up", replace(web, confirmed="wob"))
    assert (await alpha.perform("scale-up", replace(web, confirmed="web")))[1].done == 1
    file.write_text("[[guardrails]]\nactions = ['delet']\ndeny = true")
    with pytest.raises(Refusal, match=r"a guardrail could be missing: .*no action delet can be guarded"):
        await alpha.perform("scale-up", web)


async def test_a_context_of_production_is_read_only_until_the_user_decides(alpha: World) -> None:
    web = Target(ClusterRef.of_context("eu-prod"), DEPLOYMENT, "web", "default")
    assert await alpha.backend.guards.read_only_among(["@eu-prod"])
    with pytest.raises(Refusal, match="context @eu-prod is read-only"):
        await alpha.perform("scale-up", web)
    await alpha.backend.guards.set_read_only("@eu-prod", False)
    assert (await alpha.perform("scale-up", web))[1].failed == 1, "there is no such cluster here"
    assert not await alpha.backend.guards.read_only_among(["@staging"])


async def test_a_read_only_environment_refuses_changes(alpha: World) -> None:
    web = await alpha.deploy(replicas=1)
    await alpha.backend.guards.set_read_only("lab", True)
    assert await alpha.backend.guards.read_only_among(["lab"])
    with pytest.raises(Refusal, match="read-only"):
        await alpha.perform("restart", web)
    with pytest.raises(Refusal, match="read-only"):
        await alpha.live.replace(web, "a: 1", "a: 2")
    await alpha.backend.guards.set_read_only("lab", False)
    assert (await alpha.perform("restart", web))[1].done == 1


async def test_a_denied_access_review_refuses_the_operation(alpha: World) -> None:
    web = await alpha.deploy(replicas=1)
    async with alpha.served.cluster("guest", "guests") as guest:
        alpha.live._connections.opened.reviews._cluster = guest
        with pytest.raises(Refusal, match="you may not patch deployments in namespace default"):
            await alpha.perform("restart", web)
    assert (await alpha.backend.journal.find(JournalQuery(action="restart"))) == []


async def test_an_unknown_operation_and_an_empty_selection_are_refused(alpha: World) -> None:
    with pytest.raises(Refusal, match="operation explode does not exist"):
        await alpha.perform("explode", alpha.target(POD, "a"))
    with pytest.raises(Refusal, match="nothing is selected"):
        await alpha.perform("delete")


async def test_every_operation_is_in_the_journal_with_its_command(alpha: World) -> None:
    web = await alpha.deploy(replicas=1)
    await alpha.perform("scale", web, replicas=2)
    await alpha.perform("undo", web, revision=7)
    failed, done = await alpha.backend.journal.find(JournalQuery(environment="lab"))
    assert (done.action, done.subject, done.result) == ("scale", "Deployment default/web", "succeeded")
    assert done.command == "kubectl --context=alpha -n default scale deployment/web --replicas=2"
    assert done.ended is not None
    assert done.ended >= done.started
    assert failed.result == "failed"
    assert "has no revision 7" in failed.error
    assert [entry.action for entry in await alpha.backend.journal.find(JournalQuery(text="REVISION 7"))] == ["undo"]


async def test_a_cancelled_operation_is_cancelled_in_the_journal(alpha: World) -> None:
    await alpha.deploy(replicas=1)
    held = {"metadata": metadata("held"), "spec": {"minAvailable": 1, "selector": {"matchLabels": {"app": "web"}}}}
    alpha.running.objects.create("poddisruptionbudgets.policy", held)
    pod = alpha.running.objects.list("pods", "default")[0]
    node = alpha.target(NODE, pod["spec"]["nodeName"])
    async with aclosing(alpha.live.perform("drain", [node], {})) as updates:
        async for update in updates:
            if "cannot be evicted yet" in update.text:
                break
    entry = (await alpha.backend.journal.find(JournalQuery(action="drain")))[0]
    assert entry.result == "cancelled"


async def test_revealing_a_secret_is_in_the_journal(alpha: World) -> None:
    secret = {"metadata": metadata("s"), "data": {"password": "aHVudGVyMg==", "raw": "/w=="}, "type": "Opaque"}
    alpha.running.objects.create("secrets", secret)
    target = alpha.target(SECRET, "s")
    assert await alpha.live.secret(target) == {"password": b"hunter2", "raw": b"\xff"}
    assert "hunter2" not in repr(await alpha.backend.journal.find(JournalQuery()))
    assert "aHVudGVyMg" not in await alpha.live.describe(target)
    assert "aHVudGVyMg" not in await alpha.live.yaml(target)
    assert "aHVudGVyMg" in await alpha.live.yaml(target, reveal=True)
    assert [entry.action for entry in await alpha.backend.journal.find(JournalQuery())] == ["reveal"]


def test_commands_contain_the_arguments(alpha: World) -> None:
    pod = alpha.target(POD, "web-1")
    assert (
        alpha.live.command("delete", [pod], {"force": True, "propagation": "Orphan"})
        == "kubectl --context=alpha -n default delete pod/web-1 --grace-period=0 --force --cascade=orphan"
    )
    node = alpha.target(NODE, "kube-2")
    assert alpha.live.command("drain", [node], {"timeout": 60, "force": True}).endswith("--timeout=60s --force")
    assert str(ALPHA) == "lab/alpha"
