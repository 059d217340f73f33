"""When a run has finished, the first request is served, and its figures are those that the client has seen."""

from __future__ import annotations

import json
from contextlib import ExitStack
from typing import Any

import pytest

from tests.health.client import Harm, Visit, Watch
from tests.health.documents import NAME
from tests.health.judging import await_soundness
from tests.health.site import Site

pytestmark = [pytest.mark.long, pytest.mark.timeout(1800)]

SECONDS, SHARE = 1.5, 0.2
"""How far the figures may differ, because the two ask at other moments, and a database only once a second."""
RATE = 5
"""Requests a second to each page."""


def judged_run(site: Site, *words: str) -> dict[str, tuple[Any, Watch]]:
    """Run a command beside the client, compare their figures, and give both by application."""
    watches = {name: Watch(site.pages[name][0], 1 / RATE) for name in ("web", "plain", "front", "back", "blog")}
    watches |= {name: Watch(database, 0.5) for name, database in site.databases.items()}
    with ExitStack() as stack:
        for watch in watches.values():
            stack.enter_context(watch)
        report = site.run(*words, "--json", timeout=1200)
        first = site.visit()
    downtimes = json.loads(report.splitlines()[-1])["costs"]
    compared = {name: (downtime_of(name, downtimes), watch) for name, watch in watches.items()}
    for cost, watch in compared.values():
        print(f"FIGURE {cost}; client: {watch.failed} of {watch.requests} failed, away {watch.away:.1f} s")
    assert first.harm == Harm.NONE, first
    assert [cost["name"] for cost, watch in compared.values() if not agrees(cost, watch)] == []
    await_soundness(site)
    return compared


def downtime_of(application: str, downtimes: list[Any]) -> Any:
    matching = [cost for cost in downtimes if application in cost["name"]]
    assert len(matching) == 1, f"{application} in {downtimes}"
    return matching[0]


def agrees(cost: Any, watch: Watch) -> bool:
    """The time away is the client's, and the run counts failed requests where the client has lost some time."""
    is_as_long = abs(cost["away"] - watch.away) <= max(SECONDS, SHARE * watch.away)
    is_counted = cost["failed"] > 0 if watch.away > SECONDS else cost["failed"] <= SECONDS * RATE
    return bool(cost["answers"] and cost["requests"] > cost["failed"] and is_as_long and is_counted)


def test_the_first_visit_after_the_first_up_is_served(deployed: tuple[Site, Visit]) -> None:
    _, first = deployed
    assert first.harm == Harm.NONE, first


def test_a_new_version(site: Site) -> None:
    compared = judged_run(site, "up", site.declare("2"), "--yes")
    assert [name for name in ("front", "back", "sql", "store") if compared[name][1].failed] == []


@pytest.mark.parametrize(("machine", "away"), [("box", "blog"), ("alpha/gateway-1", "web"), ("alpha/kube-3", "back")])
def test_a_reboot(site: Site, machine: str, away: str) -> None:
    cost, watch = judged_run(site, "action", f"{NAME}/{machine}", "reboot")[away]
    assert cost["failed"] and watch.failed
    assert machine.removeprefix("alpha/") in cost["during"]
