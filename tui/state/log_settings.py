"""Display settings of logs, kept while the console is open."""

from __future__ import annotations

from typing import Literal, NamedTuple

Times = Literal["time", "date", "utc", "age", "none"]
TIMES: tuple[Times, ...] = ("time", "date", "utc", "age", "none")
Names = Literal["short", "full", "none"]
NAMES: tuple[Names, ...] = ("short", "full", "none")


class LogSettings(NamedTuple):
    """Display settings of a log; the next log starts with those of the last one."""

    times: Times = "time"
    names: Names = "short"
    json: bool = True
    wrap: bool = False
    colours: bool = True
