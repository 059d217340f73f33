"""Versions go back with their data, in a pod and on a Docker host; the tests build on each other."""

from __future__ import annotations

import asyncio
import re
from typing import Any

from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, Part, document, host, pod, port
from tests.simulator.applications.job_cases import migration
from tests.simulator.home import Home

LEDGER = {"/data": {"kind": "claim", "claim": "ledger", "size": "1Gi"}}
LATE_CRASH: dict[str, Any] = {"entrypoint": ["sh", "-c", "serve & sleep 3; exit 1"]}
NEVER_READY: dict[str, Any] = {"entrypoint": ["sh", "-c", "exit 1"]}
LOSSES = {"db": "alpha/default/ledger", "box": "box/ledger"}


def server(tag: str, **fields: Any) -> Part:
    return {
        "name": "server",
        "image": f"example.org/db:{tag}",
        "ports": [port(5432, "internal")],
        "volumes": LEDGER,
    } | fields


def shop(tag: str, other: str = "1", **fields: Any) -> str:
    bystander = {"name": "other", "image": f"example.org/other:{other}", "ports": [port(81, "internal")]}
    return document(CLUSTER, pod("db", server(tag, **fields)), host(server(tag, **fields), bystander))


DOCUMENT = shop("1")


async def on_disks(lab: Applications, command: str) -> list[str]:
    """Run a command on the machines of the claim and of the Docker volume; {} is the volume's directory."""
    async with lab.backend.records.context(lab.backend.records.deployed("lab")) as context:
        await context.observe()
        (volume,) = await (await context.api("alpha")()).list("/api/v1/persistentvolumes", dict)
        places = {"kube-2": volume["spec"]["hostPath"]["path"], "box": "/var/lib/docker/volumes/ledger/_data"}
        return [(await context.run_on(name, command.format(path))).stdout.strip() for name, path in places.items()]


async def write(lab: Applications, text: str) -> None:
    await on_disks(lab, f"echo {text} > {{}}/rows")


async def state(lab: Applications) -> list[tuple[str, str]]:
    """The image's tag and the data, of the pod and of the container."""
    async with lab.cluster() as cluster:
        (replica,) = await cluster.list("/api/v1/namespaces/default/pods", dict, labels="id=db")
    container = await lab.container("server")
    assert replica["status"]["phase"] == "Running" and container["State"]["Running"]
    images = replica["spec"]["containers"][0]["image"], container["Config"]["Image"]
    return [
        (image.rpartition(":")[2], data) for image, data in zip(images, await on_disks(lab, "cat {}/rows"), strict=True)
    ]


async def run(lab: Applications, *words: str, status: int = 0) -> str:
    return await asyncio.to_thread(Home(lab.home).run, *words, status=status)


async def roll_back(lab: Applications, *options: str) -> None:
    for component, loss in LOSSES.items():
        await run(lab, "rollback", f"lab/{component}", "--yes", "--accept-loss", loss, *options)


async def deploy_and_migrate(lab: Applications, text: str) -> str:
    """Deploy a version that fails; it changes the data once both volumes are copied. Returns the message."""
    deploying = asyncio.create_task(lab.deploy(text))
    lab.report.texts.clear()
    while sum(" is copied on " in line for line in lab.report.texts) < len(LOSSES):
        assert not deploying.done(), lab.report.texts
        await asyncio.sleep(0.05)
    await write(lab, "migrated")
    outcome = await deploying
    assert not outcome.good
    return "\n".join(lab.report.texts)


async def test_a_first_version_has_nothing_to_go_back_to(lab: Applications) -> None:
    assert "there is no earlier version" in await run(lab, "rollback", "lab/db", "--yes", status=4)
    assert "use --yes" in await run(lab, "rollback", "lab/db", status=2)
    await run(lab, "rollback", "lab/nope", "--list", status=5)


async def test_a_new_image_gets_a_copy_and_the_plan_says_so(lab: Applications) -> None:
    await write(lab, "one")
    await lab.backend.documents.apply(shop("2"), "lab.yaml")
    subjects = {change["subject"] for step in await lab.plan() for change in step["changes"]}
    assert {"copy of claim ledger", "copy of volume ledger"} <= subjects
    await lab.deployed_as(shop("2"))
    await write(lab, "two")
    newest, first = Home(lab.home).json("rollback", "lab/db", "--list")
    assert (newest["images"], newest["is_current"], newest["copied"]) == ({"server": "example.org/db:2"}, True, None)
    assert first["since"] < first["copied"] and first["by"] == lab.backend.store.caller


