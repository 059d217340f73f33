"""What a status has kept from the time of a run is no incident."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from typing import Any

from core.api.status import EnvironmentStatus
from core.engine.lock import acquire
from core.environment.http_checks.rate_limits import PAUSE
from core.server.incidents import Incidents
from core.store.store import Store

BEGINNING, ALERT_AFTER = 1000.0, 2


def test_a_fault_counts_once_the_answers_from_a_run_have_expired(tmp_path: Path) -> None:
    now, told = BEGINNING, list[float]()

    def look() -> None:
        status = EnvironmentStatus("lab", "ready", "simulated", True, deployed=True, taken=now, trouble="no answer")
        incidents.check({"lab": status})

    with Store(tmp_path) as store:
        store.environments.create("lab")
        service: Any = SimpleNamespace(store=store, settings=SimpleNamespace(alert_after=ALERT_AFTER))
        service.announce, service.note = lambda *_, **__: told.append(now), lambda *_: None
        incidents, lock = Incidents(service, lambda: now), acquire(store, "lab")
        look()
        lock.release()
        for _ in range(20):
            now += 1
            look()
    assert told == [BEGINNING + PAUSE + 1 + ALERT_AFTER]
