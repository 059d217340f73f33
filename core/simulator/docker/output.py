"""The output of containers. It is computed by the same rules as for pods, so that it need not be stored."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Iterator
from dataclasses import dataclass

from core.simulator.docker.records import Body, DockerContainer, Run
from core.simulator.kubernetes.kubelet.log import RunLog, format_nano_time
from core.simulator.kubernetes.kubelet.log_style import LogStyle, log_style_of

STDOUT, STDERR = 1, 2
_POLL_INTERVAL = 0.1
_MAX_CHUNK_BYTES = 16 * 1024


@dataclass(frozen=True, slots=True)
class OutputLine:
    """A line and the time at which it was written."""

    time: float
    text: str

    def encode(self, *, tty: bool, timestamps: bool) -> bytes:
        """The line in the API's format: with a header of stream and size, unless it comes from a terminal.

        A long line is split into pieces, each with the line's time (`copySrc` in moby's daemon/logger/copier.go).
        """
        stamp = f"{format_nano_time(self.time)} ".encode() if timestamps else b""
        data = self.text.encode()
        pieces = [data[begin : begin + _MAX_CHUNK_BYTES] for begin in range(0, len(data) or 1, _MAX_CHUNK_BYTES)]
        pieces[-1] += b"\n"
        return b"".join(stamp + piece if tty else frame(STDOUT, stamp + piece) for piece in pieces)


def frame(stream: int, data: bytes) -> bytes:
    """A piece of a stream with the header that multiplexed streams need."""
    return bytes((stream, 0, 0, 0)) + len(data).to_bytes(4, "big") + data


def read_lines(container: DockerContainer, until: float, after: float = 0.0) -> Iterator[OutputLine]:
    """The lines of all stored runs between two times. Older lines have been rotated away."""
    for number, run in enumerate(container.runs):
        log = _log(container, number, run)
        for position in range(log.after(after, until), log.count(until)):
            if log.moment(position) > after:
                yield OutputLine(log.moment(position), log.text(position))


async def follow_lines(
    container: DockerContainer, clock: Callable[[], float], since: float
) -> AsyncIterator[OutputLine]:
    """Yield the lines after a time as they are written, until the container stops, even for a moment."""
    run = container.last.started
    while True:
        stopped = not container.running and container.state != "restarting"
        now, ends = clock(), stopped or container.last.started != run
        for line in read_lines(container, now, since):
            yield line
        if ends:
            return
        since = now
        await asyncio.sleep(_POLL_INTERVAL)


def program_of(container: DockerContainer) -> Body:
    """A container's program as a container of a pod's spec."""
    body = container.body
    pairs = (entry.partition("=") for entry in body.get("Env") or ())
    return {
        "image": container.reference,
        "command": list(body.get("Entrypoint") or []),
        "args": list(body.get("Cmd") or []),
        "env": [{"name": name, "value": value} for name, _, value in pairs],
        "tty": container.tty,
        "stdin": bool(body.get("OpenStdin")),
    }


def _log(container: DockerContainer, number: int, run: Run) -> RunLog:
    style = log_style_of(program_of(container)) if run.output is None else LogStyle(tuple(run.output.splitlines()))
    return RunLog(f"{container.id}/{number}", style, run.started, run.finished or None)
