"""Unit files and their drop-ins, parsed as systemd does.

Source: systemd.syntax(7), systemd.unit(5), systemd.service(5).
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Literal

from core.simulator.filesystem import Files

FOLDERS = ("/etc/systemd/system", "/run/systemd/system", "/usr/lib/systemd/system")
"""The directories of unit files, in order of precedence."""

Load = Literal["loaded", "not-found", "masked", "bad-setting"]

_UNITS = {
    **dict.fromkeys(("ms", "msec"), 0.001),
    **dict.fromkeys(("", "s", "sec", "second", "seconds"), 1.0),
    **dict.fromkeys(("m", "min", "minute", "minutes"), 60.0),
    **dict.fromkeys(("h", "hr", "hour", "hours"), 3600.0),
    **dict.fromkeys(("d", "day", "days"), 86400.0),
    **dict.fromkeys(("w", "week", "weeks"), 7 * 86400.0),
}
"""The seconds of each unit of a time span. Source: systemd.time(7)."""
_SPAN = re.compile(r"(\d+(?:\.\d+)?)\s*([a-z]*)")


@dataclass(frozen=True, slots=True)
class Command:
    """A command line of a unit. The prefix "-" sets `ignore_failure`."""

    argv: tuple[str, ...]
    ignore_failure: bool


@dataclass(frozen=True)
class Definition:
    """The content of a unit's files. `stamps` are their paths and versions at the time they were read."""

    name: str
    load: Load = "not-found"
    path: str = ""
    settings: Mapping[tuple[str, str], tuple[str, ...]] | None = None
    stamps: tuple[tuple[str, str], ...] = ()

    def all(self, section: str, key: str) -> tuple[str, ...]:
        """All values of a setting. An empty value resets those before it."""
        return (self.settings or {}).get((section, key), ())

    def words(self, section: str, key: str) -> tuple[str, ...]:
        """The words of a setting that holds a list."""
        return tuple(word for value in self.all(section, key) for word in value.split())

    def last(self, key: str, default: str = "", section: str = "Service") -> str:
        """The last value of a setting."""
        return (self.all(section, key) or (default,))[-1]

    @cached_property
    def type(self) -> str:
        """The unit's type; "simple" by default."""
        return self.last("Type", "simple" if self.all("Service", "ExecStart") else "oneshot")

    @property
    def description(self) -> str:
        return self.last("Description", self.name, "Unit")

    @cached_property
    def requires(self) -> tuple[str, ...]:
        return (*self.words("Unit", "Requires"), *self.words("Unit", "BindsTo"))

    @cached_property
    def wants(self) -> tuple[str, ...]:
        return self.words("Unit", "Wants")

    @cached_property
    def after(self) -> tuple[str, ...]:
        return self.words("Unit", "After")

    @cached_property
    def before(self) -> tuple[str, ...]:
        return self.words("Unit", "Before")

    @cached_property
    def wanted_by(self) -> tuple[str, ...]:
        """The targets that start the unit when it is enabled."""
        return self.words("Install", "WantedBy")

    @property
    def restart(self) -> str:
        return self.last("Restart", "no")

    @property
    def restart_seconds(self) -> float:
        return seconds(self.last("RestartSec", "100ms"))

    @property
    def start_seconds(self) -> float:
        """The start timeout in seconds."""
        return seconds(self.last("TimeoutStartSec", self.last("TimeoutSec", "90s")))

    @property
    def remains(self) -> bool:
        """Whether a oneshot stays active after its command has exited."""
        return self.last("RemainAfterExit", "no") in ("yes", "true", "1", "on")

    @property
    def start_limit(self) -> tuple[int, float]:
        """The number of starts allowed within a number of seconds; 0 seconds means no limit."""
        interval = self.last("StartLimitIntervalSec", "10s", "Unit")
        return int(self.last("StartLimitBurst", "5", "Unit")), seconds(interval)

    def commands(self, key: str) -> list[Command]:
        """The command lines of a setting such as ExecStartPre."""
        return [_command(line) for line in self.all("Service", key)]


def read_definition(files: Files, name: str) -> Definition:
    """Read the unit's files from the machine."""
    path = next((f"{folder}/{name}" for folder in FOLDERS if files.entry(f"{folder}/{name}", follow=False)), "")
    if not path:
        return Definition(name)
    stamps = tuple(_stamps(files, path, name))
    entry = files.entry(path, follow=False)
    if entry is not None and (entry.target == "/dev/null" or (entry.kind == "f" and entry.size == 0)):
        return Definition(name, "masked", path, stamps=stamps)
    settings = _settings("\n".join(files.text(file) for file, _ in stamps))
    if name.endswith(".service") and not any(settings.get(("Service", key)) for key in ("ExecStart", "ExecStop")):
        return Definition(name, "bad-setting", path, settings, stamps)
    return Definition(name, "loaded", path, settings, stamps)


def current_stamps(files: Files, definition: Definition) -> tuple[tuple[str, str], ...]:
    """The current versions of the unit's files. If they differ from the definition's, a daemon-reload is needed."""
    return tuple(_stamps(files, definition.path, definition.name))


def _stamps(files: Files, path: str, name: str) -> Iterator[tuple[str, str]]:
    drop_ins = (
        f"{folder}/{name}.d/{drop_in_name}"
        for folder in FOLDERS
        for drop_in_name in files.listing(f"{folder}/{name}.d")
    )
    for file in (path, *(drop_in for drop_in in drop_ins if drop_in.endswith(".conf"))):
        entry = files.entry(file)
        yield file, f"{entry.sha256}@{entry.modified}" if entry else "gone"


def _settings(text: str) -> dict[tuple[str, str], tuple[str, ...]]:
    settings: dict[tuple[str, str], tuple[str, ...]] = {}
    section = ""
    for line in _join_lines(text):
        if line.startswith("["):
            section = line.strip("[]")
            continue
        key, _, value = line.partition("=")
        setting = section, key.strip()
        settings[setting] = (*settings.get(setting, ()), value.strip()) if value.strip() else ()
    return settings


def _join_lines(text: str) -> Iterator[str]:
    """The lines without comments. A line that ends with a backslash is joined with the next one."""
    pending = ""
    for raw in text.splitlines():
        line = raw.strip()
        if not line or line[0] in "#;":
            continue
        pending += line
        if pending.endswith("\\"):
            pending = pending[:-1] + " "
            continue
        yield pending
        pending = ""


def _command(line: str) -> Command:
    text = line.lstrip("-@:+!")
    return Command(tuple(shlex.split(text)), "-" in line[: len(line) - len(text)])


def seconds(text: str) -> float:
    """The seconds of a time span such as "2", "100ms" or "1min 30s". "infinity" counts as a year."""
    if text == "infinity":
        return 365 * 86400.0
    return sum(float(number) * _UNITS.get(unit, 1.0) for number, unit in _SPAN.findall(text))
