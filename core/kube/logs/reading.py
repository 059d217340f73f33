"""Reads the logs of containers: existing lines merged by time, and streams of new lines."""

from __future__ import annotations

import asyncio
import heapq
from collections.abc import AsyncGenerator, AsyncIterator, Sequence
from dataclasses import dataclass

from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.logs.lines import Cursor, LogItem, LogLine, LogLost, Splitter, source_name
from core.kube.logs.outages import LogKey, Outages, now
from core.kube.rows import ContainerStatus, PodRow, Terminated
from core.support.errors import Trouble

# An idle stream is reopened after this time, because a connection may be dead without an error.
_SILENCE_SECONDS = 300.0
_BILLION = 10**9


@dataclass(frozen=True, slots=True)
class Run:
    """A run of a container, identified by its container id.

    `previous` is the id of the previous run and `ending` how it ended, both "" if unknown; `started` is in nanoseconds.
    """

    id: str
    running: bool
    previous: str
    restarts: int
    ending: str = ""
    started: int = 0


@dataclass(eq=False, slots=True)
class ContainerLog:
    """The log of a container with its read position; `ended` is True once the log of `run` was read completely.

    `tail` is the number of lines with which the first read starts, None for all.
    """

    pod: PodRow
    container: str
    cursor: Cursor
    tail: int | None = None
    run: str = ""
    ended: bool = False

    @property
    def name(self) -> str:
        return self.pod.metadata.name

    @property
    def namespace(self) -> str:
        return self.pod.metadata.namespace

    @property
    def place(self) -> LogKey:
        """The key of this log in `Outages`."""
        return self.namespace, self.name, self.container


def run_of(pod: PodRow, container: str) -> Run | None:
    """The run whose log is available, None if the container has not run yet."""
    status = _status(pod, container)
    if status is None:
        return None
    last, count = status.last_state.terminated, status.restart_count
    before = last.container_id if last else ""
    now = status.state.running or status.state.terminated
    if now is not None and (current := _current_container_id(status)):
        started = int(now.started_at.timestamp()) * _BILLION if now.started_at else 0
        return Run(current, status.state.running is not None, before, count, _termination_text(last), started)
    return Run(before, False, "", count) if before else None


def log_containers(pod: PodRow) -> list[str]:
    """All containers of a pod with logs, in the order in which they start.

    As in kubectl, which reads init containers, sidecars and debug containers as well
    (kubernetes/kubectl/pkg/polymorphichelpers/logsforobject.go).
    """
    spec = pod.spec
    return [container.name for container in (*spec.init_containers, *spec.containers, *spec.ephemeral_containers)]


def sources(
    pod: PodRow, container: str = "", *, since: int | None = None, tail: int | None = None
) -> list[ContainerLog]:
    """The logs of all containers of a pod, or of the one with this name."""
    names = [name for name in log_containers(pod) if container in ("", name)]
    return [ContainerLog(pod, name, Cursor(since, tail=tail is not None), tail) for name in names]


def has_finished(pod: PodRow, container: str) -> bool:
    """Whether a container will not run again, though its pod goes on: a debug container, or a successful init one."""
    status = _status(pod, container)
    ended = status.state.terminated if status is not None else None
    if ended is None:
        return False
    if any(spec.name == container for spec in pod.spec.ephemeral_containers):
        return True
    initial = any(spec.name == container and spec.restart_policy != "Always" for spec in pod.spec.init_containers)
    return initial and ended.exit_code == 0


async def history(
    cluster: Cluster, log_sources: Sequence[ContainerLog], *, previous: bool = False, outages: Outages | None = None
) -> AsyncGenerator[LogItem, None]:
    """The existing lines of all sources in order of time, limited to the last `tail` lines of each source.

    `previous` selects the run before the last restart, for containers that have restarted.

    A log that cannot be read is reported as `LogLost`, without affecting the others.
    """
    readable = [source for source in log_sources if _is_readable(source, previous)]
    tracker = outages or Outages()
    streams = [_existing_lines(cluster, source, previous, tracker) for source in readable]
    heads: list[tuple[int, int, LogItem]] = []
    # The requests are concurrent: in sequence, fifty logs would take as long as fifty answers.
    await asyncio.gather(*(_push(heads, number, stream) for number, stream in enumerate(streams)))
    while heads:
        _, number, item = heapq.heappop(heads)
        yield item
        await _push(heads, number, streams[number])


