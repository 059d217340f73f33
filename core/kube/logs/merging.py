"""Merges the logs of pods, workloads and clusters into one stream: existing lines by time, then new lines."""

from __future__ import annotations

import asyncio
import heapq
from collections.abc import AsyncGenerator, Iterator, Sequence
from contextlib import aclosing
from dataclasses import dataclass, field
from operator import itemgetter

from core.api.logs import LogRecord, LogSource, back_record, deleted_record, lost_record
from core.api.objects import ClusterRef
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.logs.following import follow
from core.kube.logs.lines import LogDeleted, LogItem, LogLine, LogLost, LogRestarted, LogResumed
from core.kube.logs.outages import Outages
from core.kube.logs.reading import history, log_containers, sources
from core.kube.rows import PodRow
from core.support.errors import Trouble

FLUSH_SECONDS = 0.05
"""How long new lines are collected before they are sorted by time and returned."""

_BATCH = 1000
_SLOW_CLUSTER_SECONDS = 3.0
"""How long the merge of existing lines waits for a slow cluster; its lines follow later."""

# The number of network reads buffered for each group before a slow reader pauses the server.
_BUFFERED_READS = 8


@dataclass(frozen=True, slots=True)
class Group:
    """A group of pods: one pod by name, or the pods of a namespace ("" for all) that `labels` match.

    `name` limits the latter to pods whose names contain it.
    """

    ref: ClusterRef
    cluster: Cluster
    namespace: str
    pod: str = ""
    labels: str = ""
    name: str = ""

    async def pods(self) -> list[PodRow]:
        """The present pods of the group."""
        fields = f"metadata.name={self.pod}" if self.pod else ""
        rows = await self.cluster.list(paths.pods(self.namespace or None), PodRow, labels=self.labels, fields=fields)
        return [row for row in rows if self.name in row.metadata.name]


@dataclass(frozen=True, slots=True)
class LogOptions:
    """The options for the log of each container; `since` is in nanoseconds since the epoch."""

    container: str = ""
    since: int | None = None
    tail: int | None = None


async def follow_groups(groups: Sequence[Group], options: LogOptions) -> AsyncGenerator[Sequence[LogRecord], None]:
    """Follow the logs of the groups: existing lines in order of time, then new lines in batches sorted by time.

    Ends when all groups have ended. Memory usage is limited: a slow reader pauses the servers.

    Raises:
        Trouble: a single group cannot be read; with several groups, this is reported as a record instead.
    """
    outages = {group.ref: Outages() for group in groups}
    streams = [_Stream(group, options, outages[group.ref]) for group in groups]
    for stream in streams:
        stream.begin()
    try:
        async for batch in _history(streams):
            yield batch
        async for batch in _new_lines(streams):
            yield batch
    finally:
        await asyncio.gather(*(stream.close() for stream in streams))


async def read_groups(
    groups: Sequence[Group], options: LogOptions, *, previous: bool = False
) -> AsyncGenerator[Sequence[LogRecord], None]:
    """The existing lines, sorted by time; `previous` selects the run before the last restart."""
    streams = [_read(group, options, previous) for group in groups]
    record_lists = [[record async for record in stream] for stream in streams]
    ordered = list(heapq.merge(*record_lists, key=_sort_key))
    for start in range(0, len(ordered), _BATCH):
        yield ordered[start : start + _BATCH]


async def container_names(groups: Sequence[Group]) -> list[str]:
    """The names of all containers with logs, in the order in which they start, each once."""
    pod_lists = await asyncio.gather(*(group.pods() for group in groups))
    return list(dict.fromkeys(name for rows in pod_lists for row in rows for name in log_containers(row)))


def _sort_key(record: LogRecord) -> int:
    """The sort key of a record in the merge; events keep their position within their source."""
    return record.time if record.kind == "line" else 0


class _Stream:
    """Reads the log of one group, and buffers the batches that were not returned yet."""

    def __init__(self, group: Group, options: LogOptions, outages: Outages) -> None:
        self.group = group
        self.waiting: asyncio.Queue[Sequence[LogRecord] | Trouble | None] = asyncio.Queue(_BUFFERED_READS)
        self.has_data: asyncio.Event = asyncio.Event()
        self.ended = False
        self._options = options
        self._outages = outages
        self._records = Records(group.ref)
        self._task: asyncio.Task[None] | None = None

    def begin(self) -> None:
        self._task = asyncio.create_task(self._pump())

    async def close(self) -> None:
        if self._task is not None:
            self._task.cancel()
            await asyncio.gather(self._task, return_exceptions=True)

    async def take(self) -> Sequence[LogRecord] | None:
        """The next batch, None at the end; an empty batch marks the end of the existing lines.

        Raises:
            Trouble: the group cannot be read.
        """
        batch = await self.waiting.get()
        if isinstance(batch, Trouble):
            self.ended = True
            raise batch
        self.ended = batch is None
        return batch

    async def _pump(self) -> None:
        group, options = self.group, self._options
        lines = follow(
            group.cluster,
            group.namespace,
            labels=group.labels,
            pod=group.pod,
            name=group.name,
            container=options.container,
            since=options.since,
            tail=options.tail,
            outages=self._outages,
        )
        last: Trouble | None = None
        try:
            async with aclosing(lines) as batches:
                async for batch in batches:
                    await self.waiting.put([self._records.of(item) for item in batch])
                    self.has_data.set()
        except Trouble as trouble:
            last = trouble
        await self.waiting.put(last)
        self.has_data.set()


