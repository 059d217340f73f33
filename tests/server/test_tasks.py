"""Plans, the queue, counts, alerts and reports."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import pairwise
from typing import Any

from core.actions import COMPONENT_ACTIONS
from core.engine.lock import acquire
from core.server import limits
from core.store.store import Store
from tests.server.conftest import DOCUMENT
from tests.server.serving import LAB, Api, Server

WEB, ALPHA = f"{LAB}/components/web", f"{LAB}/components/alpha"
FIRING = {"version": "4", "status": "firing", "alerts": [{"status": "firing"}]}


@contextmanager
def held(server: Server) -> Iterator[None]:
    """Tasks wait, as they do for a command on the server's own machine."""
    with Store(server.home.path) as store:
        lock = acquire(store, "lab")
        try:
            yield
        finally:
            lock.release()


def counts(api: Api) -> tuple[int, int]:
    """Of workers and replicas."""
    alpha, web = api("GET", LAB)["components"]
    return alpha["workers"], web["replicas"]


def plan_of(api: Api, text: str) -> Any:
    return api("POST", f"{LAB}/plans", {"document": {"text": text}})


def cancel_queued(api: Api) -> None:
    for task in api("GET", f"{LAB}/tasks"):
        if task["state"] == "queued":
            assert api("DELETE", f"{LAB}/tasks/{task['id']}")["state"] == "cancelled"


def test_every_action_says_why_it_is_not_possible(server: Server, admin: Api) -> None:
    offers = {
        (offer["component"], offer["part"], offer["action"]): offer["reason"]
        for offer in admin("GET", f"{LAB}/actions")
    }

    assert {action for _, _, action in offers} == {*COMPONENT_ACTIONS} - {
        "recreate-containers",
        "stop-containers",
        "start-containers",
    }
    assert offers["alpha", "", "scale-workers-up"] == offers["alpha", "gateway-1", "replace-node"] == ""
    reason = offers["alpha", "", "scale-workers-down"]
    assert "at least one worker must stay" in reason
    assert admin("POST", f"{ALPHA}/actions/scale-workers-down", status=409)["message"] == reason
    for offer in server.caller("v", "view")("GET", f"{LAB}/actions"):
        assert f"needs the role {'change' if offer['action'].startswith('rollback') else 'operate'}" in offer["reason"]


def test_a_repeated_request_gets_the_same_task(server: Server, admin: Api) -> None:
    with held(server), ThreadPoolExecutor(4) as pool:
        tasks = list(pool.map(lambda _: admin("POST", f"{WEB}/actions/scale-pod-up", Idempotency_Key="k"), range(4)))
        assert len({task["id"] for task in tasks}) == 1
        admin("POST", f"{WEB}/actions/recreate-pod", status=422, Idempotency_Key="k")
        other = server.caller("other", "operate")("POST", f"{WEB}/actions/scale-pod-up", Idempotency_Key="k")
        assert other["id"] != tasks[0]["id"]
        cancel_queued(admin)
    assert admin("POST", f"{WEB}/actions/scale-pod-up", Idempotency_Key="k")["state"] == "cancelled"


def test_the_queue_is_short(server: Server, admin: Api) -> None:
    with held(server):
        for _ in range(limits.QUEUE):
            admin("POST", f"{LAB}/deployments", {}, status=202)
        assert "5 tasks are waiting" in admin("POST", f"{LAB}/deployments", {}, status=429)["message"]
        cancel_queued(admin)


def test_a_waiting_task_does_not_outlive_its_token(server: Server, admin: Api) -> None:
    with held(server):
        task = server.caller("leaver", "operate")("POST", f"{WEB}/actions/scale-pod-up")
        admin("DELETE", "/tokens/leaver")
    assert "revoked" in admin.ended(task, "refused")["message"]
    assert counts(admin) == (1, 1)


def test_a_plan_is_deployed_as_it_was_made_and_only_once(server: Server, admin: Api) -> None:
    job, text = server.caller("pull-request", "change", ["lab"], ["plan"]), DOCUMENT.replace("nginx:1.29", "nginx:1.30")
    plan, other = plan_of(job, text), plan_of(job, DOCUMENT.replace("nginx:1.29", "nginx:1.28"))
    assert "nginx:1.30" in str(plan["steps"]) and admin("GET", f"{LAB}/drafts") == []
    job("POST", f"{LAB}/deployments", {"plan": plan["id"]}, status=403)
    assert (
        "has no plan" in admin("POST", f"{LAB}/deployments", {"planned": {"text": f"{text}#"}}, status=409)["message"]
    )
    admin("PUT", f"{LAB}/draft", {"text": f"{DOCUMENT}# not this\n"})

    with held(server):
        first = admin("POST", f"{LAB}/deployments", {"planned": {"text": text}})
        second = admin("POST", f"{LAB}/deployments", {"plan": other["id"]})
    run = admin("GET", f"{LAB}/runs/{admin.ended(first)['run']}")

    assert run["document"] == text and admin("DELETE", f"{LAB}/draft")
    assert "is stale: it is based on version 1" in admin.ended(second, "refused")["message"]
    assert "has used it" in admin("POST", f"{LAB}/deployments", {"plan": plan["id"]}, status=409)["message"]


