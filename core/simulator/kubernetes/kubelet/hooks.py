"""The kubelet functions that the API server calls: logs, commands and port connections."""

from __future__ import annotations

import asyncio
import math
import socket
from collections.abc import AsyncIterator

import msgspec

from core.simulator.applications import handler
from core.simulator.kubernetes.errors import ApiError, bad_request
from core.simulator.kubernetes.hooks import LogOptions, Streams, stream_output
from core.simulator.kubernetes.kubelet import images
from core.simulator.kubernetes.kubelet.fleet import Fleet
from core.simulator.kubernetes.kubelet.lifecycle import spec_of
from core.simulator.kubernetes.kubelet.listeners import ListeningPod
from core.simulator.kubernetes.kubelet.log import RunLog
from core.simulator.kubernetes.kubelet.log_style import LogStyle, log_style_of
from core.simulator.kubernetes.kubelet.one_off import converse, is_one_off, reads_input
from core.simulator.kubernetes.kubelet.runs import ContainerRun, Ended, PodRun
from core.simulator.kubernetes.kubelet.shell import serve
from core.simulator.kubernetes.unstructured import Object, key_of, uid_of
from core.simulator.ports import Handler

_CHUNK_LINES = 200
_PULLING = ("ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull")


class KubeletHooks:
    """Forwards requests to the kubelet that runs the pod; implements `Hooks`."""

    def __init__(self, fleet: Fleet) -> None:
        self.fleet = fleet
        self._serving: set[asyncio.Task[None]] = set()

    async def logs(self, pod: Object, container: str, options: LogOptions) -> AsyncIterator[bytes]:
        """The log of the current or previous run; with `follow`, until that run ends."""
        run = self._find_run(pod)
        container_run = _find_container(run, container)
        log = _open_log(run, container_run, pod, previous=options.previous)
        now = self.fleet.clock()
        sent = log.count(now)
        first = max(log.oldest(now), sent - options.tail if options.tail is not None else 0)
        if options.since is not None:
            first = max(first, log.after(options.since.timestamp(), now))
        for start in range(first, sent, _CHUNK_LINES):
            yield b"".join(log.lines(start, min(sent, start + _CHUNK_LINES)))
        while options.follow and log.ended is None:
            change = self.fleet.change_event(run.uid)
            await _wait_for_change(change, log.next(self.fleet.clock()) - self.fleet.clock())
            log = self._refresh_log(run, container_run, pod, log)
            count = log.count(self.fleet.clock())
            if count > sent:
                yield b"".join(log.lines(sent, count))
                sent = count

    async def execute(self, pod: Object, container: str, command: list[str], streams: Streams) -> int:
        """Run one of the few commands that simulated containers support."""
        run = self._find_run(pod)
        container_run = _find_container(run, container)
        if container_run.state != "running":
            raise ApiError(500, "InternalError", f'container not found ("{container}")')
        return await serve(self.fleet.kubelets[run.node].context_of(run, pod, container), command, streams)

    async def attach(self, pod: Object, container: str, streams: Streams) -> int:
        """Stream the output from now on; a shell on a terminal also gets the input, and its end is the container's."""
        spec = spec_of(pod, container)
        if is_one_off(pod["metadata"].get("labels")) and reads_input(spec):
            return await self._converse(pod, container, streams)
        if not (spec.get("tty") and spec.get("stdin") and images.starts_shell(spec)):
            return await stream_output(self, pod, container, streams)
        status = await self.execute(pod, container, ["sh"], streams)
        entry = self.fleet.find_run(key_of(pod))
        if entry is not None and (container_run := entry[1].container(container)) is not None:
            entry[0].end_container(entry[1], container_run, status)
        return status

    async def _converse(self, pod: Object, container: str, streams: Streams) -> int:
        run = self._find_run(pod)
        kubelet, container_run = self.fleet.kubelets[run.node], _find_container(run, container)
        result = await converse(kubelet.context_of(run, pod, container), streams)
        container_run.output = result.out
        kubelet.end_container(run, container_run, result.status)
        return result.status

    async def connect(self, pod: Object, port: int) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        """Connect to a port of the pod. Raises OSError if nothing listens on it."""
        self._find_run(pod)
        served = msgspec.convert(pod, ListeningPod).at(port)
        if served is None:
            raise ConnectionRefusedError(f"connect(5, AF=2 127.0.0.1:{port}, 16): Connection refused")
        client_end, server_end = socket.socketpair()
        reader, writer = await asyncio.open_connection(sock=server_end)
        task = asyncio.create_task(_serve_connection(handler(served), reader, writer))
        self._serving.add(task)
        task.add_done_callback(self._serving.discard)
        return await asyncio.open_connection(sock=client_end)

    def _find_run(self, pod: Object) -> PodRun:
        entry = self.fleet.find_run(key_of(pod))
        if entry is None or entry[1].uid != uid_of(pod):
            node = pod["spec"].get("nodeName", "")
            raise ApiError(500, "InternalError", f"error dialing backend: the kubelet of {node} does not answer")
        return entry[1]

    def _refresh_log(self, run: PodRun, container_run: ContainerRun, pod: Object, log: RunLog) -> RunLog:
        """The current state of the log: the run may have ended, and another one started."""
        if (
            container_run.state == "running"
            and container_run.started == log.started
            and run.stage == "running"
            and self._is_current(run)
        ):
            return log
        end = next(
            (
                candidate
                for candidate in (container_run.end, container_run.last)
                if candidate and candidate.started == log.started
            ),
            None,
        )
        ended = end.finished if end else self.fleet.clock()
        return RunLog(log.seed, _style(container_run, pod), log.started, ended, _final_line(container_run, end))

    def _is_current(self, run: PodRun) -> bool:
        entry = self.fleet.find_run(run.key)
        return entry is not None and entry[1] is run


