"""Each row of an application's page, from a status and a profile."""

from __future__ import annotations

from dataclasses import replace

import pytest

from core.api.home.applications import ApplicationProfile, JobProfile, PortProfile, Profile, WayBack
from core.api.home.runs import DeployedVersion
from core.api.jobs import JobRun
from core.api.status import ApplicationStatus, ComponentStatus, DataStatus
from tests.tui.fakes.data import ENDPOINTS, NOON, alpha, landscape, web
from tests.tui.main.overviews import lab_of, overview, seen
from tui.main.pane.readings import Readings
from tui.state.tree import tree_lines

SITE = ApplicationProfile("site", "shop:2")


def version(number: int, copied: float | None = None, *, current: int = 2) -> DeployedVersion:
    since = NOON - 3600 * (current - number)
    return DeployedVersion("", number, {"site": f"shop:{number}"}, since, "ada", number, number == current, copied)


def page(
    profile: Profile, component: ComponentStatus | None = None, *data: DataStatus, runs: tuple[JobRun, ...] = ()
) -> list[str]:
    status = lab_of(replace(alpha(), data=data), component or web())
    (line,) = (line for line in tree_lines(seen(status), frozenset(), "", NOON) if line.key[-1] == "web")
    readings = Readings(landscape())
    readings.profile.value, readings.job_runs.value, readings.endpoints.value = profile, runs, ENDPOINTS
    return [row.replace("─", "").replace("  ", " ") for row in overview(line, readings=readings)]


@pytest.mark.parametrize(
    ("fields", "text"),
    [
        ({"served": "well", "answer_seconds": 0.0124}, "answers in 12 ms"),
        ({"served": "well", "answer_seconds": 2.34}, "answers in 2.3 s"),
        ({"served": "well"}, "accepts connections"),
        ({"served": "degraded", "answer_seconds": 0.01}, "answers only some visitors"),
        ({"reachable": False}, "does not answer"),
        ({}, "no port is checked"),
    ],
)
def test_the_headline_says_whether_it_answers(fields: dict[str, object], text: str) -> None:
    application = replace(ApplicationStatus("site", True), **fields)
    assert f" {text}, 2 of 2 pods" in page(Profile((SITE,)), replace(web(), applications=(application,)))[0]


def test_the_key_that_goes_back_stands_at_the_version_that_it_leads_to() -> None:
    versions = tuple(version(number, NOON - 540 if number == 1 else None, current=7) for number in range(7, 0, -1))
    rows = page(Profile((SITE,), versions, (WayBack("", 1, True),)))
    first = rows.index("Versions i Ship a version")
    assert rows[first + 1 : first + 7] == [
        "● version 7 shop:7, for 1 min, by ada",
        "version 6 shop:6, 1 h ago, by ada",
        "version 5 shop:5, 2 h ago, by ada",
        "version 4 shop:4, 3 h ago, by ada",
        "version 1 shop:1, 6 h ago, by ada U Go back, with its data of 10 min ago",
        "and 2 earlier versions",
    ]


def test_a_failed_version_and_an_image_that_was_set_by_hand_are_named() -> None:
    by_hand = replace(web(), instances=tuple(replace(each, image="shop:9", uid="1") for each in web().instances))
    rows = page(Profile((replace(SITE, image="shop:3"),), (version(2),), (WayBack("", 2, False),)), by_hand)
    assert "▲ but its pods have shop:9, which no deployment has recorded" in rows
    assert "▲ failed shop:3 is only in the document U Go back" in rows


def test_a_job_has_its_last_run() -> None:
    site = replace(SITE, jobs=(JobProfile("mail", "0 3 * * *"), JobProfile("migrate", before_version=True)))
    first = JobRun("site.mail.1", "site", "mail", "schedule", "shop:2", "succeeded", NOON - 900, NOON - 890, 0)
    rows = page(Profile((site,)), runs=(first, replace(first, state="failed", ended=NOON, exit_code=2)))
    assert "Jobs R Run a job L Runs and logs" in rows
    assert "✖ mail failed with exit code 2, 1 min ago; runs at 0 3 * * *" in rows
    assert "○ migrate has not run yet; runs before each version" in rows


def test_only_its_own_data_is_listed_with_backup_and_rehearsal() -> None:
    data = [
        DataStatus("claim", "default/ledger", "kube-2", NOON - 60, rehearsed=NOON, rehearsal_problem="it has ended"),
        DataStatus("claim", "other/ledger", "kube-2", NOON),
        DataStatus("host-path", "kube-2:/srv", "kube-2"),
        DataStatus("host-path", "kube-2:/srv2", "kube-2"),
    ]
    rows = page(Profile((replace(SITE, claims=("ledger",), host_paths=("/srv/files",)),)), None, *data)
    assert [row for row in rows if " claim " in row or " host path " in row] == [
        "▲ claim ledger backed up 2 min ago; its rehearsal 1 min ago failed: it has ended",
        "▲ host path kube-2:/srv in no backup",
    ]


@pytest.mark.parametrize(
    ("port", "text"),
    [
        (PortProfile(80, "TCP", "public", ("anywhere",)), "for everybody"),
        (PortProfile(80, "TCP", "public", ("anywhere",), login=True), "for everybody with a login"),
        (PortProfile(80, "TCP", "cloud", ("192.0.2.0/24",)), "for 192.0.2.0/24, and the pods of alpha"),
        (PortProfile(80, "TCP", "internal"), "only for the pods of alpha"),
    ],
)
def test_an_address_says_who_can_reach_it(port: PortProfile, text: str) -> None:
    (row,) = (row for row in page(Profile((replace(SITE, ports=(port,)),))) if "203.0.113.20" in row)
    assert row.endswith(f" {text}")
