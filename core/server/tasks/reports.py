"""The files of a task: its report, which one process appends to and any number of readers follow, and its output."""

from __future__ import annotations

import os
import threading
import time
from collections.abc import Callable
from pathlib import Path

import msgspec

from core.api.status import ReportLine
from core.server.service import Service
from core.store.home import private_directory

REPORT, OUTPUT, LOG = "report.jsonl", "file", "log"

_CHUNK = 1 << 18


def task_directory(service: Service, number: int) -> Path:
    return service.state.directory / "tasks" / str(number)


class ReportWriter:
    """A `Printer` that numbers its lines after those of earlier attempts; `before_line` is called for each."""

    def __init__(self, directory: Path, before_line: Callable[[], object] = lambda: None) -> None:
        self._path = private_directory(directory) / REPORT
        self._before_line = before_line
        self._writing = threading.Lock()
        self._path.touch(mode=0o600)
        earlier = self._path.read_bytes()
        self._count = earlier.count(b"\n")
        # A killed process may have left half a line, which no reader has taken.
        os.truncate(self._path, earlier.rfind(b"\n") + 1)

    def line(self, component: str, machine: str, level: str, text: str) -> None:
        with self._writing, self._path.open("ab") as file:
            self._before_line()
            self._count += 1
            file.write(
                msgspec.json.encode(ReportLine(self._count, time.time(), component, level, text, machine)) + b"\n"
            )

    def report(self, text: str, level: str = "info") -> None:
        self.line("", "", level, text)

    def end(self, state: str, message: str, *, simulated: bool = False) -> None:
        """The outcome is stored with the task."""


class ReportReader:
    """Reads the complete lines of a report, each once."""

    def __init__(self, directory: Path) -> None:
        self._path = directory / REPORT
        self._offset = 0
        self._count = 0

    def read(self) -> list[tuple[int, bytes]]:
        """The next lines as JSON, with their numbers; none at the present end."""
        try:
            with self._path.open("rb") as file:
                file.seek(self._offset)
                lines = [line for line in file.readlines(_CHUNK) if line.endswith(b"\n")]
        except FileNotFoundError:
            return []
        numbered = list(enumerate((line.rstrip() for line in lines), self._count + 1))
        self._count += len(lines)
        self._offset += sum(map(len, lines))
        return numbered
