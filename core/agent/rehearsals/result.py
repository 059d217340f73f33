"""The result of a rehearsal. Times are in seconds since the epoch."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class Rehearsal:
    """Whether an application has started on its data from the backup of `backup`; `problem` is empty if it has.

    One that is `skipped` could not be judged, and `problem` says why. `log` has the last lines of one that has not
    started, without secrets.
    """

    application: str
    backup: float
    time: float
    problem: str = ""
    skipped: bool = False
    volumes: tuple[str, ...] = ()
    log: str = ""