async def _serve_connection(serve: Handler, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        await serve(reader, writer)
    finally:
        writer.close()


async def _wait_for_change(change: asyncio.Event, seconds: float) -> None:
    try:
        async with asyncio.timeout(None if math.isinf(seconds) else max(0.01, seconds)):
            await change.wait()
    except TimeoutError:
        return


def _find_container(run: PodRun, name: str) -> ContainerRun:
    container_run = run.container(name)
    if container_run is None:
        raise bad_request(f"container {name} is not valid for pod {run.key[1]}")
    return container_run


def _open_log(run: PodRun, container_run: ContainerRun, pod: Object, *, previous: bool) -> RunLog:
    """The requested log. Raises ApiError 400 if there is none."""
    log_style = _style(container_run, pod)
    current = container_run.state == "running"
    end = (
        (container_run.last if current or container_run.state == "ended" else container_run.end)
        if previous
        else container_run.end
    )
    if previous and end is None:
        raise bad_request(f'previous terminated container "{container_run.name}" in pod "{run.key[1]}" not found')
    if end is not None:
        return RunLog(
            _seed(run, container_run, end.attempt),
            log_style,
            end.started,
            end.finished,
            _final_line(container_run, end),
        )
    if current:
        return RunLog(_seed(run, container_run, container_run.attempt), log_style, container_run.started)
    reason = "trying and failing to pull image" if container_run.reason in _PULLING else container_run.reason
    raise bad_request(f'container "{container_run.name}" in pod "{run.key[1]}" is waiting to start: {reason}')


def _seed(run: PodRun, container_run: ContainerRun, attempt: int) -> str:
    return f"{run.uid}/{container_run.name}/{attempt}"


def _style(container_run: ContainerRun, pod: Object) -> LogStyle:
    output = container_run.output
    return log_style_of(spec_of(pod, container_run.name)) if output is None else LogStyle(tuple(output.splitlines()))


def _final_line(container_run: ContainerRun, end: Ended | None) -> str:
    if end is None or end.exit_code == 0 or container_run.output is not None:
        return ""
    return f"FATAL: {end.reason}: process ended with status {end.exit_code} (simulated)"
