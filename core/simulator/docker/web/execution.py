"""Requests that run commands in containers."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable
from dataclasses import dataclass
from functools import cache, partial
from typing import Any

import msgspec
from aiohttp import web

from core.simulator.docker.archive import read_text
from core.simulator.docker.engine import Engine, mounts_of
from core.simulator.docker.errors import EngineError, no_such
from core.simulator.docker.output import STDERR, STDOUT, frame, program_of
from core.simulator.docker.records import Body, DockerContainer, new_id
from core.simulator.docker.web.requests import body, container, engine, json_response
from core.simulator.kubernetes.errors import ApiError
from core.simulator.kubernetes.hooks import Streams
from core.simulator.kubernetes.kubelet.mounts import Mounts
from core.simulator.kubernetes.kubelet.shell import ContainerContext, serve
from core.simulator.kubernetes.objects import Objects

_NOT_FOUND = 127


class Execution(msgspec.Struct):
    """A command in a container. `code` is None until it has exited."""

    id: str
    container: str
    command: list[str]
    tty: bool
    stdin: bool
    code: int | None = None


EXECUTIONS = web.AppKey("executions", dict[str, Execution])


async def create(request: web.Request) -> web.Response:
    """Create a command without running it."""
    target, settings = container(request), await body(request)
    if not target.running:
        raise EngineError(409, f"container {target.id} is not running")
    if not settings.get("Cmd"):
        raise EngineError(400, "No exec command specified")
    execution = Execution(
        new_id(), target.id, list(settings["Cmd"]), bool(settings.get("Tty")), bool(settings.get("AttachStdin"))
    )
    request.app[EXECUTIONS][execution.id] = execution
    return json_response({"Id": execution.id}, status=201)


async def start(request: web.Request) -> web.StreamResponse:
    """Run a command, with its streams on the connection of the request unless it is detached."""
    execution = _find(request)
    if request.headers.get("Upgrade"):
        return await _attached(request, execution)
    settings = await body(request)
    pieces: list[bytes] = []
    await _run(engine(request), execution, ExecInput(), pieces.append)
    return web.Response(body=b"" if settings.get("Detach") else b"".join(pieces))


async def inspect(request: web.Request) -> web.Response:
    """Return the state of a command."""
    execution = _find(request)
    process: Body = {"tty": execution.tty, "entrypoint": execution.command[0], "arguments": execution.command[1:]}
    state = {"Running": execution.code is None, "ExitCode": execution.code, "Pid": 4242}
    streams = {"OpenStdin": execution.stdin, "OpenStdout": True, "OpenStderr": True}
    return json_response(
        {"ID": execution.id, "ContainerID": execution.container, "ProcessConfig": process, **state, **streams}
    )


class ExecInput(asyncio.Queue[bytes]):
    """The input of an upgraded connection. Implements the part of aiohttp's parser that this needs."""

    def feed_data(self, data: bytes) -> tuple[bool, bytes]:
        self.put_nowait(data)
        return False, b""

    def feed_eof(self) -> None:
        self.put_nowait(b"")

    def set_exception(self, *_: Any) -> None:
        self.put_nowait(b"")

    async def pieces(self) -> AsyncIterator[bytes]:
        """Yield the data until the input ends."""
        while data := await self.get():
            yield data


async def _attached(request: web.Request, execution: Execution) -> web.StreamResponse:
    response = web.StreamResponse(status=101, headers={"Connection": "Upgrade", "Upgrade": "tcp"})
    response.content_type = "application/vnd.docker.raw-stream"
    await response.prepare(request)
    stdin, transport = ExecInput(), request.transport
    assert transport is not None
    if execution.stdin:
        parser: Any = stdin
        request.protocol.set_parser(parser)
    await _run(engine(request), execution, stdin, transport.write)
    transport.close()
    return response


async def _run(target: Engine, execution: Execution, stdin: ExecInput, write: Any) -> None:
    def writer_for(stream: int) -> Any:
        async def send(data: bytes) -> None:
            write(data if execution.tty else frame(stream, data))

        return send

    if not execution.stdin:
        stdin.feed_eof()
    streams = Streams(stdin.pieces(), writer_for(STDOUT), writer_for(STDERR), execution.tty)
    try:
        execution.code = await serve(context_of(target, target.find(execution.container)), execution.command, streams)
    except ApiError as error:
        execution.code = _NOT_FOUND
        await streams.stdout(f"OCI runtime exec failed: {error.message}\n".encode())


@dataclass(frozen=True, slots=True)
class DockerContainerContext(ContainerContext):
    """A container with the files that were copied into it."""

    read_copied: Callable[[str], str | None]

    def file(self, path: str) -> str | None:
        """A file's content, None if it does not exist."""
        return self.read_copied(path) or ContainerContext.file(self, path)


def context_of(target: Engine, record: DockerContainer) -> ContainerContext:
    """The environment of commands in a container."""
    host = str(record.body.get("Hostname") or record.id[:12])
    pod: Body = {"metadata": {"name": host, "namespace": ""}, "spec": {"hostname": host}}
    address = next((endpoint.address for endpoint in record.endpoints.values() if endpoint.address), "")
    read_copied = partial(read_text, target, record)
    mounts = Mounts(target.machine.files, mounts_of(record))
    return DockerContainerContext(
        pod, program_of(record), address, _no_objects(), target.machine.clock, read_copied, mounts=mounts
    )


@cache
def _no_objects() -> Objects:
    """An empty set of Kubernetes objects, because Docker's containers belong to no cluster."""
    return Objects()


def _find(request: web.Request) -> Execution:
    execution = request.app[EXECUTIONS].get(request.match_info["id"])
    if execution is None:
        raise no_such("exec instance", request.match_info["id"])
    return execution


ROUTES = [
    ("POST", "/containers/{id}/exec", create),
    ("POST", "/exec/{id}/start", start),
    ("GET", "/exec/{id}/json", inspect),
]
