"""The data at an image's `VOLUME` is kept, or the version is refused; that of earlier releases moves into its claim.

The tests build on each other. Simulated runtimes mount anonymous volumes as the real ones do.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any
from unittest.mock import AsyncMock, patch

import pytest
import yaml

from core.cluster.updates.displaced import note_all_displaced
from core.engine.consent import Consent, NotAccepted
from core.environment.backups.contents import choose_contents
from core.kube.client import paths
from core.kube.rows import PodRow
from core.kube.streams.exec import execute
from core.model.images.facts import ImageFacts
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, Part, application, document, host, pod
from tests.simulator.lab import Lines
from tests.simulator.volumes.container_shell import in_container, in_pod, observed

DATA = "/var/lib/postgresql/data"
DOCUMENT = document(CLUSTER, host())


def database(name: str, path: str = "", **fields: Any) -> Part:
    """PostgreSQL, with a claim at a path if there is one."""
    volumes = {path: {"kind": "claim", "claim": name, "size": "1Gi"}} if path else {}
    return application(name, image="postgres:17", **{"volumes": volumes} | fields)


def above(name: str, **fields: Any) -> Part:
    return database(name, "/var/lib/postgresql", **fields)


def everywhere(*applications: Part) -> str:
    """A document with each application in a pod of its name, and on the Docker host."""
    return document(CLUSTER, *(pod(each["name"], each) for each in applications), host(*applications))


async def write(lab: Applications, name: str) -> None:
    script = f"echo rows of {name} > {DATA}/table"
    assert (await in_pod(lab, f"id={name}", script), await in_container(lab, name, script)) == ("", "")


async def has_rows(lab: Applications, name: str) -> tuple[bool, bool]:
    """Whether the pod and the container have what `write` has written."""
    script, rows = f"cat {DATA}/table", f"rows of {name}\n"
    return await in_pod(lab, f"id={name}", script) == rows, await in_container(lab, name, script) == rows


async def running(lab: Applications, name: str) -> tuple[set[str], str]:
    return await lab.uids(name), (await lab.container(name))["Id"]


async def unsaved(lab: Applications) -> list[str]:
    """What a backup with volumes leaves out."""
    async with observed(lab) as context:
        contents = await choose_contents(context, "", lambda *_: None, with_volumes=True)
    return sorted(each.volume.path for each in contents.omitted)


@contextmanager
def images_unread() -> Iterator[None]:
    """Deployments as 0.5.0 made them."""
    with (
        patch("core.environment.applications.images.NodeImages._of", return_value={}),
        patch("core.workloads.docker.image_volumes.parse_facts", return_value=ImageFacts()),
        patch("core.environment.data_migration.guarding.visible_volumes", AsyncMock(return_value=[])),
    ):
        yield


async def test_data_below_a_claim_survives_new_containers_and_versions(lab: Applications) -> None:
    await lab.deployed_as(everywhere(above("new")))
    await write(lab, "new")
    for place, action in (("new", "recreate-pod"), ("new", "restart-containers"), ("box", "recreate-containers")):
        assert (await lab.act(place, action)).good
    await lab.deployed_as(everywhere(above("new", env={"TZ": "UTC"}) | {"image": "postgres:17.1"}))
    assert await has_rows(lab, "new") == (True, True)
    assert await unsaved(lab) == []


async def test_jobs_see_the_data_below_a_claim(lab: Applications) -> None:
    jobs = [
        {"name": "migrate", "command": ["sh", "-c", f"echo migrated > {DATA}/schema"], "before_version": True},
        {"name": "nightly", "command": ["true"], "schedule": "0 3 * * *"},
    ]
    await lab.deployed_as(everywhere(above("new", jobs=jobs)))
    script = f"cat {DATA}/schema"
    assert (await in_pod(lab, "id=new", script), await in_container(lab, "new", script)) == ("migrated\n",) * 2
    async with lab.cluster() as cluster:
        (schedule,) = await cluster.list("/apis/batch/v1/namespaces/default/cronjobs", dict)
    assert f'"mountPath": "{DATA}"' in json.dumps(schedule)


async def test_a_version_with_an_uncovered_volume_is_refused_before_anything_stops(lab: Applications) -> None:
    before = await running(lab, "new")
    # From version 18 on, the volume is the directory above.
    outcome = await lab.deploy(everywhere(database("new", DATA) | {"image": "postgres:18"}))
    assert not outcome.good
    report = "\n".join(lab.report.texts)
    assert "/var/lib/postgresql: {kind: claim, claim: new-lib-postgresql, size: 10Gi}" in report
    assert "/var/lib/postgresql: {kind: claim, claim: box-new-lib-postgresql, size: 10Gi}" in report
    assert await running(lab, "new") == before
    assert await has_rows(lab, "new") == (True, True)


@pytest.mark.parametrize("kind", ["claim", "temporary"])
async def test_a_new_application_runs_with_the_line_that_its_refusal_prints(lab: Applications, kind: str) -> None:
    assert not (await lab.deploy(everywhere(database(kind)))).good
    assert await lab.uids(kind) == set()
    line = next(line for text in lab.report.texts for line in text.splitlines() if f"{{kind: {kind}" in line)
    renamed = ("alpha/default/new:unused", "box/new:unused")
    await lab.deployed_as(everywhere(database(kind, volumes=yaml.safe_load(line))), *renamed)
    await write(lab, kind)
    assert await unsaved(lab) == []
    assert (await lab.act(kind, "recreate-pod")).good and (await lab.act("box", "recreate-containers")).good
    assert await has_rows(lab, kind) == (kind == "claim",) * 2


async def test_anonymous_volumes_of_an_earlier_release_are_named(lab: Applications) -> None:
    with images_unread():
        assert (await lab.deploy(everywhere(above("below"), above("idle"), database("bare"), database("cache")))).good
    for name in ("below", "bare", "cache"):
        await write(lab, name)
    names = [f"{site}/{name}:{DATA}" for site in ("alpha", "box") for name in ("bare", "below", "cache")]
    assert await unsaved(lab) == names
    status = await lab.backend.environments.status("lab")
    assert status.health == "degraded"
    for site in ("alpha", "box"):
        truth, message = await lab.condition("DataPersistent", site)
        assert truth == "False" and f"below:{DATA}" in message
        assert f"give bare `{DATA}: {{kind: claim" in str((await lab.component(site)).data)


async def test_an_action_moves_only_the_data_that_it_would_discard(lab: Applications) -> None:
    idle = await running(lab, "idle")
    assert (await lab.act("below", "recreate-pod")).good and (await lab.act("box/below", "recreate-containers")).good
    assert await has_rows(lab, "below") == (True, True)
    assert await running(lab, "idle") == idle


@pytest.mark.parametrize(
    ("place", "action", "site"),
    [
        ("bare", "recreate-pod", "alpha"),
        ("bare", "restart-containers", "alpha"),
        ("alpha", "reboot", "alpha"),
        ("box/bare", "recreate-containers", "box"),
    ],
)
async def test_an_action_that_would_discard_data_needs_consent(
    lab: Applications, place: str, action: str, site: str
) -> None:
    with pytest.raises(NotAccepted, match=f"{site}/bare:{DATA}: anonymous volume"):
        await lab.act(place, action)
    assert await has_rows(lab, "bare") == (True, True)


async def test_a_deployment_moves_what_has_a_claim_and_leaves_the_rest_running(lab: Applications) -> None:
    bare = await running(lab, "bare")
    await lab.deployed_as(everywhere(above("below"), above("idle"), database("bare"), database("cache")))
    await write(lab, "idle")
    assert await running(lab, "bare") == bare
    assert await unsaved(lab) == [f"{site}/{name}:{DATA}" for site in ("alpha", "box") for name in ("bare", "cache")]


async def test_removing_an_application_or_calling_its_data_temporary_is_a_loss(lab: Applications) -> None:
    temporary = database("cache", volumes={DATA: {"kind": "temporary"}})
    await lab.backend.documents.apply(everywhere(above("below"), above("idle"), temporary), "lab.yaml")
    losses = {loss["name"] for step in await lab.plan() for loss in step["losses"]}
    assert losses == {f"{site}/{name}:{DATA}" for site in ("alpha", "box") for name in ("bare", "cache")}
    with pytest.raises(NotAccepted):
        await lab.deploy()
    assert (await has_rows(lab, "bare"), await has_rows(lab, "cache")) == ((True, True),) * 2


async def test_a_new_claim_gets_the_data(lab: Applications) -> None:
    temporary = database("cache", volumes={DATA: {"kind": "temporary"}})
    applications = above("below"), above("idle"), database("bare", DATA, env={"TZ": "UTC"}), temporary
    await lab.backend.documents.apply(everywhere(*applications), "lab.yaml")
    consent = Consent(frozenset({f"alpha/cache:{DATA}", f"box/cache:{DATA}"}))
    outcome = await lab.backend.foreground.deploy("lab", report := Lines(), consent=consent)
    assert outcome.good, report.texts
    assert [await has_rows(lab, name) for name in ("below", "idle", "bare")] == [(True, True)] * 3
    assert (await lab.plan(), await unsaved(lab)) == ([], [])
    assert (await lab.backend.environments.status("lab")).health == "well"


async def test_replicas_with_data_of_their_own_are_not_spread(lab: Applications) -> None:
    replicas = pod("pair", database("pair"), replicas=2)
    with images_unread():
        assert (await lab.deploy(document(CLUSTER, replicas, host()))).good
    before = await lab.uids("pair")
    async with lab.cluster() as cluster:
        for row in await cluster.list(paths.pods("default"), PodRow, labels="id=pair"):
            await execute(cluster, "default", row.metadata.name, ["sh", "-c", f"echo rows > {DATA}/table"])
    async with observed(lab) as context:
        note_all_displaced(context.clusters["alpha"])
    assert (await lab.act("alpha", "scale-workers-up")).good
    assert any("one would lose the data in an anonymous volume" in text for text in lab.report.texts)
    assert await lab.uids("pair") == before


async def test_the_drain_of_an_upgrade_loses_nothing(lab: Applications) -> None:
    def cluster(version: str, *applications: Part) -> str:
        pods = (pod(each["name"], each) for each in applications)
        return document(CLUSTER | {"version": version, "workers": {"count": 2}}, *pods, host())

    with images_unread():
        assert (await lab.deploy(cluster("1.36", above("inside"), database("outside")))).good
    for name in ("inside", "outside"):
        assert await in_pod(lab, f"id={name}", f"echo rows > {DATA}/table") == ""
    await lab.backend.documents.apply(cluster("1.37", above("inside"), database("outside")), "lab.yaml")
    losses = {(step["phase"], loss["name"]) for step in await lab.plan() for loss in step["losses"]}
    assert losses == {("turn", f"alpha/outside:{DATA}")}
    with pytest.raises(NotAccepted):
        await lab.deploy()
    await lab.deployed_as(cluster("1.37", above("inside"), database("outside", DATA)))
    assert [await in_pod(lab, f"id={name}", f"cat {DATA}/table") for name in ("inside", "outside")] == ["rows\n"] * 2
