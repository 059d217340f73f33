"""An application's day in the real console, in a pod and on a Docker host; the tests build on each other."""

from __future__ import annotations

import asyncio
import re
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

import pytest

from core.api.home.prompts import known_passphrase
from tests.images import write_version
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, Part, application, document, host, pod, port
from tests.simulator.applications.job_cases import job, migration
from tests.simulator.console import after, console_of
from tests.simulator.home import Home
from tests.simulator.lab import opened
from tests.simulator.tour import Guide
from tests.simulator.volumes.container_shell import observed
from tests.tui.snapshots import screen_text

LINES = {"web": ("lab", "alpha", "web"), "box": ("lab", "box", "site")}
DATA = {"web": "alpha/default/ledger", "box": "box/ledger"}
PASSPHRASE = "correct horse"

both = pytest.mark.parametrize("component", LINES)


def site(number: int) -> Part:
    return application(
        "site",
        port(number),
        port(9000, "internal") | {"check": False},
        image="example.org/shop:1",
        probe={"kind": "http", "port": number, "period": 1},
        jobs=[migration(), job("report", "echo all is well")],
        volumes={"/data": {"kind": "claim", "claim": "ledger", "size": "1Gi"}},
        watch=1,
    )


DOCUMENT = document(CLUSTER, pod("web", site(8081)), host(site(8091)))


@asynccontextmanager
async def page_of(lab: Applications, component: str) -> AsyncIterator[Guide]:
    async with console_of(Home(lab.home)) as guide:
        await guide.select(*LINES[component])
        await guide.see("the page", "Versions", "answers in")
        yield guide


def page(guide: Guide) -> str:
    return " ".join(screen_text(guide.app).split())


async def served_tag(lab: Applications, component: str) -> str:
    """The tag of the image that answers a visitor."""
    _, body = await asyncio.to_thread(opened, await lab.endpoint(component, "public"))
    return str(re.findall(r"shop:([\w-]+)", body.decode())[0])


async def ship(guide: Guide, tag: str) -> None:
    await guide.act("ship", "i")
    await after(guide, "Ship a version of lab/", "end", "backspace", *tag, "enter")
    await guide.see("the plan", "Plan of lab", "nothing has been changed")


async def back_to_the_page(guide: Guide, component: str) -> None:
    await guide.press("1", "escape")
    await guide.select(*LINES[component])


@both
async def test_the_page_answers_at_a_glance(lab: Applications, component: str) -> None:
    async with page_of(lab, component) as guide:
        await guide.see("its jobs", "succeeded")
        text = page(guide)
    assert re.search(r"answers in \d+ ms", text)
    assert re.search(rf"version 1 example.org/shop:1, for \d+ \w+, by {lab.backend.store.caller}", text)
    assert "ago; runs before each version" in text and "report has not run yet; runs only by hand" in text
    assert "ledger in no backup" in text and "i Ship a version" in text
    assert re.search(r":80\d1/? for everybody", text)
    assert f":9000 only for the {'pods of alpha' if component == 'web' else 'containers of box'}" in text


@both
async def test_a_key_runs_a_job_and_leads_to_its_log(lab: Applications, component: str) -> None:
    async with page_of(lab, component) as guide:
        await guide.act("run-job", "R")
        await after(guide, "Run which job", "down", "enter")
        await after(guide, f"Run job report of lab/{component}/site?", "y")
        await guide.until(lambda: bool(re.search(r"report +hand .* succeeded", screen_text(guide.app))), "the job")
        await guide.press(
            "end" if screen_text(guide.app).index("migrate") < screen_text(guide.app).index("report") else "home",
            "enter",
        )
        await after(guide, "all is well", "escape", "escape")
        await guide.until(lambda: "report succeeded" in page(guide), "its result on the page")


@both
async def test_a_plan_that_is_only_looked_at_ships_nothing(lab: Applications, component: str) -> None:
    async with page_of(lab, component) as guide:
        await ship(guide, "2")
        await guide.press("escape")
        await guide.see("the page", "Versions")
    assert (await lab.backend.documents.state("lab")).draft is None


@both
async def test_a_version_is_shipped_under_a_strip_of_requests(lab: Applications, component: str) -> None:
    async with page_of(lab, component) as guide:
        await ship(guide, "2")
        await guide.press("D")
        await guide.see("the run", "● succeeded", "Visitors")
        # An application with a claim stops for its copy.
        assert re.search(r"[✖▲]■+ ", page(guide))
        await back_to_the_page(guide, component)
        await guide.see("both versions", "version 2", "U Go back, with its data of")
    assert await served_tag(lab, component) == "2"