@dataclass(slots=True)
class Records:
    """Converts the items of a group to records; the records of a container share their source."""

    ref: ClusterRef
    known: dict[tuple[str, str, str], LogSource] = field(default_factory=dict)

    def of(self, item: LogItem) -> LogRecord:
        key = (item.namespace, item.pod, item.container)
        source = self.known.get(key)
        if source is None:
            source = self.known[key] = LogSource(self.ref, *key)
        match item:
            case LogLine():
                return LogRecord(source, item.time, item.text)
            case LogRestarted():
                return LogRecord(source, item.time, item.ending, "restarted")
            case LogLost():
                return lost_record(source, item.reason)
            case LogResumed():
                return back_record(source, item.seconds)
            case LogDeleted():
                return deleted_record(source)


async def _history(streams: Sequence[_Stream]) -> AsyncGenerator[Sequence[LogRecord], None]:
    """Merge the existing lines, until every stream has returned them or takes too long."""
    heads: list[tuple[int, int, LogRecord]] = []
    rest: list[Iterator[LogRecord]] = [iter(())] * len(streams)

    async def advance(number: int) -> None:
        record = next(rest[number], None)
        if record is None:
            try:
                async with asyncio.timeout(_SLOW_CLUSTER_SECONDS):
                    batch = await _next_batch(streams[number], is_only_stream=len(streams) == 1)
            except TimeoutError:
                return
            rest[number] = iter(batch or ())
            record = next(rest[number], None)
        if record is not None:
            heapq.heappush(heads, (_sort_key(record), number, record))

    await asyncio.gather(*(advance(number) for number in range(len(streams))))
    ready: list[LogRecord] = []
    while heads:
        _, number, record = heapq.heappop(heads)
        ready.append(record)
        if len(ready) == _BATCH:
            yield ready
            ready = []
        await advance(number)
    if ready:
        yield ready


async def _new_lines(streams: Sequence[_Stream]) -> AsyncGenerator[Sequence[LogRecord], None]:
    """Return new lines in batches, until every stream has ended."""
    has_data = asyncio.Event()
    for stream in streams:
        stream.has_data = has_data
    has_data.set()
    while not all(stream.ended for stream in streams):
        await has_data.wait()
        await asyncio.sleep(FLUSH_SECONDS)
        has_data.clear()
        ready = [await _buffered_records(stream, is_only_stream=len(streams) == 1) for stream in streams]
        if any(ready):
            yield sort_records(ready)
    has_data.set()


async def _buffered_records(stream: _Stream, *, is_only_stream: bool) -> Sequence[LogRecord]:
    """The buffered records of a stream."""
    records: list[LogRecord] = []
    for _ in range(_BUFFERED_READS):
        if stream.ended or stream.waiting.empty():
            break
        records += await _next_batch(stream, is_only_stream=is_only_stream) or ()
    return records


def sort_records(streams: Sequence[Sequence[LogRecord]]) -> list[LogRecord]:
    """The records of all streams, sorted by time; events keep their position after the preceding lines."""
    keyed = [pair for records in streams for pair in _with_sort_keys(records)]
    keyed.sort(key=itemgetter(0))
    return [record for _, record in keyed]


def _with_sort_keys(records: Sequence[LogRecord]) -> Iterator[tuple[int, LogRecord]]:
    newest = floor = 0
    for record in records:
        newest = max(newest, record.time)
        if record.kind != "line":
            floor = newest
        yield max(record.time, floor), record


async def _next_batch(stream: _Stream, *, is_only_stream: bool) -> Sequence[LogRecord] | None:
    if stream.ended:
        return None
    try:
        return await stream.take()
    except Trouble as trouble:
        if is_only_stream:
            raise
        group = stream.group
        source = LogSource(group.ref, group.namespace, group.pod or group.labels, "")
        return [lost_record(source, str(trouble))]


async def _read(group: Group, options: LogOptions, previous: bool) -> AsyncGenerator[LogRecord, None]:
    rows = await group.pods()
    log_sources = [
        source for row in rows for source in sources(row, options.container, since=options.since, tail=options.tail)
    ]
    records = Records(group.ref)
    async with aclosing(history(group.cluster, log_sources, previous=previous)) as items:
        async for item in items:
            yield records.of(item)
