"""A version changes only when somebody ships it, in a pod and on a Docker host; the tests build on each other."""

from __future__ import annotations

import asyncio
import re
from typing import Any

from core.kube.client import paths
from core.kube.rows.common import PINNED
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, application, document, host, pod, port
from tests.simulator.applications.job_cases import job
from tests.simulator.applications.ledger_cases import LOSSES, roll_back, run, server, shop, state, write
from tests.simulator.home import Home

LATEST = "example.org/db:latest"
DOCUMENT = shop("1")


def latest(**fields: Any) -> str:
    return shop("latest", jobs=[job("nightly", "true", schedule="0 3 * * *")], **fields)


async def move_tag(lab: Applications) -> None:
    await lab.inject("tag-moved", parameters={"image": LATEST})


async def digests(lab: Applications) -> set[str]:
    """Those of the pod, of its CronJob and of the container."""
    async with lab.cluster() as cluster:
        (replica,) = await cluster.list(paths.pods("default"), dict, labels="id=db")
        (schedule,) = await cluster.list("/apis/batch/v1/cronjobs", dict)
    async with lab.engine() as engine:
        image = await engine.image((await lab.container("server"))["Image"])
    assert image is not None
    scheduled = schedule["spec"]["jobTemplate"]["spec"]["template"]["spec"]["containers"][0]["image"]
    names = (replica["status"]["containerStatuses"][0]["imageID"], scheduled, *image["RepoDigests"])
    return {name.partition("@")[2] for name in names}


async def test_a_killed_roll_back_is_finished_with_its_data(lab: Applications) -> None:
    await write(lab, "one")
    await lab.deployed_as(shop("2"))
    await write(lab, "two")
    for component in LOSSES:
        await asyncio.to_thread(kill_roll_back, Home(lab.home), component, "pod db stopped|container server stopped")
        await run(lab, "deploy", "lab")
    assert await state(lab) == [("1", "one")] * 2
    assert await lab.plan() == []


async def test_writes_after_a_killed_roll_back_need_consent_again(lab: Applications) -> None:
    await lab.deployed_as(shop("2"))
    await asyncio.to_thread(kill_roll_back, Home(lab.home), "db", "pulling example.org/db:1")
    await write(lab, "later")
    assert f"--accept-loss {LOSSES['db']}" in await run(lab, "deploy", "lab", status=4)
    assert (await state(lab))[0] == ("2", "later")
    await run(lab, "deploy", "lab", "--accept-loss", LOSSES["db"])
    assert (await state(lab))[0] == ("1", "one")


def kill_roll_back(home: Home, component: str, pattern: str) -> None:
    with home.start("rollback", f"lab/{component}", "--yes", "--accept-loss", LOSSES[component]) as process:
        assert process.stdout is not None
        next(line for line in process.stdout if re.search(pattern, line))
        process.kill()


async def test_neither_a_restart_nor_a_changed_variable_upgrades_a_tag(lab: Applications) -> None:
    await move_tag(lab)
    await lab.deployed_as(latest())
    (first,) = await digests(lab)
    await move_tag(lab)
    assert (await lab.act("db", "recreate-pod")).good and (await lab.act("box", "recreate-containers")).good
    assert await digests(lab) == {first}
    await lab.deployed_as(latest(env={"TZ": "UTC"}))
    assert await digests(lab) == {first}
    assert not any("is copied" in line for line in lab.report.texts)
    assert [each.image for each in (await lab.component("db")).instances] == [LATEST]


async def test_the_plan_of_a_host_shows_only_what_changes(lab: Applications) -> None:
    await lab.backend.documents.apply(latest(env={"TZ": "CET"}), "lab.yaml")
    changes = (change for step in await lab.plan() for change in step["changes"])
    (change,) = (change for change in changes if change["subject"] == "container server")
    assert [line for line in change["diff"] if line[0] in "+-"] == ["+new value of variable TZ"]
    await lab.backend.documents.discard("lab")


async def test_a_roll_back_gets_the_same_bytes_though_the_machine_has_lost_them(lab: Applications) -> None:
    before = await digests(lab)
    await lab.deployed_as(shop("3"))
    async with lab.engine() as engine:
        await engine.untag(LATEST)
    await roll_back(lab)
    await lab.deployed_as(latest(env={"TZ": "UTC"}))
    assert await digests(lab) == before


async def test_a_pod_that_pulls_at_every_start_is_pinned_to_what_it_runs(lab: Applications) -> None:
    before, path = await digests(lab), paths.item("apps/v1", "deployments", "default", "db")
    async with lab.cluster() as cluster:
        template = (await cluster.get(path) or {})["spec"]["template"]
        template["metadata"]["annotations"][PINNED] = None
        template["spec"]["containers"][0] |= {"image": LATEST, "imagePullPolicy": "Always"}
        await cluster.patch(path, {"spec": {"template": template}})
    assert "pulls the newest image at every start" in str(await lab.plan())
    await lab.deployed_as(latest(env={"TZ": "UTC"}))
    assert await digests(lab) == before


async def test_scaling_after_a_failed_version_scales_the_one_that_runs(lab: Applications) -> None:
    def site(image: str) -> str:
        return document(CLUSTER, pod("web", application("web", port(80), image=image)), host(server("1")))

    await lab.deployed_as(site("nginx:1.29"))
    assert not (await lab.deploy(site("no-such-nginx:2"))).good
    assert (await lab.act("web", "scale-pod-up")).good, lab.report.texts
    instances = (await lab.component("web")).instances
    assert [(each.image, each.ready) for each in instances] == [("nginx:1.29", True)] * 2