def test_a_plan_is_stale_when_the_cluster_needs_more_and_drift_is_reported(admin: Api) -> None:
    plan = admin("POST", f"{LAB}/plans", {})
    assert plan["steps"] == []
    admin("DELETE", "//clusters/lab/alpha/apis/apps/v1/namespaces/default/deployments/web")

    assert (
        "it lacks what is needed now: web"
        in admin.ended(admin("POST", f"{LAB}/deployments", {"plan": plan["id"]}), "refused")["message"]
    )
    assert "drift: " in admin.ended(admin("POST", f"{LAB}/drift-check"), "failed")["message"]
    admin("PUT", f"{LAB}/draft", {"text": DOCUMENT})
    admin.ended(admin("POST", f"{LAB}/deployments", {}))


def test_two_people_a_job_and_an_alert_at_once(server: Server, admin: Api) -> None:
    ada, brian = server.caller("ada", "operate"), server.caller("brian", "operate")
    job, alert = server.caller("job", "change"), server.caller("alert", "operate", ["lab/alpha"], ["scale-workers-up"])
    plan, alerts = plan_of(job, f"{DOCUMENT}# from the job\n"), f"{ALPHA}/actions/scale-workers-up/alerts?cool_down=1h"
    with held(server):
        tasks = [
            ada("PUT", f"{WEB}/counts/replicas", {"count": 2}),
            alert("POST", alerts, FIRING)["task"],
            job("POST", f"{LAB}/deployments", {"plan": plan["id"]}),
            brian("POST", f"{WEB}/actions/scale-pod-up"),
        ]
        assert "earlier alert is queued" in alert("POST", alerts, FIRING, status=200)["reason"]
    with ThreadPoolExecutor(2) as pool:
        reports = list(pool.map(lambda api: list(api.report(tasks[1])), (alert, brian)))
    ended = [
        admin.ended(task, state)
        for task, state in zip(tasks, ("succeeded", "succeeded", "refused", "succeeded"), strict=True)
    ]

    assert reports[0] == reports[1] and "started by api:alert" in reports[0][0].data["text"]
    assert all(before["ended"] <= after["started"] for before, after in pairwise(ended))
    assert [run["owner"] for run in admin("GET", f"{LAB}/runs")[:3]] == ["api:brian", "api:alert", "api:ada"]
    assert counts(admin) == (2, 3)
    assert "cool-down" in alert("POST", alerts, FIRING, status=200)["reason"]
    assert alert("POST", alerts, {"status": "resolved"}, status=200) == {
        "task": None,
        "reason": "the alert is resolved",
    }


def test_the_same_file_does_not_undo_a_scaling_but_a_changed_count_does(admin: Api) -> None:
    assert counts(admin) == (2, 3)
    saved = admin("PUT", f"{LAB}/draft", {"text": DOCUMENT})
    assert "already deployed" in saved["message"] and len(saved["warnings"]) == 2
    assert admin("POST", f"{LAB}/plans", {})["steps"] == []

    admin("PUT", f"{LAB}/draft", {"text": DOCUMENT.replace("replicas: 1", "replicas: 2")})
    admin.ended(admin("POST", f"{LAB}/deployments", {}))
    assert counts(admin) == (2, 2)

    assert "maximum of 3 workers" in admin("PUT", f"{ALPHA}/counts/workers", {"count": 9}, status=409)["message"]
    assert admin("PUT", f"{WEB}/counts/workers", {"count": 1}, status=404)["fix"] == "possible: alpha"
    assert admin.ended(admin("PUT", f"{ALPHA}/counts/workers", {"count": 2}))["run"] is None


def test_a_report_is_resumed_after_any_line(admin: Api) -> None:
    task = next(task for task in admin("GET", f"{LAB}/tasks") if task["action"] == "scale-workers-up")
    *lines, end = admin.report(task)

    recorded = admin("GET", f"{LAB}/runs/{task['run']}")["lines"]
    assert [line.data["text"] for line in lines] == [line["text"] for line in recorded]
    assert [line.id for line in lines] == [str(number) for number in range(1, len(lines) + 1)]
    for count in (1, len(lines) // 2, len(lines)):
        assert list(admin.report(task, str(count))) == [*lines[count:], end]
