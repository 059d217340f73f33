"""A webhook hears of each turn for the worse, each new cause and each end. The tests build on each other."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

import pytest

from core.environment.backups.freshness import record_schedule
from core.simulator.client import Client
from core.store.store import Store
from tests.server.receiver import receiving
from tests.server.serving import LAB, Server, serving, until
from tests.simulator.applications.documents import CLUSTER, application, document, pod, port

pytestmark = pytest.mark.timeout(400)

SITE = document(CLUSTER, pod("web", application("site", port(80))), pod("db", application("main", port(5432))))
WEB = "//clusters/lab/alpha/apis/apps/v1/namespaces/default/deployments/web"
NO_BACKUP = "no scheduled backup has succeeded"


@dataclass(frozen=True, slots=True)
class Alarmed:
    server: Server
    url: str
    events: list[Any]

    def alert_after(self, seconds: int) -> None:
        self.server.configure(f'[server]\nalert_after = "{seconds}s"\nwebhook = {{url = "{self.url}"}}\n')

    @contextmanager
    def crashing(self, name: str) -> Iterator[None]:
        client = Client(self.server.home.path)
        fault = asyncio.run(client.request("inject", dict, kind="pod-crash-loop", environment="lab", pod=name))
        yield
        asyncio.run(client.request("clear", int, number=fault["id"]))

    def expect_backups(self, *, expected: bool) -> None:
        with Store(self.server.home.path) as store:
            record_schedule(store, "lab", writes_backups=expected)

    def told(self, health: str, field: str, text: str) -> Any:
        """The next event with this health and this text in a field; those before it are dropped."""

        def find() -> Any:
            while self.events:
                if (event := self.events.pop(0))["health"] == health and text in str(event[field]):
                    return event
            return None

        return until(find, 120)

    def wait_for(self, health: str) -> None:
        until(lambda: self.server.admin("GET", "/environments")[0]["health"] == health, 120)


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Alarmed]:
    events: list[Any] = []
    with receiving(events) as url, serving(tmp_path_factory.mktemp("alarms"), SITE) as server:
        lab = Alarmed(server, url, events)
        lab.wait_for("well")
        lab.alert_after(2)
        yield lab


def test_a_lasting_fault_silences_no_later_one(lab: Alarmed) -> None:
    lab.expect_backups(expected=True)
    first = lab.told("degraded", "cause", NO_BACKUP)
    with lab.crashing("web"):
        assert lab.told("down", "cause", "web")["change"] == "worse"
        with lab.crashing("db"):
            assert lab.told("down", "began", "db")["change"] == "cause"
        assert "web" in lab.told("down", "ended", "db")["cause"]
    better = lab.told("degraded", "ended", "web")
    assert (better["event"], better["change"], better["lasting"]) == ("incident", "better", [NO_BACKUP])
    with lab.crashing("web"):
        assert lab.told("down", "cause", "web")["since"] == first["since"]
    lab.told("degraded", "ended", "web")


def test_a_restart_repeats_nothing_and_tells_the_end(lab: Alarmed) -> None:
    lab.server.stop()
    lab.server.start()
    taken = until(lambda: lab.server.admin("GET", f"{LAB}/status")["taken"])
    until(lambda: lab.server.admin("GET", f"{LAB}/status")["taken"] > taken + 5)
    lab.expect_backups(expected=False)
    until(lambda: lab.events, 120)
    assert [(event["event"], event["ended"]) for event in lab.events] == [("recovery", [NO_BACKUP])]
    lab.events.clear()


def test_an_incident_that_the_last_release_left_open_ends(lab: Alarmed) -> None:
    lab.server.stop()
    with Store(lab.server.home.path) as store:
        store.values.set("lab", "", "incident", {"health": "down", "since": 1000.0})
    lab.server.start()
    assert lab.told("well", "text", "lab is well again")["since"] == 1000.0


def test_flapping_is_one_incident(lab: Alarmed) -> None:
    """Each outage ends as soon as the server has seen it, so only their sum is long enough."""
    lab.alert_after(15)
    for _ in range(10):
        for replicas, health in ((0, "down"), (1, "well")):
            patch = {"spec": {"replicas": replicas}}
            lab.server.admin("PATCH", WEB, patch, Content_Type="application/merge-patch+json")
            lab.wait_for(health)
    assert lab.events
    until(lambda: lab.events[-1]["event"] == "recovery", 200)
    assert [(event["event"], event["health"]) for event in lab.events] == [("incident", "down"), ("recovery", "well")]