@both
async def test_one_key_goes_back(lab: Applications, component: str) -> None:
    async with page_of(lab, component) as guide:
        await guide.act("rollback", "U")
        await guide.see("the question", "Back to version 1: example.org/shop:1, with the data", "Loses")
        await guide.press("y")
        await after(guide, "Lost for good", *DATA[component], "enter")
        await guide.see("the run", "● succeeded", "rollback")
        await back_to_the_page(guide, component)
        await guide.until(lambda: "version 3 example.org/shop:1, for" in page(guide), "the first image")
        assert "Go back" not in page(guide)
    assert await served_tag(lab, component) == "1"


async def test_a_slow_upload_of_an_image_is_cancelled_and_leaves_no_draft(
    lab: Applications, monkeypatch: pytest.MonkeyPatch
) -> None:
    archive = write_version(lab.home.parent / "slow.tar", "4")
    async with page_of(lab, "web") as guide:
        documents = guide.app.main.shared.backend().documents
        save = documents.save

        async def as_to_a_distant_server(text: str, **options: Any) -> None:
            await save(text, **options)
            await asyncio.Event().wait()

        monkeypatch.setattr(documents, "save", as_to_a_distant_server)
        await guide.act("ship", "i")
        await after(guide, "Ship a version of", "end", "ctrl+u", *str(archive), "down", "space", "enter")
        await guide.until(lambda: bool(lab.backend.store.drafts.list("lab")), "the draft")
        await after(guide, "storing the image", "escape")
        await guide.until(lambda: not lab.backend.store.drafts.list("lab"), "no draft")


async def test_an_archive_of_this_computer_is_shipped_and_its_plan_leaves_no_draft(lab: Applications) -> None:
    archive = write_version(lab.home.parent / "shop.tar", "3")
    for key, end in (("escape", "Versions"), ("D", "● succeeded")):
        async with page_of(lab, "web") as guide:
            await guide.act("ship", "i")
            await after(guide, "Ship a version of", "end", "ctrl+u", *str(archive), "down", "space", "enter")
            await after(guide, "nothing has been changed", key)
            await guide.see("its end", end)
            await guide.until(lambda: not lab.backend.store.drafts.list("lab"), "no draft")
    _, body = await asyncio.to_thread(opened, await lab.endpoint("web", "public"))
    assert b"gondolier.invalid/" in body


async def rows(lab: Applications, component: str, script: str = "cat {}/rows") -> str:
    async with observed(lab) as context:
        (volume,) = await (await context.api("alpha")()).list("/api/v1/persistentvolumes", dict)
        places = {
            "web": ("kube-2", volume["spec"]["hostPath"]["path"]),
            "box": ("box", "/var/lib/docker/volumes/ledger/_data"),
        }
        machine, directory = places[component]
        return (await context.run_on(machine, script.format(directory))).stdout.strip()


async def test_a_backup_and_its_rehearsal_show(lab: Applications) -> None:
    for component in LINES:
        await rows(lab, component, "echo saved > {}/rows")
    file, transfer, passphrase = lab.home.parent / "lab.backup", lab.backend.transfer, known_passphrase(PASSPHRASE)
    await transfer.backup("lab", file, passphrase, lambda *_: None, with_volumes=True)
    async with page_of(lab, "web") as guide:
        await guide.see("the backup", "backed up", "never rehearsed", "─  B Restore")
    assert (await transfer.rehearse(file, passphrase, lambda *_: None)).passed
    for component in LINES:
        async with page_of(lab, component) as guide:
            assert re.search(r"ledger backed up \d+ \w+ ago; rehearsed \d+ \w+ ago", page(guide))


@both
async def test_a_key_restores_only_its_data(lab: Applications, component: str) -> None:
    for each in LINES:
        await rows(lab, each, "echo spoilt > {}/rows")
    async with page_of(lab, component) as guide:
        await guide.act("restore-data", "B")
        await after(guide, f"Restore {DATA[component]}", *PASSPHRASE, "enter")
        await after(guide, "Type each name", *DATA[component], "enter")
        await after(guide, "Type lab to confirm", *"lab", "enter")
        await guide.see("the run", "● succeeded", "restore")
    assert {each: await rows(lab, each) for each in LINES} == dict.fromkeys(LINES, "spoilt") | {component: "saved"}
