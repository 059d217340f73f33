"""A sound cluster and Docker host under load, which a server watches, raise no alarm in half an hour."""

from __future__ import annotations

import os
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from tests.health.documents import NAME
from tests.health.faults import FAULTS
from tests.health.judging import injected
from tests.health.site import Site
from tests.kubernetes.probes import eventually
from tests.server.receiver import receiving
from tests.server.serving import Server
from tests.simulator.home import Home

MINUTES = float(os.environ.get("GONDOLIER_TEST_MINUTES", "30"))
VISITORS, PAUSE = 2, 0.5
SETTINGS = '[server]\nwebhook = {{url = "{url}"}}\ngrants = [{{environments = ["{name}"], nspawn = true}}]\n'

pytestmark = [pytest.mark.long, pytest.mark.timeout(MINUTES * 60 + 1800)]


@pytest.fixture
def events(site: Site, tmp_path: Path) -> Iterator[list[Any]]:
    """What the webhook gets from a server on the lab's home, with the default settings for alarms."""
    home, received = Home(site.home), list[Any]()
    home.environ = site.environment | {"GONDOLIER_CONFIG": str(tmp_path / "config.toml")}
    server = Server(tmp_path, home)
    with receiving(received) as url:
        server.configure(SETTINGS.format(url=url, name=NAME))
        server.start()
        try:
            yield received
        finally:
            server.close()
    assert "Traceback" not in server.log.read_text()


def keep_visiting(site: Site, end: float) -> Counter[str]:
    """How often each failure was seen; "" counts the answers."""
    outcomes = Counter[str]()
    while time.monotonic() < end:
        outcomes.update(failure for failures in site.visit().failures.values() for failure in failures)
        time.sleep(PAUSE)
    return outcomes


def test_no_alarm_until_there_is_a_fault(site: Site, events: list[Any]) -> None:
    """The fault at the end shows that the server was watching, and that its events arrive."""
    end = time.monotonic() + MINUTES * 60
    with ThreadPoolExecutor(VISITORS) as pool:
        outcomes = sum(pool.map(keep_visiting, [site] * VISITORS, [end] * VISITORS), Counter[str]())
    answered = outcomes.pop("", 0)
    print(f"FIGURE {MINUTES:g} minutes: {answered} answers, {outcomes.total()} failures {outcomes.most_common(5)}")
    assert events == []
    with injected(site, [fault for fault in FAULTS if fault.name == "forward_rejects"]):
        eventually(lambda: any(event.get("health") == "down" for event in events), "an alarm arrives", 180)
    eventually(lambda: events[-1]["event"] == "recovery", "its end arrives", 300)
    print(*(f"FIGURE {event['event']}: {event['text']}" for event in events), sep="\n")