async def read_chunks(
    cluster: Cluster, source: ContainerLog, *, follow: bool, previous: bool = False
) -> AsyncIterator[list[LogLine]]:
    """The lines of a log from the cursor on, a list for each network read, until the API ends the stream.

    The first list is empty, and signals that the log is open.

    Raises:
        Trouble: the log cannot be read, or the connection was lost.
    """
    if source.cursor.begun:
        source.cursor.resume()
    splitter = Splitter()
    path = paths.pod(source.pod.metadata.namespace, source.name, "log")
    query = _query(source, follow, previous)
    async with cluster.stream(path, query, silence=_SILENCE_SECONDS) as response:
        yield []
        async for chunk in response.content.iter_any():
            if lines := _take_lines(source, splitter.feed(chunk)):
                yield lines
    # The next read returns the incomplete last line of a growing log again.
    if not follow and (lines := _take_lines(source, splitter.end())):
        yield lines


def _status(pod: PodRow, container: str) -> ContainerStatus | None:
    status = pod.status
    statuses = (*status.container_statuses, *status.init_container_statuses, *status.ephemeral_container_statuses)
    return next((entry for entry in statuses if entry.name == container), None)


def _is_readable(source: ContainerLog, previous: bool) -> bool:
    run = run_of(source.pod, source.container)
    return run is not None and (bool(run.restarts) or not previous)


async def _existing_lines(
    cluster: Cluster, source: ContainerLog, previous: bool, outages: Outages
) -> AsyncIterator[LogItem]:
    began = now()
    try:
        async for lines in read_chunks(cluster, source, follow=False, previous=previous):
            for line in lines:
                yield line
    except Trouble as error:
        for record in outages.lost(source.place, error, began):
            yield record
    else:
        # All later lines are new, so their number is not limited.
        source.tail = None


async def _push(heads: list[tuple[int, int, LogItem]], number: int, stream: AsyncIterator[LogItem]) -> None:
    item = await anext(stream, None)
    if item is not None:
        heapq.heappush(heads, (item.time if isinstance(item, LogLine) else 0, number, item))


def _take_lines(source: ContainerLog, raws: Sequence[str]) -> list[LogLine]:
    parsed = [source.cursor.take(raw) for raw in raws]
    pod, container, namespace = source.name, source.container, source.namespace
    return [LogLine(pod, container, *stamped, namespace) for stamped in parsed if stamped is not None]


def _query(source: ContainerLog, follow: bool, previous: bool) -> list[tuple[str, str]]:
    query = [("container", source.container), ("timestamps", "true")]
    if follow:
        query.append(("follow", "true"))
    if previous:
        query.append(("previous", "true"))
    if source.cursor.since is not None:
        query.append(("sinceTime", source.cursor.since))
    if source.tail is not None and not source.cursor.begun:
        query.append(("tailLines", str(source.tail)))
    return query


def _termination_text(last: Terminated | None) -> str:
    """How a run ended, such as "exit 137, OOMKilled"; the reasons "Error" and "Completed" are omitted."""
    if last is None:
        return ""
    reason = last.reason if last.reason not in ("", "Error", "Completed") else ""
    return ", ".join(part for part in (f"exit {last.exit_code}", reason) if part)


def _current_container_id(status: ContainerStatus) -> str:
    if status.state.running is not None:
        return status.container_id
    return status.state.terminated.container_id if status.state.terminated else ""


async def last_lines(cluster: Cluster, pod: PodRow, count: int) -> list[str]:
    """The last log lines of a pod for an error message, with a line for each log that cannot be read."""
    lines: list[str] = []
    async for item in history(cluster, sources(pod, tail=count)):
        if isinstance(item, LogLine):
            lines.append(f"{source_name(item)}: {item.text}")
        elif isinstance(item, LogLost):
            lines.append(f"{source_name(item)}: log cannot be read: {item.reason}")
    return lines[-count:]
