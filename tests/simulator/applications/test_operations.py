"""Operations on a Docker host's containers: logs, usage, restart and recreation; the tests build on each other."""

from __future__ import annotations

import asyncio
from contextlib import aclosing

import pytest

from core.cli.environments.logs import log_line
from core.environment.docker_hosts.steps import docker_context
from core.support.errors import NotFound, Refusal
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import application, document, host, port
from tests.simulator.lab import PATIENCE, is_ready, opened

DOCUMENT = document(host(application("one", port(80)), application("two", port(8081, "cloud"))))


async def run_of(lab: Applications, name: str) -> tuple[str, str]:
    """A container's id and start time."""
    container = await lab.container(name)
    return container["Id"], container["State"]["StartedAt"]


async def test_logs_of_one_or_all_applications_can_be_read(lab: Applications) -> None:
    async with aclosing(lab.backend.applications.logs("lab", "box", follow=False)) as lines:
        log_lines = [log_line(line) async for line in lines]
    assert {line.split()[0] for line in log_lines} == {"one", "two"}
    async with aclosing(lab.backend.applications.logs("lab", "box/two", follow=False)) as lines:
        assert {log_line(line).split()[0] async for line in lines} == {"two"}


async def test_resource_usage_can_be_read(lab: Applications) -> None:
    usages = await lab.backend.applications.usage("lab", "box")
    assert [(usage.component, usage.application) for usage in usages] == [("box", "one"), ("box", "two")]
    assert all(0 < usage.memory < usage.memory_limit and usage.processes for usage in usages)
    assert [usage.application for usage in await lab.backend.applications.usage("lab", "box/two")] == ["two"]


async def test_the_status_lists_the_containers(lab: Applications) -> None:
    box = await lab.component("box")
    assert is_ready(box)
    assert {(instance.name, instance.status, instance.ready) for instance in box.instances} == {
        ("one", "running", True),
        ("two", "running", True),
    }


async def test_a_restart_keeps_the_container_and_is_noted_in_followed_logs(lab: Applications) -> None:
    before = {name: await run_of(lab, name) for name in ("one", "two")}
    async with aclosing(lab.backend.applications.logs("lab", "box/one")) as lines, asyncio.timeout(PATIENCE):
        await anext(lines)
        assert (await lab.act("box/one", "restart-containers")).good
        async for line in lines:
            if log_line(line) == "── one: restarted ──":
                break
        assert log_line(await anext(lines)).startswith("one  ")
    after = {name: await run_of(lab, name) for name in ("one", "two")}
    assert (after["one"][0], after["two"]) == (before["one"][0], before["two"])
    assert after["one"][1] != before["one"][1]


async def test_a_container_is_stopped_until_it_is_started_or_deployed(lab: Applications) -> None:
    before, places = {name: await run_of(lab, name) for name in ("one", "two")}, await lab.places("box")
    outcome = await lab.act("box/one", "stop-containers")
    assert outcome.good, outcome.message
    box = await lab.component("box")
    assert {(each.name, each.status) for each in box.instances} == {("one", "exited"), ("two", "running")}
    assert not is_ready(box)
    assert "exited; ended with" in await lab.backend.applications.describe("lab", "box/one")
    assert (await lab.act("box", "start-containers")).good
    assert ((await run_of(lab, "one"))[0], await run_of(lab, "two")) == (before["one"][0], before["two"])
    assert (await lab.plan(), await lab.places("box")) == ([], places)
    assert (await asyncio.to_thread(opened, await lab.endpoint("box", "public")))[0] == 200
    assert (await lab.act("box", "stop-containers")).good
    assert (await lab.deploy()).good
    assert is_ready(await lab.component("box"))


async def test_recreated_containers_keep_ports_and_addresses(lab: Applications) -> None:
    before = {name: (await run_of(lab, name))[0] for name in ("one", "two")}
    places = await lab.places("box")
    outcome = await lab.act("box", "recreate-containers")
    assert outcome.good, outcome.message
    after = {name: (await run_of(lab, name))[0] for name in ("one", "two")}
    assert not set(before.values()) & set(after.values())
    assert await lab.plan() == []
    assert await lab.places("box") == places
    assert (await asyncio.to_thread(opened, await lab.endpoint("box", "public")))[0] == 200


@pytest.mark.parametrize(
    ("place", "action", "error", "sentence"),
    [
        ("box/three", "restart-containers", NotFound, "no application three in box"),
        ("crate", "restart-containers", NotFound, "no component crate"),
        ("box", "scale-pod-up", Refusal, "is not an action of a DockerStandaloneHost"),
        ("box", "recreate-pod", Refusal, "is not an action of a DockerStandaloneHost"),
    ],
)
async def test_impossible_operations_are_refused(
    lab: Applications, place: str, action: str, error: type[Exception], sentence: str
) -> None:
    with pytest.raises(error, match=sentence):
        await lab.act(place, action)


async def test_a_missing_container_is_not_restarted_but_deployed(lab: Applications) -> None:
    declared, _, _ = lab.backend.records.document_to_deploy("lab")
    async with lab.backend.records.context(declared) as context:
        await context.observe()
        async with docker_context(context, context.hosts["box"]).engine() as engine:
            await engine.remove("two", "two")
    outcome = await lab.act("box", "restart-containers")
    assert not outcome.good
    assert "no container found for two" in outcome.message
    assert (await lab.deploy()).good
    assert (await lab.act("box", "restart-containers")).good


async def test_a_description_shows_no_secret(lab: Applications) -> None:
    variables = {"MODE": "fast", "X": {"kind": "generated"}, "URL": "db://$(X)", "API_TOKEN": "written-canary"}
    assert (await lab.deploy(document(host(application("one", env=variables))))).good
    (generated,) = (await lab.backend.applications.passwords("lab", "box")).values()
    text = await lab.backend.applications.describe("lab", "box")
    assert all(part in text for part in ("nginx:1.29", "running since", "MODE=fast", "URL=[hidden]"))
    assert not any(secret in text for secret in (generated, "written-canary"))


async def test_a_host_without_applications_has_nothing_to_restart(lab: Applications) -> None:
    assert (await lab.deploy(document(host()))).good
    with pytest.raises(Refusal, match="box has no applications"):
        await lab.act("box", "restart-containers")
