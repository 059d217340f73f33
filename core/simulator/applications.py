"""Responses of simulated applications: a web page, Redis replies, or an echo."""

from __future__ import annotations

import asyncio
import contextlib
import html
from collections import Counter
from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from core.simulator.ports import Handler, Reader, Writer

_BANNER_DELAY = 3.0
"""Seconds until an application sends its banner to a silent client; a web client on a busy machine must not get it."""

_METHODS = (b"GET ", b"HEAD ", b"POST ", b"PUT ", b"DELETE ", b"OPTIONS ", b"PATCH ")
_CONNECTION_LOST = (OSError, asyncio.IncompleteReadError, EOFError)

_SERVED: Counter[str] = Counter()
"""The pages that the applications of each name have served; each page tells."""

_PAGE = """\
<!doctype html>
<html lang="en">
<head><meta charset="utf-8"><title>{application} (simulated)</title></head>
<body>
<h1>{application}</h1>
<p>This application is <strong>simulated</strong> by Gondolier.</p>
<dl>
<dt>pod</dt><dd>{instance}</dd>
<dt>image</dt><dd>{image}</dd>
<dt>asked for</dt><dd>{path}</dd>
</dl>
</body>
</html>
"""


@dataclass(frozen=True, slots=True)
class Application:
    """An `application` that answers in an `instance` (a pod or a Docker container), started from an `image`."""

    application: str
    instance: str
    image: str

    def banner(self) -> bytes:
        """A line that identifies the application."""
        return f"{self.application} {self.instance} {self.image} (simulated)\r\n".encode()


def handler(application: Application) -> Handler:
    """The connection handler of an application. HTTP is answered on every port, because many images speak it."""
    protocol = next((protocol for name, protocol in _PROTOCOLS.items() if name in application.image), _echo)

    async def serve(reader: Reader, writer: Writer) -> None:
        with contextlib.suppress(*_CONNECTION_LOST):
            first_line = await _first_line(reader)
            if first_line.startswith(_METHODS):
                await _page(application, first_line, reader, writer)
            else:
                await protocol(application, first_line, reader, writer)
            await writer.drain()

    return serve


def datagram(application: Application, request: bytes) -> bytes:
    """An application's answer to a datagram."""
    return application.banner() + request


async def _first_line(reader: Reader) -> bytes:
    try:
        async with asyncio.timeout(_BANNER_DELAY):
            return await reader.readline()
    except TimeoutError:
        return b""


async def _page(application: Application, first_line: bytes, reader: Reader, writer: Writer) -> None:
    while (await reader.readline()).strip():
        pass
    method, path = [*first_line.decode(errors="replace").split(), "/"][:2]
    fields = {
        "application": application.application,
        "instance": application.instance,
        "image": application.image,
        "path": path,
    }
    body = _PAGE.format(**{name: html.escape(value) for name, value in fields.items()}).encode()
    _SERVED[application.application] += 1
    headers = (
        "HTTP/1.1 200 OK\r\nServer: gondolier-simulator\r\nContent-Type: text/html; charset=utf-8\r\n"
        f"X-Simulated-Pages: {_SERVED[application.application]}\r\n"
        f"Content-Length: {len(body)}\r\nX-Simulated: true\r\nConnection: close\r\n\r\n"
    )
    writer.write(headers.encode() + (b"" if method == "HEAD" else body))


async def _echo(application: Application, first_line: bytes, reader: Reader, writer: Writer) -> None:
    writer.write(application.banner() + first_line)
    await writer.drain()
    while line := await reader.readline():
        writer.write(line)
        await writer.drain()


async def _redis(application: Application, first_line: bytes, reader: Reader, writer: Writer) -> None:
    line = first_line or await reader.readline()
    while line:
        words = await _redis_words(line, reader)
        writer.write(_redis_reply(application, words))
        await writer.drain()
        line = await reader.readline()


async def _redis_words(line: bytes, reader: Reader) -> list[bytes]:
    """A Redis command: words in a line, or an array of strings with their lengths (RESP)."""
    if not line.startswith(b"*"):
        return line.split()
    words = []
    for _ in range(int(line[1:])):
        size = int((await reader.readline())[1:])
        words.append((await reader.readexactly(size + 2))[:-2])
    return words


def _redis_reply(application: Application, words: list[bytes]) -> bytes:
    command = words[0].upper() if words else b""
    match command:
        case b"PING":
            return b"+PONG\r\n" if len(words) == 1 else b"$%d\r\n%s\r\n" % (len(words[1]), words[1])
        case b"ECHO" if len(words) == 2:
            return b"$%d\r\n%s\r\n" % (len(words[1]), words[1])
        case b"INFO":
            text = b"# Server\r\nredis_mode:standalone\r\nsimulated:" + application.instance.encode() + b"\r\n"
            return b"$%d\r\n%s\r\n" % (len(text), text)
    return b"-ERR unknown command '%s' (simulated)\r\n" % command.lower()


ProtocolHandler = Callable[[Application, bytes, Reader, Writer], Awaitable[None]]

_PROTOCOLS: dict[str, ProtocolHandler] = {"redis": _redis, "valkey": _redis}
"""Handlers for protocols other than HTTP and echo, by a word in the image's name."""
