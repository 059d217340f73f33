"""Diagnoses of faults that happen in a simulated cluster, from its API to the sentence."""

from __future__ import annotations

from contextlib import aclosing
from copy import deepcopy
from dataclasses import replace
from typing import Any

import pytest

from core.api.live.diagnosis import Diagnosis
from core.api.objects import Target
from core.kube.tables.kinds import DEPLOYMENT, JOB, NAMESPACE, NODE, POD, SERVICE
from core.operations.diagnosis.explaining import Diagnoses
from core.support.errors import NotFound
from tests.simulator.kubernetes.builders import template
from tests.simulator.live.world import NoMachines, World, metadata


@pytest.fixture
def why(alpha: World) -> Diagnoses:
    return Diagnoses(alpha.live._connections, NoMachines())


def deploy(alpha: World, name: str, replicas: int = 1, **spec: Any) -> Target:
    """A Deployment that need not become ready."""
    pod_template = template(labels={"app": name}, **spec)
    body = {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": pod_template}
    alpha.running.objects.create("deployments.apps", {"metadata": metadata(name), "spec": body})
    return alpha.target(DEPLOYMENT, name)


async def waiting(alpha: World, reason: str, count: int = 1) -> str:
    """The name of a pod whose container waits for this reason, as soon as there are so many."""

    def waiting_names(pods: list[dict[str, Any]]) -> list[str]:
        return [
            pod["metadata"]["name"]
            for pod in pods
            for status in pod.get("status", {}).get("containerStatuses", ())
            if status["state"].get("waiting", {}).get("reason") == reason
        ]

    return waiting_names(await alpha.running.until("pods", lambda pods: len(waiting_names(pods)) >= count))[0]


def remedies(diagnosis: Diagnosis) -> list[str]:
    """The actions that the first finding offers, with their objects."""
    return [f"{remedy.action} {remedy.target}" for remedy in diagnosis.findings[0].remedies]


async def test_an_image_that_does_not_exist(alpha: World, why: Diagnoses) -> None:
    target = deploy(alpha, "shop", 2, image="team/no-such:1.99")
    name = await waiting(alpha, "ImagePullBackOff", 2)
    diagnosis = await why.explain(alpha.target(POD, name))
    assert diagnosis.reason == f"{name} cannot start: its image team/no-such:1.99 does not exist in docker.io"
    assert remedies(diagnosis) == ["set-image Deployment default/shop"]
    diagnosis = await why.explain(target)
    assert diagnosis.reason.startswith("shop has no pod ready, because shop-")
    assert diagnosis.reason.endswith("(and 1 other pod)")
    assert [finding.cause for finding in diagnosis.findings] == ["image-missing"]


async def test_a_crash_is_diagnosed_with_the_last_log_lines(alpha: World, why: Diagnoses) -> None:
    # The back-off outlasts the test: after each restart the pod is ready for a moment, and its Service with it.
    alpha.running.fleet.pace = replace(alpha.running.fleet.pace, time_scale=60.0)
    deploy(alpha, "crash", container={"command": ["sh", "-c", "exit 3"]})
    name = await waiting(alpha, "CrashLoopBackOff")
    await alpha.served.kubelets.log(name).write("connecting", "\x1b[31mFATAL\x1b[0m no database")
    diagnosis = await why.explain(alpha.target(POD, name))
    assert "crashes with exit code 3" in diagnosis.reason
    logged = [evidence.text for evidence in diagnosis.findings[0].evidence if evidence.source == "log"]
    assert logged == ["connecting", "FATAL no database"]
    service = {"selector": {"app": "crash"}, "ports": [{"port": 80}]}
    alpha.running.objects.create("services", {"metadata": metadata("crash"), "spec": service})
    diagnosis = await why.explain(alpha.target(SERVICE, "crash"))
    assert diagnosis.reason.startswith(f"crash has no backend, because {name} crashes")


async def test_a_pod_without_a_node_names_the_cordoned_one_until_it_is_uncordoned(alpha: World, why: Diagnoses) -> None:
    def cordon(names: tuple[str, ...], closed: bool) -> None:
        for name in names:
            alpha.running.change("nodes", name, lambda node: node["spec"].update(unschedulable=closed), "")

    cordon(("kube-1", "kube-2", "kube-3"), True)
    target = deploy(alpha, "web", container={"resources": {"requests": {"memory": "200Mi"}}})
    await alpha.running.until("events", lambda events: any(event["reason"] == "FailedScheduling" for event in events))
    async with aclosing(why.follow(target)) as changes:
        diagnosis = await anext(changes)
        assert "kube-1, kube-2 and kube-3 are cordoned" in diagnosis.reason
        assert remedies(diagnosis)[0] == "uncordon Node kube-1"
        cordon(("kube-1",), False)
        async for diagnosis in changes:
            if diagnosis.health == "good":
                break
    assert diagnosis.reason == "web is healthy: 1 of 1 pod ready"
    assert (await why.explain(alpha.target(NODE, "kube-2"))).reason == "node kube-2 is cordoned: it accepts no new pods"


async def test_a_missing_config_map_and_a_failed_job(alpha: World, why: Diagnoses) -> None:
    target = deploy(alpha, "conf", volumes=[{"name": "conf", "configMap": {"name": "gone"}}])
    await alpha.running.until("events", lambda events: any(event["reason"] == "FailedMount" for event in events))
    assert (await why.explain(target)).reason.endswith("cannot start: its ConfigMap gone does not exist")
    spec = {"backoffLimit": 0, "template": template(container={"command": ["false"]}, restartPolicy="Never")}
    alpha.running.objects.create("jobs.batch", {"metadata": metadata("once"), "spec": spec})
    await alpha.running.until("jobs.batch", lambda jobs: bool(jobs[0].get("status", {}).get("conditions")))
    diagnosis = await why.explain(alpha.target(JOB, "once"))
    assert diagnosis.reason.startswith("once gave up: too many of its pods failed, because once-")
    diagnosis = await why.explain(alpha.target(NAMESPACE, "default"))
    assert {finding.cause for finding in diagnosis.findings} == {"reference-missing", "crash"}


async def test_healthy_and_missing_objects(alpha: World, why: Diagnoses) -> None:
    target = await alpha.deploy("fine")
    assert (await why.explain(target)).reason == "fine is healthy: 2 of 2 pods ready"
    pod = (await alpha.pods("fine"))[0]
    assert (await why.explain(pod)).reason == f"{pod.name} is healthy: 1 of 1 container ready"
    stored = alpha.running.objects.get("pods", "default", pod.name)
    assert stored is not None
    status = deepcopy(stored["status"])
    ended = {"terminated": {"exitCode": 1, "finishedAt": "2020-01-01T00:00:00Z"}}
    status["containerStatuses"][0] |= {"restartCount": 1, "lastState": ended}
    alpha.running.objects.update_status("pods", "default", pod.name, status)
    assert "ready; 1 restart, the last " in (await why.explain(pod)).reason
    with pytest.raises(NotFound, match="gone does not exist"):
        await why.explain(alpha.target(POD, "gone"))
