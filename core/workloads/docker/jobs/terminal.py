"""The input and output of a run on a Docker host.

aiodocker's stream cannot end its input alone, so this speaks the protocol itself (Docker Engine API, "Attach to a
container").
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, closing, suppress

from core.agent.common.docker import EngineError
from core.agent.jobs import Runs
from core.support.errors import Unreachable
from core.workloads.docker.log_frames import HEADER, size_of
from core.workloads.jobs.runs import Launch, Run
from core.workloads.jobs.terminal import exit_status

_CHUNK = 64 * 1024


class ContainerRunTerminal:
    """Implements `Terminal`; writing no bytes ends the input."""

    def __init__(
        self,
        runs: Runs,
        container: str,
        streams: tuple[asyncio.StreamReader, asyncio.StreamWriter],
        launch: Launch,
        ending: asyncio.Future[Run],
    ) -> None:
        self._runs, self._container, self._launch, self._ending = runs, container, launch, ending
        self._reader, self._writer = streams
        self.status: int | None = None

    async def output(self) -> AsyncIterator[bytes]:
        try:
            while data := await self._read():
                yield data
        except (OSError, asyncio.IncompleteReadError) as error:
            raise Unreachable(f"the connection to the container was lost: {error}") from error
        self.status = exit_status(await self._ending)

    async def _read(self) -> bytes:
        if self._launch.tty:
            return await self._reader.read(_CHUNK)
        while start := await self._reader.read(1):
            if size := size_of(start + await self._reader.readexactly(HEADER - 1)):
                return await self._reader.readexactly(size)
        return b""

    async def write(self, data: bytes) -> None:
        # The run may have ended just now, which `output` reports.
        with suppress(OSError, RuntimeError):
            if data:
                self._writer.write(data)
                await self._writer.drain()
            elif self._launch.is_command:
                self._writer.write_eof()

    async def resize(self, columns: int, rows: int) -> None:
        with suppress(OSError):
            await self._runs.ask("POST", f"/containers/{self._container}/resize?w={columns}&h={rows}")


@asynccontextmanager
async def attached(
    runs: Runs, container: str, launch: Launch, ending: asyncio.Future[Run]
) -> AsyncIterator[ContainerRunTerminal]:
    """Attach to a run, and only then start it, so that no output is lost. `ending` is awaited here, or cancelled."""
    try:
        reader, writer = await asyncio.open_unix_connection(runs.socket)
        with closing(writer):
            await _upgrade(reader, writer, container, stdin=launch.is_command)
            await runs.start(container)
            if ((await runs.shown(container)) or {}).get("State", {}).get("Error"):
                exit_status(await ending)
            yield ContainerRunTerminal(runs, container, (reader, writer), launch, ending)
    finally:
        ending.cancel()
        await asyncio.gather(ending, return_exceptions=True)
        if launch.is_command:
            await runs.stop(container)


async def _upgrade(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, container: str, *, stdin: bool) -> None:
    path = f"/containers/{container}/attach?stream=1&stdout=1&stderr=1&stdin={int(stdin)}"
    headers = "Host: docker\r\nConnection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: 0"
    writer.write(f"POST {path} HTTP/1.1\r\n{headers}\r\n\r\n".encode())
    line = (await reader.readuntil(b"\r\n\r\n")).decode(errors="replace").splitlines()[0]
    if (status := int(line.split()[1])) != 101:
        raise EngineError(status, f"the engine does not attach to the container: {line}")


def unframed(log: bytes) -> bytes:
    """The output of a container without a terminal, without the headers of its frames."""
    parts, start = [], 0
    while start < len(log):
        end = start + HEADER + size_of(log[start : start + HEADER])
        parts.append(log[start + HEADER : end])
        start = end
    return b"".join(parts)
