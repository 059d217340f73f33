"""A migration of a volume comes after that volume's copy; the tests build on each other."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.simulator.applications.documents import CLUSTER, application, document, host, pod, port
from tests.simulator.applications.job_cases import PLACES, job, migration, runs
from tests.simulator.home import Home

NUMBERS = (8081, 8091)


def ledger(version: str, check: str = "true") -> str:
    """Each migration adds its version to a file of the volume, and a second job then checks the result."""
    jobs = [migration(f"echo {version} >> /data/schema"), job("check", check, before_version=True)]
    fields = {"jobs": jobs, "volumes": {"/data": {"kind": "claim", "claim": "ledger", "size": "1Gi"}}}
    sites = [application("site", port(number), image=f"example.org/shop:{version}", **fields) for number in NUMBERS]
    return document(CLUSTER, pod("web", sites[0]), host(sites[1]))


DOCUMENT = ledger("1")


@pytest.fixture
def cli(home: Path) -> Home:
    return Home(home)


def schemas(cli: Home) -> list[list[str]]:
    return [cli.run("run", place, "cat", "/data/schema").split() for place in PLACES]


def test_a_failing_job_brings_the_data_back(cli: Home) -> None:
    cli.apply(ledger("2", "exit 1"))
    assert cli.run("deploy", "lab", status=1).count("the previous version goes on serving, with its data") >= 2
    assert schemas(cli) == [["1"], ["1"]]


def test_a_job_whose_work_was_taken_back_runs_again(cli: Home) -> None:
    cli.apply(ledger("2"))
    cli.run("deploy", "lab")
    assert schemas(cli) == [["1", "2"], ["1", "2"]]


def test_a_roll_back_runs_no_job_and_has_the_data_from_before_the_migration(cli: Home) -> None:
    before = [runs(cli, place, "migrate") for place in PLACES]
    for place in PLACES:
        [loss] = (loss["name"] for step in cli.json("rollback", place, "--plan") for loss in step["losses"])
        cli.run("rollback", place, "--yes", "--accept-loss", loss)
    assert schemas(cli) == [["1"], ["1"]]
    assert [runs(cli, place, "migrate") for place in PLACES] == before
    assert cli.json("plan", "lab") == []
