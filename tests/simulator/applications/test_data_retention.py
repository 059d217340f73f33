"""Data outlives declarations, in a cluster of ours and on a Docker host."""

from __future__ import annotations

import shutil
from collections.abc import AsyncIterator, Awaitable, Callable

import pytest

from tests.outliving import STORIES, Stage, database
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, Part, document, host
from tests.simulator.volumes.container_shell import in_container

DOCUMENT = document(CLUSTER)


def _in_cluster(*components: Part) -> str:
    return document(CLUSTER, *(component | {"cluster": "alpha"} for component in components))


@pytest.fixture
async def stage(lab: Applications) -> AsyncIterator[Stage]:
    async with lab.cluster() as cluster:
        yield Stage(lab, cluster, _in_cluster, "alpha")


@pytest.mark.parametrize("story", STORIES)
async def test_in_a_cluster(stage: Stage, story: Callable[[Stage], Awaitable[None]]) -> None:
    await story(stage)


async def test_a_password_that_was_stored_only_for_its_pod_follows_the_claim_too(stage: Stage) -> None:
    await stage.deploy()
    await stage.deploy(database("former", claim="archive"))
    password = await stage.password("former")
    (by_claim,) = stage.lab.home.rglob("by.claim")
    shutil.rmtree(by_claim)
    await stage.deploy(database("present", claim="archive"))
    assert await stage.password("present") == password


async def test_a_renamed_application_or_docker_host_keeps_volume_and_password(lab: Applications) -> None:
    seen = []
    for box, name in (("box", "old"), ("box", "new"), ("crate", "new")):
        text = document(CLUSTER, host(*database("", name)["applications"]) | {"name": box})
        await lab.backend.documents.apply(text, "lab.yaml")
        assert not [loss for step in await lab.plan() for loss in step["losses"] if loss["kind"] == "volume"]
        await lab.deployed_as(text, "box")
        await in_container(lab, name, f"echo {box}/{name} >> /data/visits", box)
        variables = (await in_container(lab, name, "env", box)).splitlines()
        seen += [variable for variable in variables if variable.startswith("PASSWORD=")]
    assert seen == [seen[0]] * 3
    assert (await in_container(lab, "new", "cat /data/visits", "crate")).split() == ["box/old", "box/new", "crate/new"]
