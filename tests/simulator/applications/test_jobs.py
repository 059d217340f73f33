"""Jobs and `gondolier run`, in a pod and on a Docker host, through commands; the tests build on each other."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import pairwise
from pathlib import Path
from typing import Any

import pytest

from core.simulator.client import Client
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.job_cases import PLACES, at_terminal, job, migration, piped, runs, shop, until
from tests.simulator.home import Home
from tests.simulator.lab import opened

DOCUMENT = shop("1", migration())

everywhere = pytest.mark.parametrize("place", PLACES)


@pytest.fixture
def cli(home: Path) -> Home:
    return Home(home)


def deploy(cli: Home, text: str, status: int = 0) -> str:
    cli.apply(text)
    return cli.run("deploy", "lab", status=status)


def health(cli: Home) -> tuple[str, str]:
    status = cli.json("status", "lab")
    return status["health"], json.dumps(status)


async def served(lab: Applications) -> set[str]:
    """The versions that visitors get."""
    endpoints = [await lab.endpoint(component, "public") for component in ("web", "box")]
    pages = [(await asyncio.to_thread(opened, endpoint))[1].decode() for endpoint in endpoints]
    return {page.partition("example.org/shop:")[2].partition("<")[0] for page in pages}


@everywhere
def test_a_job_runs_once_before_the_first_version(cli: Home, place: str) -> None:
    cli.run("deploy", "lab")
    [run] = runs(cli, place, "migrate")
    assert (run["state"], run["cause"], run["image"]) == ("succeeded", "version", "example.org/shop:1")
    assert cli.run("job-runs", place, "--log", run["name"]) == "applying 1\n"
    assert run["name"] in cli.run("job-runs", place)


async def test_a_new_version_gets_the_job_in_its_own_image(cli: Home, lab: Applications) -> None:
    cli.apply(shop("2", migration()))
    assert cli.run("plan", "lab").count("job migrate of site before the new version") >= len(PLACES)
    assert cli.run("deploy", "lab").count("migrate: applying 2") == len(PLACES)
    assert [[run["image"][-1] for run in runs(cli, place, "migrate")] for place in PLACES] == [["1", "2"]] * 2
    assert await served(lab) == {"2"}
    assert await lab.plan() == []


async def test_a_failing_job_stops_its_version(cli: Home, lab: Applications) -> None:
    before = await lab.uids("web"), (await lab.container("site"))["Id"]
    report = deploy(cli, shop("3", migration("echo no column for $PASSWORD; exit 3")), status=1)
    assert report.count("job migrate of site failed with exit code 3; the old version goes on") >= len(PLACES)
    passwords = await lab.backend.applications.passwords("lab", "web")
    assert "no column for" in report
    assert not any(password in report for password in passwords.values())
    assert (await lab.uids("web"), (await lab.container("site"))["Id"]) == before
    assert await served(lab) == {"2"}
    state, text = health(cli)
    assert state == "degraded"
    assert all(f"gondolier job-runs {place} --log " in text for place in PLACES)


async def test_a_failing_job_of_a_version_with_the_same_files(cli: Home, lab: Applications) -> None:
    deploy(cli, shop("2", migration("exit 3")).replace("shop:2", "shop:3"), status=1)
    assert await served(lab) == {"2"}


@everywhere
def test_a_command_still_gets_the_running_version(cli: Home, place: str) -> None:
    assert cli.run("run", place, "--", "sh", "-c", "echo $VERSION; cat /etc/shop/motd") == "2\nwelcome to 2\n"


def test_the_former_document_needs_no_job_and_is_well(cli: Home) -> None:
    deploy(cli, shop("2", migration()))
    assert [len(runs(cli, place, "migrate")) for place in PLACES] == [4, 4]
    assert health(cli)[0] == "well"


async def test_a_job_that_takes_too_long_is_stopped_and_keeps_its_log(cli: Home, lab: Applications) -> None:
    assert "job migrate of site timed out" in deploy(cli, shop("3", migration("echo locking; sleep 1d", timeout=2)), 1)
    for place in PLACES:
        last = runs(cli, place, "migrate")[-1]
        assert (last["state"], cli.run("job-runs", place, "--log", last["name"])) == ("timed out", "locking\n")
    assert await served(lab) == {"2"}


def kill_during_job(cli: Home, text: str) -> None:
    cli.apply(text)
    with cli.start("deploy", "lab") as process:
        assert process.stdout is not None
        started = (line for line in process.stdout if "job migrate of site started" in line)
        next(started), next(started)
        process.kill()


async def test_the_next_deployment_takes_over_the_job_of_a_killed_one(cli: Home, lab: Applications) -> None:
    kill_during_job(cli, shop("4", migration("sleep 6")))
    cli.run("deploy", "lab")
    for place in PLACES:
        assert [run["state"] for run in runs(cli, place, "migrate") if run["image"][-1] == "4"] == ["succeeded"]
    assert await served(lab) == {"4"}


async def test_the_job_of_another_version_waits_for_that_of_a_killed_deployment(cli: Home, lab: Applications) -> None:
    kill_during_job(cli, shop("5", migration("sleep 6")))
    deploy(cli, shop("6", migration()))
    for place in PLACES:
        history = runs(cli, place, "migrate")
        assert [(run["image"][-1], run["state"]) for run in history[-2:]] == [("5", "succeeded"), ("6", "succeeded")]
        assert all(earlier["ended"] <= later["started"] for earlier, later in pairwise(history))
    assert await served(lab) == {"6"}


def test_going_back_to_the_running_version_waits_for_the_job_of_a_killed_deployment(cli: Home) -> None:
    kill_during_job(cli, shop("7", migration("sleep 6")))
    deploy(cli, shop("6", migration()))
    for place in PLACES:
        assert [(run["image"][-1], run["state"]) for run in runs(cli, place, "migrate")][-1] == ("7", "succeeded")


@everywhere
def test_a_command_has_input_an_exit_code_and_a_terminal(cli: Home, place: str) -> None:
    shell = piped(cli.environ, "echo $VERSION\nexit 7\n", "run", place, "--", "sh")
    assert (shell.returncode, shell.stdout) == (7, "6\n")
    assert piped(cli.environ, "to the end\n", "run", place, "cat").stdout == "to the end\n"
    status, shown = at_terminal(cli.environ, "cat /etc/shop/motd\rexit 5\r", "run", f"{place}/site", "--", "sh")
    assert (status, "welcome to 6" in shown) == (5, True), shown
    assert [run["exit_code"] for run in runs(cli, place, "run")][-3:] == [7, 0, 5]
    assert health(cli)[0] == "well"


@everywhere
def test_a_command_ends_with_its_timeout_or_its_caller(cli: Home, place: str) -> None:
    assert "timed out" in cli.run("run", place, "--timeout", "1s", "--", "sleep", "1d", status=1)
    with cli.start("run", place, "--", "sh", "-c", "echo begun; sleep 1d") as process:
        assert process.stdout is not None
        assert process.stdout.readline() == "begun\n"
        process.terminate()
        process.communicate()
    assert process.returncode == 130
    until(lambda: runs(cli, place, "run")[-1]["state"] == "failed")


@pytest.mark.parametrize(
    ("words", "status", "message"),
    [
        ("run lab/web", 2, "give a command"),
        ("run lab/web --job migrate true", 2, "only --job"),
        ("run lab/web --job migrat", 5, "migrate"),
        ("run lab/web/nope true", 5, "no application nope"),
        ("run lab/alpha true", 5, "no pod or Docker host"),
        ("run lab/box --timeout 8d true", 4, "timeout"),
        ("job-runs lab/box --log site", 5, "no run site"),
    ],
)
def test_what_cannot_run_is_refused(cli: Home, words: str, status: int, message: str) -> None:
    assert message in cli.run(*words.split(), status=status)


@contextmanager
def a_minute_later(cli: Home) -> Iterator[None]:
    """A simulated CronJob also fires in the minute of its creation; a Docker host's clock is moved on."""
    fault = {"kind": "clock-skew", "environment": "lab", "machine": "box", "parameters": {"seconds": 60}}
    asyncio.run(Client(cli.path).request("inject", dict, **fault))
    try:
        yield
    finally:
        asyncio.run(Client(cli.path).request("clear", int))


