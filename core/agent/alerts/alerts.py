"""The duty that looks for faults, posts their news to a webhook, and calls a heartbeat address while there are none."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import Any, Protocol

from core.agent.alerts.ledger import Ledger, decode, newest
from core.agent.alerts.settings import MARK_SECONDS, RUN_MARK, SERVER_MARK, TARGETS, AlertSettings, Targets
from core.agent.alerts.window import Alarms, Fault, News
from core.agent.common.chat_formats import request_for
from core.agent.common.disk_space import Disk
from core.agent.common.periods import age_text
from core.agent.common.probe import Answer, Request

AFTER = 30
"""The seconds of bad time that make an incident, as on a server by default."""

HEARTBEAT = 60
_KEPT_SECONDS, _LONGEST_PAUSE = 86400, 120
_BUSY = (408, 429)


class WatchedMachine(Protocol):
    """The machine that the duty runs on; what fails raises `OSError`."""

    def now(self) -> float: ...

    def read(self, path: str) -> str:
        """A file's text, empty if it is missing."""

    def age(self, path: str) -> float:
        """The seconds since a file was touched, infinite if it is missing."""

    def load(self) -> str: ...

    def save(self, ledger: str) -> None: ...

    def disks(self, paths: Sequence[str]) -> list[Disk]: ...

    def probe(self, requests: Sequence[Request]) -> list[Answer]: ...

    def is_alive(self, address: str) -> bool:
        """Whether a machine answers, if only with a refusal."""

    def call(self, url: str, body: bytes | None, headers: Mapping[str, str]) -> int:
        """The HTTP status of a POST, or of a GET without a body. No error contains the URL."""


class Site(Protocol):
    """A cluster or a Docker host."""

    def is_mine(self) -> bool:
        """Whether this machine is the one that looks and tells now."""

    def share(self, ledger: Ledger) -> Ledger:
        """Offer a ledger to the other machines, and return the newest. Raises `OSError`."""

    def faults(self, targets: Targets) -> list[Fault]: ...


class Alerts:
    """An event is in the ledger before it is sent, so a kill may repeat it but never loses it.

    Nothing is checked until the first deployment has written the targets.
    """

    pause = 10.0

    def __init__(
        self, settings: AlertSettings, machine: WatchedMachine, site: Site, log: Callable[[str], None] = print
    ) -> None:
        self._settings, self._machine, self._site, self._log = settings, machine, site, log
        self._ledger = self._saved = decode(machine.load())
        self._alarms = Alarms(AFTER, self._ledger.alarms)
        self._beat_at = self._retry_at = self._backoff = 0.0

    def tick(self) -> None:
        self._keep()
        targets = self._machine.read(TARGETS)
        if not (targets and self._site.is_mine()):
            self._alarms.interrupt()
            return
        is_well = self._look(Targets(**json.loads(targets)))
        self._keep()
        self._deliver()
        if is_well:
            self._beat()
        self._keep()

    def _keep(self) -> None:
        """Without an API and with a full disk, the ledger stays in memory: those are the times when alerts matter."""
        for store in (self._share, self._save):
            try:
                store()
            except OSError as error:
                self._log(f"the ledger of alerts is not stored: {error}")

    def _share(self) -> None:
        if (ledger := newest(self._ledger, self._site.share(self._ledger))) != self._ledger:
            self._ledger, self._alarms = ledger, Alarms(AFTER, ledger.alarms)

    def _save(self) -> None:
        if self._saved != self._ledger:
            self._machine.save(self._ledger.encode())
            self._saved = self._ledger

    def _change(self, **changes: Any) -> None:
        if (changed := replace(self._ledger, **changes)) != self._ledger:
            self._ledger = replace(changed, version=changed.version + 1)

    def _is_marked(self, mark: str) -> bool:
        return abs(self._machine.age(mark)) < MARK_SECONDS[mark]

    def _look(self, targets: Targets) -> bool:
        """Note what is news, and return whether all is well. What happens during a run does not count."""
        faults = [] if self._is_marked(RUN_MARK) else self._site.faults(targets)
        if self._is_marked(RUN_MARK):
            self._alarms.interrupt()
        elif news := self._alarms.look(faults, self._machine.now()):
            self._note(news)
        return not faults and self._alarms.health == "well"

    def _note(self, news: News) -> None:
        environment, component = self._settings.environment, self._settings.component
        text = news.text(f"{environment}/{component}", age_text(int(news.seconds)))
        event = {"event": news.event, "time": self._machine.now(), "environment": environment, "text": text}
        entry = {"number": self._ledger.version + 1, "event": event | news.details() | {"component": component}}
        is_sent = bool(self._settings.webhook) and not self._is_marked(SERVER_MARK)
        self._change(alarms=self._alarms.stored(), outbox=[*self._ledger.outbox, *[entry] * is_sent])
        self._log(text if is_sent else f"{text} (not sent from here)")

    def _deliver(self) -> None:
        now = self._machine.now()
        oldest = now - _KEPT_SECONDS if self._settings.webhook else float("inf")
        self._change(outbox=[entry for entry in self._ledger.outbox if entry["event"]["time"] > oldest])
        if now >= self._retry_at:
            failure = self._post_all()
            self._report("webhook", failure)
            self._backoff = min(max(self.pause, 2 * self._backoff), _LONGEST_PAUSE) if failure else 0
            self._retry_at = now + self._backoff

    def _post_all(self) -> str:
        """As on a server, all events wait for a receiver that is away, and one that it refuses holds up no other."""
        last_failure = ""
        for entry in self._ledger.outbox:
            body, headers = request_for(self._settings.webhook, self._settings.format, json.dumps(entry["event"]))
            failure, is_away = self._call(self._settings.webhook, body, headers | {"Gondolier-Event": entry["number"]})
            if is_away:
                return failure
            if not failure:
                self._change(outbox=[other for other in self._ledger.outbox if other != entry])
            last_failure = failure or last_failure
        return last_failure

    def _beat(self) -> None:
        now = self._machine.now()
        if not self._settings.heartbeat:
            self._report("heartbeat", "")
        elif not 0 < self._beat_at - now <= HEARTBEAT:
            failure, _ = self._call(self._settings.heartbeat, None, {})
            self._report("heartbeat", failure)
            self._beat_at = 0 if failure else now + HEARTBEAT - self.pause / 2

    def _call(self, url: str, body: bytes | None, headers: Mapping[str, object]) -> tuple[str, bool]:
        """Why the call failed, or "", and whether that is because the receiver is away."""
        try:
            status = self._machine.call(url, body, {name: str(value) for name, value in headers.items()})
        except OSError as error:
            return str(error), True
        return "" if 200 <= status < 300 else f"HTTP {status}", status >= 500 or status in _BUSY

    def _report(self, receiver: str, failure: str) -> None:
        if failure != self._ledger.failures.get(receiver, ""):
            failures = self._ledger.failures | {receiver: failure}
            self._change(failures={name: text for name, text in failures.items() if text})
            self._log(f"the {receiver} fails: {failure}" if failure else f"the {receiver} works again")
