"""The answer that a harmless request from a machine gets."""

from __future__ import annotations

import asyncio
import time

from core.agent.common.probe import REFUSED, SILENT, Answer, Request, concrete_name, read_answer
from core.simulator.machine.machine import Machine


class _Page(bytearray):
    """Collects what a handler writes."""

    def write(self, data: bytes) -> None:
        self.extend(data)

    async def drain(self) -> None:
        pass

    def close(self) -> None:
        pass


async def answer_of(machine: Machine, request: Request) -> Answer:
    started = time.monotonic()
    return (await _answer(machine, request))._replace(seconds=time.monotonic() - started)


async def _answer(machine: Machine, request: Request) -> Answer:
    handler = machine.world.route(machine, request.address, request.port)
    if handler is None or request.path is None:
        return Answer("" if handler else REFUSED)
    reader, page = asyncio.StreamReader(), _Page()
    reader.feed_data(f"GET {request.path} HTTP/1.1\r\nHost: {concrete_name(request.host)}\r\n\r\n".encode())
    reader.feed_eof()
    try:
        async with asyncio.timeout(request.timeout):
            await handler(reader, page)
    except TimeoutError:
        return Answer(SILENT)
    return read_answer(request, bytes(page))