async def test_taking_the_data_back_is_a_named_loss_even_without_a_terminal(lab: Applications) -> None:
    for component, loss in LOSSES.items():
        refusal = await run(lab, "rollback", f"lab/{component}", "--yes", status=4)
        assert re.search(rf"{loss}: writes since (\S+ )?\d\d:\d\d", refusal)
        assert f"--accept-loss {loss}" in refusal
    assert await state(lab) == [("2", "two")] * 2


async def test_the_version_can_go_back_first_and_the_data_later(lab: Applications) -> None:
    await roll_back(lab, "--keep-data")
    assert await state(lab) == [("1", "two")] * 2
    await roll_back(lab)
    assert await state(lab) == [("1", "one")] * 2
    assert await lab.plan() == []
    assert "there is no earlier version" in await run(lab, "rollback", "lab/db", "--yes", status=4)


async def test_image_and_data_go_back_together_and_other_applications_stay(lab: Applications) -> None:
    await lab.deployed_as(shop("1", other="2"))
    await lab.deployed_as(shop("3", other="2"))
    await write(lab, "three")
    bystander = (await lab.container("other"))["Id"]
    await roll_back(lab)
    assert await state(lab) == [("1", "one")] * 2
    assert (await lab.container("other"))["Id"] == bystander
    assert await lab.plan() == []


async def test_a_version_that_never_became_ready_goes_back_with_its_data(lab: Applications) -> None:
    await write(lab, "one")
    report = await deploy_and_migrate(lab, shop("4", **NEVER_READY))
    assert report.count("the previous version goes on serving, with its data") >= 2
    assert await state(lab) == [("1", "one")] * 2


async def test_after_a_failed_deployment_only_the_document_goes_back(lab: Applications) -> None:
    before = await lab.uids("db")
    assert "whose deployment has failed" in await run(lab, "action", "lab/box", "recreate-containers", status=4)
    await run(lab, "rollback", "lab/db", "--yes")
    await run(lab, "rollback", "lab/box", "--yes")
    assert await lab.plan() == []
    assert await lab.uids("db") == before


async def test_a_version_that_was_ready_keeps_its_writes_until_the_user_gives_them_up(lab: Applications) -> None:
    report = await deploy_and_migrate(lab, shop("5", **LATE_CRASH))
    assert "`gondolier rollback lab/box/server` takes a copy back" in report
    assert await state(lab) == [("1", "migrated")] * 2
    await roll_back(lab)
    assert await state(lab) == [("1", "one")] * 2
    assert await lab.plan() == []


async def test_without_room_the_plan_warns(lab: Applications) -> None:
    await lab.backend.documents.apply(shop("6"), "lab.yaml")
    await lab.inject("disk-full", "box")
    try:
        (warning,) = (text for step in await lab.plan() for text in step["advice"] if "no copy" in text)
    finally:
        await lab.clear()
    assert "no copy of volume ledger" in warning and "MiB of free space" in warning


async def test_a_claim_can_do_without_a_copy(lab: Applications) -> None:
    await lab.deployed_as(shop("6", volumes={"/data": LEDGER["/data"] | {"keep_copy": False}}))
    assert not any("is copied" in line for line in lab.report.texts)
    await write(lab, "six")
    await run(lab, "rollback", "lab/db", "--yes")
    assert (await state(lab))[0] == ("1", "six")


async def test_a_job_comes_after_the_copy_and_runs_again_once_its_writes_were_taken_back(lab: Applications) -> None:
    await lab.deployed_as(shop("7"))
    await write(lab, "seven")
    report = await deploy_and_migrate(lab, shop("8", jobs=[migration("sleep 5; exit 3")]))
    assert report.count("the previous version goes on serving, with its data") == 2
    assert await state(lab) == [("7", "seven")] * 2
    for _ in range(2):
        report = await deploy_and_migrate(lab, shop("8", jobs=[migration("echo done")], **NEVER_READY))
        assert report.count("job migrate of server succeeded") == 2
    assert await state(lab) == [("7", "seven")] * 2


async def test_a_roll_back_runs_no_job(lab: Applications) -> None:
    for tag in ("8", "9"):
        await lab.deployed_as(shop(tag, jobs=[migration("echo done")]))
    for component in LOSSES:
        assert "migrate" not in await run(lab, "rollback", f"lab/{component}", "--yes", "--keep-data")
    assert await state(lab) == [("8", "seven")] * 2
    assert await lab.plan() == []
