"""Versions go back with their data, in a pod and on a Docker host; the tests build on each other."""

from __future__ import annotations

import re

from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.job_cases import migration
from tests.simulator.applications.ledger_cases import (
    LATE_CRASH,
    LEDGER,
    LOSSES,
    NEVER_READY,
    deploy_and_migrate,
    roll_back,
    run,
    shop,
    state,
    write,
)
from tests.simulator.home import Home

DOCUMENT = shop("1")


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
    await run(lab, "action", "lab/box", "recreate-containers")
    assert await state(lab) == [("1", "one")] * 2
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
    assert "no copy of volume ledger" in warning and "2.1 GB of free space" in warning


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
        output = await run(lab, "rollback", f"lab/{component}", "--yes", "--keep-data")
        assert "job migrate is not undone" in output and "job migrate of" not in output
    assert await state(lab) == [("8", "seven")] * 2
    assert await lab.plan() == []
