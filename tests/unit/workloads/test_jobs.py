"""When a job is due, and what its container gets."""

from __future__ import annotations

from dataclasses import asdict, replace
from typing import Any

import pytest

from core.agent import jobs as agent
from core.agent.common.cron import parse_schedule
from core.api.jobs import JobRequest, RunState
from core.model.schema.container import COMMANDS, Application
from core.model.schema.pod import KubernetesPod
from core.simulator.kubernetes.controllers.workloads.cronjob import is_due as fires
from core.workloads.docker import labels
from core.workloads.docker.configuration import Placement, container_configuration
from core.workloads.jobs.runs import KEPT, LATEST_START, VERSION, Launch, Run, Versions, is_due
from core.workloads.pods.jobs.manifests import base_name, job_manifest, kubernetes_schedule
from core.workloads.pods.jobs.terminal import without_overlap
from core.workloads.pods.rendering import workload_manifest
from core.workloads.tenant import ID, SOLE_TENANT

SITE = Application.model_validate(
    {
        "name": "site",
        "image": "shop:2",
        "entrypoint": ["tini", "--"],
        "command": ["serve"],
        "ports": [{"port": 80, "scope": "public"}],
        "probe": {"kind": "command", "command": ["check"]},
        "liveness": {"kind": "tcp", "port": 80},
        "volumes": {"/data": {"kind": "claim", "claim": "data", "owner": 7}},
        "jobs": [{"name": "migrate", "command": ["migrate", "$(MODE)"], "before_version": True}],
    }
)
NEW, LIVE = Versions("two", "one", "first start"), Versions("two", "two", "second start")


def launch(versions: Versions, application: Application = SITE) -> Launch:
    return Launch.of_job(application, application.jobs[0], VERSION, versions.digest)


def run(state: RunState, versions: Versions = NEW, application: Application = SITE) -> Run:
    return Run("run", "site", "migrate", VERSION, "shop", state, 0, mark=launch(versions, application).mark)


LATER = SITE.model_copy(update={"image": "shop:3"})


@pytest.mark.parametrize(
    ("runs", "versions", "due"),
    [
        pytest.param([], NEW, True, id="a new version"),
        pytest.param([run("succeeded")], NEW, False, id="killed after its job"),
        pytest.param([run("running")], NEW, True, id="killed during its job"),
        pytest.param([run("failed")], NEW, True, id="tried again"),
        pytest.param([run("succeeded")], replace(NEW, instance="third start"), True, id="again after a roll-back"),
        pytest.param([run("succeeded")], LIVE, False, id="deployed"),
        pytest.param([], LIVE, True, id="a new job"),
        pytest.param([run("succeeded"), run("failed", NEW, LATER)], LIVE, False, id="a bad version was taken back"),
        pytest.param([run("succeeded"), run("failed")], LIVE, True, id="its failure counts for the health"),
    ],
)
def test_when_a_job_is_due(runs: list[Run], versions: Versions, due: bool) -> None:
    assert is_due(launch(versions), runs, versions) == due


def pod_of(run: Launch) -> dict[str, Any]:
    side = Application.model_validate({"name": "side", "image": "side", "volumes": {"/tmp": {"kind": "temporary"}}})
    workload = workload_manifest(KubernetesPod(name="web", applications=(SITE, side)), {"site": {}, "side": {}})
    return dict(job_manifest(SOLE_TENANT, "web", run, workload or {}, 1)["spec"]["template"])


def container_of(run: Launch) -> dict[str, Any]:
    placement = Placement("172.29.240.10", {SITE.ports[0]: 80})
    return agent.run_body(asdict(run), container_configuration(labels.Owner("a", "b"), SITE, {"MODE": "x"}, placement))


def test_a_job_s_pod_is_no_replica() -> None:
    pod = pod_of(launch(NEW))
    [container], [init] = pod["spec"]["containers"], pod["spec"]["initContainers"]
    assert ID not in pod["metadata"]["labels"]
    assert container.keys() == {"name", "image", "command", "args", "volumeMounts"}
    assert (container["command"], container["args"]) == (["tini", "--"], ["migrate", "$(MODE)"])
    assert [volume["name"] for volume in pod["spec"]["volumes"]] == [mount["name"] for mount in init["volumeMounts"]]


def test_a_job_s_container_takes_nothing_from_its_application() -> None:
    body = container_of(launch(NEW))
    assert (body["Entrypoint"], body["Cmd"]) == (["tini", "--"], ["migrate", "x"])
    assert (body["HostConfig"]["PortBindings"], body["HostConfig"]["RestartPolicy"]) == ({}, {"Name": "no"})
    assert "NetworkingConfig" not in body
    assert not body["Labels"].keys() & {labels.APPLICATION, labels.LIVENESS}


def test_the_words_of_a_command_stay_as_they_are() -> None:
    command = Launch.of_command(SITE, JobRequest(command=("$(MODE)", "$$"), entrypoint=("echo",)))
    assert (container_of(command)["Entrypoint"], container_of(command)["Cmd"]) == (["echo"], ["$(MODE)", "$$"])
    assert pod_of(command)["spec"]["containers"][0]["args"] == ["$$(MODE)", "$$$$"]


@pytest.mark.parametrize(
    "text", ["@weekly", "*/20 1-3 * jan,feb fri-sun", "0 0 */2 * *", "0 0 * * */2", "5 4 13 * 5", "0 0 1-31 * 7"]
)
def test_a_cluster_and_a_docker_host_read_a_schedule_alike(text: str) -> None:
    schedule, moment = parse_schedule(text), 1_798_761_600
    for minute in range(moment, moment + 35 * 86400, 300):
        assert fires(kubernetes_schedule(text), minute) == (schedule.previous(minute) == minute)


def test_the_names_of_jobs_are_short_and_distinct() -> None:
    assert base_name("a-b", "c", "d") != base_name("a", "b-c", "d")
    assert len(base_name("p" * 63, "a" * 63, "j" * 63)) == 52


def test_the_machine_s_program_agrees_with_the_product() -> None:
    assert (agent.COMMANDS, agent.KEPT, agent.LATEST_START, agent.JOB) == (COMMANDS, KEPT, LATEST_START, labels.JOB)


@pytest.mark.parametrize("text", ["2001-09-09T01:46:40Z", "2001-09-09T03:46:40.000000001+02:00"])
def test_the_engine_s_times_are_read(text: str) -> None:
    assert agent.moment(text) == pytest.approx(1e9, abs=1e-3)


def test_a_terminal_does_not_repeat_its_log() -> None:
    assert without_overlap(b"a\r\nb\r\n", b"b\r\nc\r\n# ") == b"c\r\n# "
    assert without_overlap(b"a\r\n", b"# ") == b"# "
