"""Announces each turn for the worse of an environment, each new cause, and each end."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict

from core.agent.alerts.window import Alarms, Fault, News
from core.agent.common.periods import age_text
from core.api.status import LIVE_RUN, EnvironmentStatus
from core.api.team.errors import failure_of
from core.engine.lock import live_holder
from core.environment.http_checks.rate_limits import PAUSE
from core.server.access.callers import SERVER
from core.server.faults import faults_of
from core.server.service import Service
from core.support.errors import Trouble

_ANNOUNCED = "incident"
"""The store's key for what was announced of the open incident, so that a restart does not repeat it."""


class Runs:
    """Tracks the runs of environments, to tell whether a status was taken while none was changing them."""

    def __init__(self, service: Service, clock: Callable[[], float] = time.time) -> None:
        self._service, self._clock = service, clock
        self._last_seen: dict[str, float] = {}

    def is_at_rest(self, status: EnvironmentStatus, margin: float = 0) -> bool:
        """Whether the environment is deployed, and its last run was seen `margin` s before the status. Blocking."""
        name = status.environment
        if live_holder(self._service.store, name) is not None:
            self._last_seen[name] = self._clock()
        is_later = status.taken > self._last_seen.get(name, 0) + margin
        return status.deployed and status.status not in LIVE_RUN and is_later


class Incidents:
    """Sends the events of `Alarms` for each environment, and leaves out what happens during a run."""

    def __init__(self, service: Service, clock: Callable[[], float] = time.time) -> None:
        self._service, self._clock, self._runs = service, clock, Runs(service, clock)
        self._alarms: dict[str, Alarms] = {}

    def check(self, statuses: Mapping[str, EnvironmentStatus]) -> None:
        """Announce what is news in these statuses. Blocking."""
        deployed = {name for name, status in statuses.items() if status.deployed}
        self._alarms = {name: alarms for name, alarms in self._alarms.items() if name in deployed}
        for name, status in statuses.items():
            # A status repeats the answers to requests for that long, also those that a run has caused.
            if self._runs.is_at_rest(status, margin=PAUSE):
                self._look(name, faults_of(status))
            elif name in self._alarms:
                self._alarms[name].interrupt()

    def _look(self, name: str, faults: Sequence[Fault]) -> None:
        """If the event cannot be stored, the next look starts from what was."""
        alarms = self._alarms.pop(name, None) or self._restored(name, faults)
        alarms.after = self._service.settings.alert_after
        if news := alarms.look(faults, self._clock()):
            self._announce(name, news, alarms)
        self._alarms[name] = alarms

    def _restored(self, name: str, faults: Sequence[Fault]) -> Alarms:
        stored = self._service.store.values.get(name, "", _ANNOUNCED)
        if stored and "faults" not in stored:
            stored = stored | {"faults": [asdict(fault) for fault in _inherited(stored["health"], faults)]}
        return Alarms(self._service.settings.alert_after, stored)

    def _announce(self, name: str, news: News, alarms: Alarms) -> None:
        """The event is stored first, so a kill may repeat it but never loses it."""
        service, text = self._service, news.text(name, age_text(int(news.seconds)))
        service.announce(news.event, name, text, **news.details())
        if news.health == "well":
            service.store.values.delete(name, "", _ANNOUNCED)
        else:
            service.store.values.set(name, "", _ANNOUNCED, alarms.stored())
        is_bad_news = news.change in ("worse", "cause")
        service.note(SERVER, news.event, name, text, failure_of(Trouble(text)) if is_bad_news else None)


def _inherited(health: str, faults: Sequence[Fault]) -> list[Fault]:
    """The faults of an incident of 0.4.0, which stored only the health: the first present one that has this health.

    Others may have been silenced by it, and are news.
    """
    same = [fault for fault in faults if fault.health == health]
    return [fault for fault in same if fault.cause == same[0].cause] or [Fault("", health, f"it was {health}")]
