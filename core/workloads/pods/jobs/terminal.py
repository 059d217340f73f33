"""The input and output of a run in a pod.

Nobody can attach to a container before it runs, so what it has printed by then is only in its log.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from typing import TYPE_CHECKING

from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.rows import PodRow
from core.kube.streams.exec import V5, send_input
from core.kube.streams.terminal import PodTerminal
from core.support.errors import Trouble
from core.workloads.jobs.runs import Launch, Run
from core.workloads.jobs.terminal import exit_status

if TYPE_CHECKING:
    from aiohttp import ClientWebSocketResponse


class PodRunTerminal:
    """Implements `Terminal`; writing no bytes ends the input. Without a TTY, the output is the pod's log."""

    def __init__(
        self,
        cluster: Cluster,
        log: str,
        socket: ClientWebSocketResponse | None,
        launch: Launch,
        ending: Callable[[], Awaitable[Run]],
    ) -> None:
        self._cluster, self._log, self._socket, self._launch, self._ending = cluster, log, socket, launch, ending
        self._attached = PodTerminal(socket, cluster.name, has_tty=launch.tty) if socket else None
        self.status: int | None = None

    async def output(self) -> AsyncIterator[bytes]:
        async for data in self._typed(self._attached) if self._attached and self._launch.tty else self._logged():
            yield data
        self.status = exit_status(await self._ending())

    async def _typed(self, terminal: PodTerminal) -> AsyncIterator[bytes]:
        earlier = await self._cluster.fetch(self._log, [("container", self._launch.application)]) or b""
        earlier = earlier.replace(b"\r\n", b"\n").replace(b"\n", b"\r\n")
        if earlier:
            yield earlier
        async for data in terminal.output():
            if new := without_overlap(earlier, data):
                yield new
            earlier = earlier if not new else b""

    async def _logged(self) -> AsyncIterator[bytes]:
        query = [("container", self._launch.application), ("follow", "true")]
        draining = asyncio.create_task(self._drain())
        try:
            async with self._cluster.stream(self._log, query) as response:
                async for data in response.content.iter_any():
                    yield data
        finally:
            draining.cancel()

    async def _drain(self) -> None:
        """A socket that nobody reads answers no pings; the run itself says how it has ended."""
        if self._socket is not None:
            async for _ in self._socket:
                pass

    async def write(self, data: bytes) -> None:
        if self._attached and data:
            await self._attached.write(data)
        elif self._socket and not self._socket.closed:
            with suppress(OSError):
                await send_input(self._socket, ())

    async def resize(self, columns: int, rows: int) -> None:
        if self._attached and self._launch.tty:
            await self._attached.resize(columns, rows)


def without_overlap(logged: bytes, data: bytes) -> bytes:
    """What a terminal sends, without the whole lines at its start with which the log has already ended."""
    lines = data.splitlines(keepends=True)
    starts = (b"".join(lines[:count]) for count in range(len(lines), 0, -1))
    return data.removeprefix(next((start for start in starts if start.endswith(b"\n") and logged.endswith(start)), b""))


@asynccontextmanager
async def attached(
    cluster: Cluster, pod: PodRow | None, launch: Launch, ending: Callable[[], Awaitable[Run]]
) -> AsyncIterator[PodRunTerminal]:
    """The terminal of a run whose program has started, or which has ended."""
    status = pod and pod.status.of_container(launch.application)
    if not (pod and status and status.container_id):
        run = await ending()
        raise Trouble(f"{run.name} {run.outcome}")
    async with AsyncExitStack() as stack:
        socket = await _attach(cluster, pod, launch, stack) if launch.is_command and status.state.running else None
        yield PodRunTerminal(
            cluster, paths.pod(pod.metadata.namespace, pod.metadata.name, "log"), socket, launch, ending
        )


async def _attach(
    cluster: Cluster, pod: PodRow, launch: Launch, stack: AsyncExitStack
) -> ClientWebSocketResponse | None:
    """None if the program has ended meanwhile."""
    namespace, name = pod.metadata.namespace, pod.metadata.name
    streams = ("stdin", "stdout", "tty") if launch.tty else ("stdin",)
    query = [("container", launch.application), *((stream, "true") for stream in streams)]
    try:
        return await stack.enter_async_context(cluster.socket(paths.pod(namespace, name, "attach"), query, [V5]))
    except Trouble:
        if await _is_still_running(cluster, paths.pod(namespace, name), launch.application):
            raise
        return None


async def _is_still_running(cluster: Cluster, path: str, container: str) -> bool:
    """A pod's status follows its container by a second or two."""
    for _ in range(10):
        pod = await cluster.read(path, PodRow)
        if not (pod and (status := pod.status.of_container(container)) and status.state.running):
            return False
        await asyncio.sleep(0.5)
    return True
