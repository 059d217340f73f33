"""Compares the health and its cause with what the client gets."""

from __future__ import annotations

import os
import re
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass

from tests.health.client import Harm, Visit
from tests.health.faults import Fault
from tests.health.site import Site

DEADLINE = float(os.environ.get("GONDOLIER_TEST_DEADLINE", "30"))
"""Seconds after a fault or a cure in which a status that agrees must be asked for."""
RECOVERY = 180
"""Seconds that the lab may take to serve the client again, which is no concern of the health."""

_HEALTHS = {Harm.NONE: ("degraded",), Harm.PARTIAL: ("degraded", "down"), Harm.OUTAGE: ("down",)}
"""Those that agree with the client while there is a fault."""


@dataclass(frozen=True)
class Look:
    """A visit and a status of the same moment."""

    visit: Visit
    health: str
    cause: str

    def disagreement(self, faults: Sequence[Fault]) -> str:
        """What is wrong while these faults are present, or "". The cause must name the more harmful one."""
        harm = max((fault.harm for fault in faults), default=Harm.NONE)
        if self.visit.harm < harm or (self.visit.harm and not faults):
            return f"the client does not get what the test has prepared, {harm.name}"
        healths = _HEALTHS[self.visit.harm] if faults else ("well",)
        if self.health not in healths:
            return f"the health is not {' or '.join(healths)}"
        places = [fault.place for fault in faults if fault.harm == harm or self.visit.harm > harm]
        if faults and not any(all(re.search(word, self.cause, re.IGNORECASE) for word in place) for place in places):
            return f"the cause does not name {' or '.join(' and '.join(place) for place in places)}"
        return ""

    def __str__(self) -> str:
        return f"{self.health}: {self.cause} [client: {self.visit}]"


def look(site: Site) -> Look:
    with ThreadPoolExecutor() as pool:
        visit, status = pool.submit(site.visit), site.status()
    return Look(visit.result(), status["health"], status["cause"])


def await_agreement(site: Site, faults: Sequence[Fault], title: str, seconds: float = DEADLINE) -> None:
    """Wait for a look that agrees, and print when it had come."""
    began = time.monotonic()
    while disagreement := (seen := look(site)).disagreement(faults):
        if time.monotonic() - began > seconds:
            print(f"DISAGREED {title}: {disagreement}; {seen}")
            raise AssertionError(f"{seconds:.0f} s after {title}, {disagreement}; {seen}")
        time.sleep(1)
    print(f"FIGURE {title}: {time.monotonic() - began:.1f} s; {seen.health} {seen.cause}")


def await_service(site: Site) -> None:
    """Wait until the client gets everything."""
    end = time.monotonic() + RECOVERY
    while (visit := site.visit()).harm:
        assert time.monotonic() < end, f"the lab does not recover: {visit}"
        time.sleep(0.5)


def await_soundness(site: Site) -> None:
    """Wait until nothing is left of an earlier test."""
    end = time.monotonic() + RECOVERY
    while (seen := look(site)).disagreement(()):
        assert time.monotonic() < end, f"the lab is not sound to begin with: {seen}"


@contextmanager
def injected(site: Site, faults: Sequence[Fault]) -> Iterator[None]:
    """The faults are cured in the reverse order, whatever fails; the client is then served again."""
    with ExitStack() as stack:
        stack.callback(await_service, site)
        for fault in faults:
            for place, command in fault.cure:
                stack.callback(site.execute, place, command)
            for place, command in fault.inject:
                site.execute(place, command)
        yield
