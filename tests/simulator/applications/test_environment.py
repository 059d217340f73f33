"""An environment of simulated Docker hosts: failure of one host, refused documents, and removal."""

from __future__ import annotations

from pathlib import Path

import pytest

from core.model.document import DocumentError
from core.model.schema.container import Application
from core.simulator.client import Client
from core.support.errors import NotFound, Refusal
from core.workloads.docker.context import DockerHostContext
from core.workloads.docker.readiness import ReadyStep
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, Part, application, document, host, pod, port, to

ONE = application("one", port(8080))
DOCUMENT = document(host(ONE))


def other(*applications: Part) -> Part:
    return host(*applications) | {"name": "bax"}


async def test_other_hosts_finish_when_one_fails_and_a_retry_continues(lab: Applications) -> None:
    two, three = application("two", port(8081)), application("three", port(8082))
    absent = application("bad", port(8083), image="example.org/no-such-image:1")
    outcome = await lab.deploy(document(host(ONE, absent, two), other(three)))
    assert not outcome.good
    assert "pulling example.org/no-such-image:1" in outcome.message
    assert (await lab.backend.environments.status("lab")).status == "deploy failure"
    for component, name in (("box", "one"), ("box", "two"), ("bax", "three")):
        assert await lab.places(component, name), f"{name} has finished"
    assert {step["component"] for step in await lab.plan()} == {"box"}

    ids = {name: (await lab.container(name))["Id"] for name in ("one", "two")}
    await lab.deployed_as(document(host(ONE, application("bad", port(8083)), two), other(three)))
    assert (await lab.backend.environments.status("lab")).status == "ready"
    assert {name: (await lab.container(name))["Id"] for name in ("one", "two")} == ids


async def test_an_unready_application_reports_its_log_without_secrets(
    lab: Applications, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("core.workloads.docker.steps.ReadyStep", _impatient)
    secret = {"kind": "secret", "env": "LAB_WORD"}
    monkeypatch.setenv("LAB_WORD", "open-sesame")
    words = ["sh", "-c", "echo open-sesame is not my password; exit 1"]
    bad = application("new", image="busybox:1.36", command=words, env={"WORD": secret})
    outcome = await lab.deploy(document(host(ONE, bad)), "bax")
    assert not outcome.good
    assert "application new is not ready" in outcome.message
    assert "new: [hidden] is not my password" in outcome.message
    assert "open-sesame" not in "\n".join(lab.report.texts)
    await lab.deployed_as(document(host(ONE)))


def _impatient(site: DockerHostContext, declared: Application, _: float) -> ReadyStep:
    return ReadyStep(site, declared, 1.0)


CONNECTED = {"A": to("two", 8081)}
MISTAKES: dict[str, tuple[list[Part], str]] = {
    "a bad image reference": ([host(ONE | {"image": "Nginx:1"})], "lower case"),
    "an unknown scope": ([host(application("one", port(8080, "world")))], "one of host, internal, cloud, public"),
    "a circle": (
        [host(ONE | {"env": CONNECTED}, application("two", port(8081), env={"B": to("one", 8080)}))],
        "a circular dependency",
    ),
    "an unknown entry": ([host({"name": "db", "catalogue": "redsi"})], "did you mean `redis`?"),
    "a missing parameter": ([host({"name": "site", "catalogue": "nginx-site"})], "Repository"),
    "an unknown parameter": (
        [host({"name": "db", "catalogue": "redis", "parameters": {"storrage": "1Gi"}})],
        "did you mean `storage`?",
    ),
    "a secret that is written out": (
        [host({"name": "db", "catalogue": "redis", "parameters": {"password": "hunter2"}})],
        "a value (not shown)",
    ),
    "a host path that is not permitted": (
        [host(ONE | {"volumes": {"/data": {"kind": "host-path", "path": "/etc"}}})],
        "a path inside one of `host_paths` in the settings file: /srv",
    ),
    "the dashboard": ([CLUSTER | {"dashboard": True}], "the Kubernetes dashboard was retired upstream"),
    "the same port twice in a pod": (
        [CLUSTER, pod("web", application("one", port(80)), application("two", port(80)))],
        "port 80/TCP in pod web, where application one has it already",
    ),
    "a name that is too long for a label": ([CLUSTER, pod("w" * 64)], "at most 63"),
    "a label that Kubernetes does not take": ([CLUSTER, pod("web", labels={"tier": "x" * 64})], "at most 63"),
    "a label of ours": ([CLUSTER, pod("web", labels={"id": "mine"})], "set automatically"),
    "a port that the other one does not have": (
        [host(ONE, application("two", port(8081), env={"A": to("one", 9)}))],
        "8080/TCP",
    ),
    "a port that is not visible from there": (
        [
            CLUSTER,
            pod("web", application("site", port(80, "internal"))),
            host(ONE | {"env": {"A": to("web/site", 80)}}),
        ],
        "a port of scope cloud or wider",
    ),
}


@pytest.mark.parametrize("what", MISTAKES)
async def test_mistakes_are_refused_before_anything_starts(lab: Applications, what: str) -> None:
    parts, sentence = MISTAKES[what]
    with pytest.raises(DocumentError) as caught:
        await lab.backend.documents.apply(document(*parts), "lab.yaml")
    text = "\n".join(str(problem) for problem in caught.value.problems)
    assert sentence in text
    assert "hunter2" not in text
    assert lab.backend.records.document_to_deploy("lab")[2] is None, "no draft was kept"


async def test_a_missing_secret_is_refused_before_anything_is_created(lab: Applications) -> None:
    secret = {"kind": "secret", "file": "/no/such/file"}
    before = await machines(lab.client)
    with pytest.raises(Refusal, match="/no/such/file"):
        await lab.deploy(document(host(ONE), other(application("two", port(8081), env={"S": secret}))))
    assert await machines(lab.client) == before


async def test_abandoning_keeps_machines_and_destroying_removes_them(lab: Applications, home: Path) -> None:
    alone = Applications(home, lab.backend.store, "alone")
    assert (await alone.deploy(document(host(), environment="alone"))).good
    assert "its machines stay as they are: box" in await alone.backend.runs.abandon("alone")
    assert await machines(lab.client) == {"lab": 1, "alone": 1}
    with pytest.raises(NotFound, match="there is no environment alone"):
        await alone.backend.environments.status("alone")

    outcome = await lab.backend.foreground.destroy("lab", lab.report)
    assert outcome.good, outcome.message
    assert await machines(lab.client) == {"alone": 1}
    assert [environment.environment for environment in await lab.backend.environments.list()] == []
    assert not list((home / "keys").glob("*"))


async def machines(client: Client) -> dict[str, int]:
    """The number of machines of each environment."""
    status = await client.status()
    assert status is not None
    return dict(status.machines)
