"""Announces an incident once an environment has been unhealthy for a while, and again when it has recovered."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping

from core.api.status import LIVE_RUN, EnvironmentStatus
from core.api.team.errors import failure_of
from core.engine.lock import live_holder
from core.server.access.callers import SERVER
from core.server.service import Service
from core.support.errors import Trouble
from core.support.periods import age_text

_ANNOUNCED = "incident"
"""The store's key for the health and start time of the announced incident, so that a restart does not repeat it."""


class Runs:
    """Tracks the runs of environments, to tell whether a status was taken while none was changing them."""

    def __init__(self, service: Service, clock: Callable[[], float] = time.time) -> None:
        self._service, self._clock = service, clock
        self._last_seen: dict[str, float] = {}

    def is_at_rest(self, status: EnvironmentStatus) -> bool:
        """Whether the status is of a deployed environment, and was taken after its last run was seen. Blocking."""
        name = status.environment
        if live_holder(self._service.store, name) is not None:
            self._last_seen[name] = self._clock()
        return status.deployed and status.status not in LIVE_RUN and status.taken > self._last_seen.get(name, 0)


class Incidents:
    """Sends one event when an incident begins and one when it ends, and another if it turns into an outage."""

    def __init__(self, service: Service, clock: Callable[[], float] = time.time) -> None:
        self._service, self._clock, self._runs = service, clock, Runs(service, clock)
        self._changed: dict[str, float] = {}
        """For each environment, the time since which its health has differed from the announced one."""

    def check(self, statuses: Mapping[str, EnvironmentStatus]) -> None:
        """Announce the changes of health that have lasted for `alert_after`. Blocking."""
        news = [status for status in statuses.values() if self._runs.is_at_rest(status) and self._is_news(status)]
        now = self._clock()
        self._changed = {status.environment: self._changed.get(status.environment, now) for status in news}
        for status in news:
            if now - self._changed[status.environment] >= self._service.settings.alert_after:
                self._announce(status, self._changed.pop(status.environment))

    def _is_news(self, status: EnvironmentStatus) -> bool:
        announced = self._service.store.values.get(status.environment, "", _ANNOUNCED)
        if announced is None:
            return status.health != "well"
        return status.health == "well" or (status.health == "down" and announced["health"] != "down")

    def _announce(self, status: EnvironmentStatus, since: float) -> None:
        """Announce an incident or a recovery. The event is stored first, so a kill may repeat it but never loses it."""
        service, name = self._service, status.environment
        began = service.store.values.get(name, "", _ANNOUNCED, {"since": since})["since"]
        details = {"health": status.health, "cause": status.cause, "since": began}
        if status.health == "well":
            text = f"{name} is well again after {age_text(int(since - began))}"
            service.announce("recovery", name, text, **details)
            service.store.values.delete(name, "", _ANNOUNCED)
            service.note(SERVER, "recovery", name, text)
        else:
            text = f"{name}: {status.health}: {status.cause}"
            service.announce("incident", name, text, **details)
            service.store.values.set(name, "", _ANNOUNCED, {"health": status.health, "since": began})
            service.note(SERVER, "incident", name, text, failure_of(Trouble(text)))
