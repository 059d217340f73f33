"""The logs of a Docker host's containers: sorted by time, and followed across restarts and lost connections."""

from __future__ import annotations

from collections.abc import AsyncGenerator, AsyncIterator, Mapping
from contextlib import aclosing, asynccontextmanager
from dataclasses import dataclass, field
from types import SimpleNamespace
from typing import Any

from core.kube.logs.lines import LogItem, LogLine, LogLost, LogRestarted, LogResumed
from core.support.errors import Unreachable
from core.workloads.docker.logs import host_log


def stamped(second: int, text: str) -> str:
    return f"2026-01-01T00:00:{second:02}.000000001Z {text}"


@dataclass
class _Host:
    """A host with scripted logs: each read returns lines or raises an error; then the container has its next state."""

    readings: dict[str, list[list[str] | Unreachable]]
    states: list[dict[str, Any]] = field(default_factory=list)
    state: dict[str, Any] = field(default_factory=lambda: {"Status": "running", "StartedAt": stamped(0, "").strip()})
    asked: list[tuple[int | None, int | None]] = field(default_factory=list)
    host: SimpleNamespace = field(default_factory=lambda: SimpleNamespace(name="box"))

    @asynccontextmanager
    async def engine(self) -> AsyncIterator[_Host]:
        yield self

    def owns(self, marks: Mapping[str, str] | None, application: str) -> bool:
        return True

    async def find_container(self, name: str) -> Mapping[str, Any]:
        if self.state["Status"] != "running" and self.states:
            seen, self.state = self.state, self.states.pop(0)
            return {"Id": name, "Config": {}, "State": seen}
        return {"Id": name, "Config": {}, "State": self.state}

    async def lines(
        self, name: str, *, follow: bool, since: int | None = None, tail: int | None = None
    ) -> AsyncGenerator[str, None]:
        self.asked.append((since, tail))
        waiting = next(readings for key, readings in self.readings.items() if key in name)
        reading = waiting.pop(0) if waiting else []
        if isinstance(reading, Unreachable):
            raise reading
        for line in reading:
            yield line
        if follow and self.states:
            self.state = self.states.pop(0)


async def _collect(host: _Host, last: str, *applications: str, **options: int) -> list[LogItem]:
    log_items: list[LogItem] = []
    async with aclosing(host_log(host, applications, True, **options)) as batches:
        async for batch in batches:
            log_items += batch
            if any(isinstance(item, LogLine) and item.text == last for item in batch):
                break
    return log_items


async def test_existing_lines_are_sorted_by_time() -> None:
    host = _Host({"db": [[stamped(1, "a"), stamped(3, "c")]], "site": [[stamped(2, "b")]]})
    log_items = await _collect(host, "c", "db", "site", tail=7)
    assert [(item.pod, item.text) for item in log_items if isinstance(item, LogLine)] == [
        ("db", "a"),
        ("site", "b"),
        ("db", "c"),
    ]
    assert isinstance(log_items[0], LogLine)
    assert log_items[0].time == 1_767_225_601_000_000_001
    assert host.asked[0] == (None, 7)


async def test_a_lost_connection_is_reported_once_and_reading_resumes() -> None:
    away = Unreachable("no answer")
    twins = [stamped(1, "a"), stamped(1, "a")]
    host = _Host({"db": [twins, away, away, [*twins, stamped(2, "b")]]})
    log_items = await _collect(host, "b", "db")
    assert [type(item) for item in log_items] == [LogLine, LogLine, LogLost, LogResumed, LogLine]


async def test_a_restart_note_shows_how_the_previous_run_ended() -> None:
    ended = {"Status": "exited", "StartedAt": stamped(0, "").strip(), "ExitCode": 137, "OOMKilled": True}
    restarted = {"Status": "running", "StartedAt": stamped(5, "").strip()}
    host = _Host({"db": [[stamped(1, "a")], [], [stamped(6, "b")]]}, [ended, restarted])
    log_items = await _collect(host, "b", "db")
    assert isinstance(log_items[1], LogRestarted)
    assert (log_items[1].ending, log_items[1].time) == ("exit 137, OOMKilled", 1_767_225_605_000_000_001)


async def test_the_first_start_of_a_container_is_not_a_restart() -> None:
    ended = {"Status": "exited", "StartedAt": stamped(0, "").strip(), "ExitCode": 0}
    created = {"Status": "created", "StartedAt": "0001-01-01T00:00:00Z"}
    restarted = {"Status": "running", "StartedAt": stamped(5, "").strip()}
    host = _Host({"db": [[stamped(1, "a")], [], [stamped(6, "b")]]}, [ended, created, restarted])
    log_items = await _collect(host, "b", "db")
    assert [type(item) for item in log_items] == [LogLine, LogRestarted, LogLine]


async def test_many_existing_lines_come_in_batches() -> None:
    lines = [stamped(n // 50, str(n)) for n in range(2500)]
    host = _Host({"db": [lines]})
    async with aclosing(host_log(host, ["db"], False)) as batches:
        assert [len(batch) async for batch in batches] == [1000, 1000, 500]