def ended(cli: Home, place: str, name: str) -> list[dict[str, Any]]:
    return until(lambda: [run for run in runs(cli, place, name) if run["ended"]])


def test_a_scheduled_job_runs_by_itself_and_counts_for_the_health(cli: Home) -> None:
    deploy(cli, shop("6", migration(), job("mail", "cat /etc/shop/motd; exit 2", schedule="* * * * *")))
    with a_minute_later(cli):
        for place in PLACES:
            run = ended(cli, place, "mail")[0]
            assert (run["cause"], run["exit_code"]) == ("schedule", 2)
            assert cli.run("job-runs", place, "--log", run["name"]) == "welcome to 6\n"
    state, text = health(cli)
    assert (state, "job mail of site failed with exit code 2" in text) == ("degraded", True)


def test_a_run_by_hand_shows_that_it_is_mended(cli: Home) -> None:
    cli.apply(shop("6", migration(), job("mail", "echo sent $(VERSION)", schedule="0 0 29 2 *")))
    assert "-schedule * * * * *" in cli.run("plan", "lab")
    cli.run("deploy", "lab")
    for place in PLACES:
        assert cli.run("run", place, "--job", "mail") == "sent 6\n"
    assert health(cli)[0] == "well"


def test_a_job_never_runs_twice_at_once(cli: Home) -> None:
    deploy(cli, shop("6", migration(), job("slow", "sleep 1d", schedule="* * * * *")))
    with a_minute_later(cli):
        until(lambda: all(runs(cli, place, "slow") for place in PLACES))
    for place in PLACES:
        assert "job slow of site is running" in cli.run("run", place, "--job", "slow", status=4)
    assert [len(runs(cli, place, "slow")) for place in PLACES] == [1, 1]
    assert [runs(cli, place, "mail") for place in PLACES] == [[], []]


async def test_jobs_leave_with_their_declaration(cli: Home, lab: Applications) -> None:
    before = await lab.uids("web"), (await lab.container("site"))["Id"]
    deploy(cli, shop("6"))
    assert {run["job"] for place in PLACES for run in cli.json("job-runs", place)} == {"run"}
    assert (await lab.uids("web"), (await lab.container("site"))["Id"]) == before
    assert await lab.plan() == []
