"""Requests for the input and output of a container's main process, and the commands of jobs."""

from __future__ import annotations

import asyncio

from aiohttp import web

from core.simulator.docker.engine import Engine
from core.simulator.docker.output import STDOUT, follow_lines, frame, program_of
from core.simulator.docker.records import DockerContainer
from core.simulator.docker.web.execution import ExecInput, context_of
from core.simulator.docker.web.requests import container, engine
from core.simulator.kubernetes.hooks import Streams
from core.simulator.kubernetes.kubelet.one_off import carry_out, converse, is_one_off, reads_input


class _HalfOpen(asyncio.Protocol):
    """Takes the input of an upgraded connection, which aiohttp's `server` would close at the end of that."""

    def __init__(self, server: asyncio.Protocol, stdin: ExecInput) -> None:
        self._server, self._stdin = server, stdin

    def data_received(self, data: bytes) -> None:
        self._stdin.feed_data(data)

    def eof_received(self) -> bool:
        self._stdin.feed_eof()
        return True

    def connection_lost(self, exc: Exception | None) -> None:
        self._stdin.feed_eof()
        self._server.connection_lost(exc)


def begin_work(target: Engine, record: DockerContainer) -> None:
    """Carry out the command of a job that has just started, or the entry point of a database."""
    if not is_one_off(record.labels) and (server := context_of(target, record).server):
        server.initialize()
    if is_one_off(record.labels) and not reads_input(program_of(record)):
        result = carry_out(context_of(target, record))
        target.lifecycle.record_result(record, result.out, result.status)


async def attach(request: web.Request) -> web.StreamResponse:
    """Stream a container's output from its next or present start, and give it the client's input."""
    target, record = engine(request), container(request)
    response = web.StreamResponse(status=101, headers={"Connection": "Upgrade", "Upgrade": "tcp"})
    await response.prepare(request)
    stdin, transport = ExecInput(), request.transport
    assert transport is not None
    transport.set_protocol(_HalfOpen(request.protocol, stdin))

    async def send(data: bytes) -> None:
        transport.write(data if record.tty else frame(STDOUT, data))

    while record.state == "created" and record.id in target.containers and not transport.is_closing():
        await asyncio.sleep(0.01)
    await _stream(target, record, Streams(stdin.pieces(), send, send, record.tty))
    transport.close()
    return response


async def _stream(target: Engine, record: DockerContainer, streams: Streams) -> None:
    if not reads_input(program_of(record)):
        async for line in follow_lines(record, target.machine.clock, 0.0):
            await streams.stdout(f"{line.text}{chr(13) * record.tty}\n".encode())
        return
    talking = asyncio.create_task(converse(context_of(target, record), streams))
    ended = asyncio.create_task(target.lifecycle.ended(record).wait())
    await asyncio.wait((talking, ended), return_when=asyncio.FIRST_COMPLETED)
    if talking.done() and record.running:
        target.lifecycle.record_result(record, talking.result().out, talking.result().status)
    talking.cancel()
    ended.cancel()


async def resize(request: web.Request) -> web.Response:
    """No simulated program asks for the size of its terminal."""
    container(request)
    return web.Response()


ROUTES = [("POST", "/containers/{id}/attach", attach), ("POST", "/containers/{id}/resize", resize)]
