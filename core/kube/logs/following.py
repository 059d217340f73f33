"""Follows the logs of all containers of a pod or a selector, across disconnects, restarts and new pods."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import AsyncGenerator, Awaitable, Callable, Sequence
from dataclasses import dataclass
from functools import partial

from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.errors import StreamTimeout
from core.kube.client.watch import Deleted, Lost, Synced, watch
from core.kube.logs.lines import LogDeleted, LogItem, LogLost, LogRestarted
from core.kube.logs.outages import Outages, now
from core.kube.logs.reading import ContainerLog, Run, has_finished, history, read_chunks, run_of, sources
from core.kube.rows import PodRow
from core.kube.rows.status_text import pod_finished
from core.support.backoff import Backoff
from core.support.errors import Trouble, Unreachable
from core.support.spelling import counted

# Each batch is one network read: a slow reader pauses the streams instead of filling the memory.
_QUEUE = 64
MAX_STREAMS = 200
_BATCH = 500
_FIRST_PAUSE = 0.25
_LONGEST_PAUSE = 10.0


async def follow(
    cluster: Cluster,
    namespace: str,
    *,
    labels: str = "",
    pod: str = "",
    name: str = "",
    container: str = "",
    since: int | None = None,
    tail: int | None = None,
    outages: Outages | None = None,
) -> AsyncGenerator[Sequence[LogItem], None]:
    """The logs of one pod (`pod`) or of all pods that `labels` match, in batches: first the existing lines by time.

    `name` limits the latter to pods whose names contain it. An empty batch marks the end of the existing lines. An
    empty `namespace` selects all namespaces, empty `labels` match all pods. At most 200 containers are read at once; a
    record names the others. `since` is in nanoseconds since the epoch, `tail` is the number of lines for each
    container, at least 1. The logs of a single pod end when it is deleted or finished; those of a selector are
    endless, and include new pods from their first line. Callers that read several logs of a cluster share `outages`,
    so that each outage is reported once.

    Raises:
        Trouble: the one pod, the namespace or a pod with this `name` does not exist.
    """
    if labels and pod:
        raise ValueError("follow either a pod or a selector")
    follower = _Follower(cluster, namespace, pod, _Options(container, since, tail, name), outages or Outages())
    task = asyncio.create_task(follower.guarded(partial(follower.watch, labels)))
    try:
        while (batch := await follower.queue.get()) is not None:
            if isinstance(batch, Exception):
                raise batch
            yield batch
    finally:
        tasks = [task, *follower.tasks]
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


@dataclass(frozen=True, slots=True)
class _Options:
    """The options for the logs of each pod."""

    container: str
    since: int | None
    tail: int | None
    name: str = ""

    def sources(self, pod: PodRow) -> list[ContainerLog]:
        return sources(pod, self.container, since=self.since, tail=self.tail)


class _Follower:
    """The followed pods, with a task for each container."""

    def __init__(self, cluster: Cluster, namespace: str, pod: str, options: _Options, outages: Outages) -> None:
        self._cluster = cluster
        self._namespace = namespace
        self._pod = pod
        self._options = options
        self._outages = outages
        self._pods: dict[str, PodRow] = {}
        self._changed = asyncio.Condition()
        self._started: dict[str, set[str]] = {}
        self._streams: Counter[str] = Counter()
        self.queue: asyncio.Queue[Sequence[LogItem] | Exception | None] = asyncio.Queue(_QUEUE)
        self.tasks: set[asyncio.Task[None]] = set()

    async def guarded(self, work: Callable[[], Awaitable[None]]) -> None:
        """Run a task, and pass its exceptions to the reader of the queue."""
        try:
            await work()
        except Exception as error:
            await self.queue.put(error)

    async def watch(self, labels: str) -> None:
        """Watch the pods, and start to read the containers of new ones."""
        fields = f"metadata.name={self._pod}" if self._pod else ""
        first, attempted_at = True, now()
        path = paths.pods(self._namespace or None)
        async for delta in watch(self._cluster, path, PodRow, labels=labels, fields=fields):
            if isinstance(delta, Lost):
                reason = delta.reason.removeprefix(f"{self._cluster.name}: ")
                await self._send(self._outages.api_lost(reason, attempted_at))
                attempted_at = now() + delta.retry
                continue
            attempted_at = now()
            if isinstance(delta, Synced):
                await self._send(self._outages.resumed())
                await self._synced(first)
                first = False
                continue
            if self._options.name not in delta.row.metadata.name:
                continue
            await self._update_pod(delta.row, deleted=isinstance(delta, Deleted))
            if not first and (pod := self._pods.get(delta.row.metadata.uid)) is not None:
                await self._start_new(pod)

    async def _synced(self, first: bool) -> None:
        if first and not self._pods and (name := self._pod or self._options.name):
            where = f"{self._cluster.name}/{self._namespace}".rstrip("/")
            problem = f"pod {name} does not exist" if self._pod else f"no pod has {name} in its name"
            raise Trouble(problem, where=where, fix="list the pods to see their names")
        if first and not self._pods and self._namespace:
            await self._check_namespace()
        if first:
            await self._send_history()

    async def _check_namespace(self) -> None:
        """Report a wrong namespace, in which the API server finds no pods instead of an error."""
        try:
            namespace = await self._cluster.get(paths.item("v1", "namespaces", None, self._namespace))
        except Trouble:
            # Some users may not read the object itself, and the watch reports a lost connection.
            return
        if namespace is None:
            raise Trouble(f"namespace {self._namespace} does not exist", where=self._cluster.name)

    async def _send_history(self) -> None:
        pods = list(self._pods.values())
        log_sources = [source for pod in pods for source in self._options.sources(pod)]
        if self._pod and not log_sources:
            raise Trouble(f"pod {self._pod} has no container {self._options.container}", where=self._cluster.name)
        for source in log_sources:
            run = run_of(source.pod, source.container)
            source.run = run.id if run else ""
        batch: list[LogItem] = []
        async for entry in history(self._cluster, log_sources, outages=self._outages):
            batch.append(entry)
            if len(batch) == _BATCH:
                await self.queue.put(batch)
                batch = []
        if batch:
            await self.queue.put(batch)
        await self.queue.put(())
        await self._start(log_sources)

    async def _start_new(self, pod: PodRow) -> None:
        """Read a new pod, or a debug container that was added to a known one, from its first line."""
        started = self._started.get(pod.metadata.uid, ())
        await self._start(
            [source for source in sources(pod, self._options.container) if source.container not in started]
        )

    async def _start(self, log_sources: Sequence[ContainerLog]) -> None:
        for source in log_sources:
            self._started.setdefault(source.pod.metadata.uid, set()).add(source.container)
        if not self._pod:
            # The streams are limited, and a finished init container has no further output.
            log_sources = [
                source for source in log_sources if not (source.run and has_finished(source.pod, source.container))
            ]
        free = max(0, MAX_STREAMS - len(self.tasks))
        if rest := log_sources[free:]:
            affected = f"this and {counted(len(rest) - 1, 'other container')} are" if rest[1:] else "this container is"
            reason = f"{affected} not read: the limit is {MAX_STREAMS} containers"
            await self._send([LogLost(rest[0].name, rest[0].container, reason, rest[0].namespace)])
        self._streams.update(source.pod.metadata.uid for source in log_sources[:free])
        for source in log_sources[:free]:
            task = asyncio.create_task(self.guarded(partial(self._follow, source)))
            self.tasks.add(task)
            task.add_done_callback(self._ended)

    def _ended(self, task: asyncio.Task[None]) -> None:
        self.tasks.discard(task)
        if self._pod and not self.tasks and not task.cancelled():
            self.tasks.add(asyncio.create_task(self.queue.put(None)))

    async def _update_pod(self, row: PodRow, *, deleted: bool) -> None:
        async with self._changed:
            if deleted:
                self._pods.pop(row.metadata.uid, None)
                self._started.pop(row.metadata.uid, None)
            elif not _is_older(row, self._pods.get(row.metadata.uid)):
                self._pods[row.metadata.uid] = row
            self._changed.notify_all()

    async def _refresh_pod(self, source: ContainerLog) -> None:
        """Refresh the pod before reading on, because the watch may report a restart later than the log shows it."""
        path = paths.pod(source.pod.metadata.namespace, source.name)
        try:
            row = await self._cluster.read(path, PodRow)
        except Trouble:
            # The next read fails with the same error, and reports it.
            return
        if row is None or row.metadata.uid != source.pod.metadata.uid:
            await self._update_pod(source.pod, deleted=True)
        else:
            await self._update_pod(row, deleted=False)

    async def _follow(self, source: ContainerLog) -> None:
        """Read every run of a container, until its pod is deleted or finished."""
        pauses = Backoff(_FIRST_PAUSE, _LONGEST_PAUSE, 2)
        while (run := await self._next_run(source)) is not None:
            position = source.cursor.since
            complete = await self._switch_run(source, run) and await self._read(source, follow=run.running)
            source.ended = complete and not run.running
            if source.cursor.since != position:
                pauses.restart()
            if not source.ended:
                await self._wait_for_change(source, run, pauses.take())
                await self._refresh_pod(source)
        await self._finish_stream(source.pod)

    async def _finish_stream(self, pod: PodRow) -> None:
        """Report a deleted pod when the last of its logs has ended."""
        uid = pod.metadata.uid
        self._streams[uid] -= 1
        if not self._streams[uid]:
            del self._streams[uid]
            if uid not in self._pods:
                await self._send([LogDeleted(pod.metadata.name, namespace=pod.metadata.namespace)])

    async def _next_run(self, source: ContainerLog) -> Run | None:
        """Wait for the run to read next; None if there will be no further run."""
        async with self._changed:
            while (pod := self._pods.get(source.pod.metadata.uid)) is not None:
                source.pod = pod
                run = run_of(pod, source.container)
                if run is not None and not (source.ended and run.id == source.run):
                    return run
                if pod_finished(pod) or (source.ended and has_finished(pod, source.container)):
                    return None
                await self._changed.wait()
        return None

    async def _switch_run(self, source: ContainerLog, run: Run) -> bool:
        """If a new run has started, finish the log of the old run and report the restart.

        Returns False if the rest of the old log cannot be read yet.
        """
        if source.run and run.id != source.run:
            if not source.ended and run.previous == source.run:
                source.ended = await self._read(source, follow=False, previous=True)
                if not source.ended:
                    return False
            await self._send([LogRestarted(source.name, source.container, run.ending, run.started, source.namespace)])
        source.run = run.id
        return True

    async def _read(self, source: ContainerLog, *, follow: bool, previous: bool = False) -> bool:
        """Pass on lines until the stream ends; returns False if it was interrupted or cannot be read yet.

        An interruption is not reported if reading resumes immediately.
        """
        began, reading = now(), False
        try:
            async for lines in read_chunks(self._cluster, source, follow=follow, previous=previous):
                if not reading:
                    await self._send(self._outages.resumed(source.place))
                    reading = True
                await self._send(lines)
        except Trouble as error:
            if previous and not isinstance(error, Unreachable):
                # The log of the previous run has been deleted.
                return True
            if not reading:
                await self._send(self._outages.lost(source.place, error, began))
            return reading and isinstance(error, StreamTimeout)
        return True

    async def _send(self, items: Sequence[LogItem]) -> None:
        """Pass on a batch unless it is empty, because an empty batch has a special meaning."""
        if items:
            await self.queue.put(items)

    async def _wait_for_change(self, source: ContainerLog, run: Run, pause: float) -> None:
        """Wait until the run is over, or until it is time to retry."""

        def over() -> bool:
            pod = self._pods.get(source.pod.metadata.uid)
            return pod is None or run_of(pod, source.container) != run

        async with self._changed:
            try:
                async with asyncio.timeout(pause):
                    await self._changed.wait_for(over)
            except TimeoutError:
                return


def _is_older(row: PodRow, current: PodRow | None) -> bool:
    """Whether the watch reports an older state than the last read of the pod."""
    versions = [state.metadata.resource_version for state in (row, current) if state is not None]
    return (
        len(versions) == 2 and all(version.isdecimal() for version in versions) and int(versions[0]) < int(versions[1])
    )
