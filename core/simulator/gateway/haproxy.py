"""The simulated HAProxy: listens on the configured ports and forwards connections to the servers behind them."""

from __future__ import annotations

import asyncio
import itertools
import re
import shutil
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from core.simulator.addresses import host_of, listen_publicly
from core.simulator.gateway.statistics import Counter, HaproxyServer, Proxy, answer_commands
from core.simulator.machine.program import Context, ProgramFailed, program
from core.simulator.ports import Handler, Reader, Writer
from core.support.listeners import open_listener
from core.support.unix_sockets import socket_directory

ADMIN = "/run/haproxy/admin.sock"
"""The path of the statistics socket."""

Target = tuple[str, int]


@dataclass
class Frontend:
    """A listening port, and the servers behind it; only its own machine reaches one on `loopback`."""

    port: int
    loopback: bool = False
    targets: tuple[Target, ...] = ()
    round_robin: Iterator[int] = field(default_factory=itertools.count)
    counter: Counter = field(default_factory=Counter)
    servers: dict[Target, Counter] = field(default_factory=dict)


def backend_names(text: str) -> dict[int, str]:
    """The backend behind each bound port."""
    backends: dict[int, str] = {}
    port, section = 0, ""
    for line in text.splitlines():
        words = line.split()
        if words[:1] in (["listen"], ["frontend"]):
            section = words[1]
        elif words[:1] == ["bind"]:
            port = int(words[1].rpartition(":")[2])
            backends[port] = section
        elif words[:1] == ["default_backend"]:
            backends[port] = words[1]
    return backends


def parse_configuration(text: str) -> dict[int, tuple[Target, ...]]:
    """The servers behind each bound port; supports only the directives that the gateway agent writes."""
    servers: dict[str, list[Target]] = {}
    section = ""
    for words in map(str.split, text.splitlines()):
        if words[:1] in (["listen"], ["backend"]):
            section = words[1]
        elif words[:1] == ["server"]:
            host, _, number = words[2].rpartition(":")
            servers.setdefault(section, []).append((host, int(number)))
    # A server may be listed again as its own backup.
    return {number: tuple(dict.fromkeys(servers.get(backend, ()))) for number, backend in backend_names(text).items()}


def loopback_ports(text: str) -> frozenset[int]:
    """The ports that are bound to the machine's loopback."""
    return frozenset(int(port) for port in re.findall(r"^\s+bind 127\.0\.0\.1:(\d+)", text, re.MULTILINE))


@program("haproxy")
class Haproxy:
    """Serves the ports of its configuration file on the machine's address, for simulated and real clients."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._machine = context.machine
        self._path = context.argv[context.argv.index("-f") + 1] if "-f" in context.argv else "/etc/haproxy/haproxy.cfg"
        self._frontends: dict[int, Frontend] = {}
        self._loopback: frozenset[int] = frozenset()
        self._servers: dict[int, asyncio.Server] = {}
        self._names: dict[int, str] = {}
        self._admin: asyncio.Server | None = None
        self._folder: Path | None = None
        self._started = time.monotonic()

    @property
    def hosts(self) -> list[str]:
        """The hosts behind its ports."""
        return [host for frontend in self._frontends.values() for host, _ in frontend.targets]

    async def start(self) -> None:
        """Open all ports. Raises `ProgramFailed` if one cannot be opened."""
        for port, targets in self._read_configuration().items():
            try:
                await self._open(port, targets)
            except OSError as error:
                await self.stop()
                raise ProgramFailed(f"[ALERT] : Starting frontend: cannot bind socket ({error.strerror})") from error
        if ADMIN in (self._machine.files.read(self._path) or b"").decode():
            await self._open_admin()
        self._context.log("Loading success.")

    async def stop(self) -> None:
        """Close all ports; open connections continue."""
        for port in list(self._frontends):
            self._close(port)
        if self._admin is not None:
            self._machine.ports.sockets.pop(ADMIN, None)
            self._admin.close()
        if self._folder is not None:
            shutil.rmtree(self._folder, ignore_errors=True)

    async def reload(self) -> None:
        """Apply the configuration file again; a port that cannot be opened is logged."""
        desired = self._read_configuration()
        for port in self._frontends.keys() - desired.keys():
            self._close(port)
        for port, targets in desired.items():
            try:
                await self._open(port, targets)
            except OSError as error:
                self._context.log(f"[ALERT] : cannot bind socket ({error.strerror}) for [0.0.0.0:{port}]")
        self._context.log("Loading success.")

    def _read_configuration(self) -> dict[int, tuple[Target, ...]]:
        text = self._machine.files.read(self._path)
        if text is None:
            raise ProgramFailed(f"[ALERT] : Could not open configuration file {self._path}")
        self._names = backend_names(text.decode())
        self._loopback = loopback_ports(text.decode())
        return parse_configuration(text.decode())

    async def _open_admin(self) -> None:
        self._folder = socket_directory("admin.sock")
        self._admin = await open_listener(
            asyncio.start_unix_server(self._serve_statistics, self._folder / "admin.sock")
        )
        self._machine.ports.sockets[ADMIN] = self._folder / "admin.sock"

    async def _serve_statistics(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with suppress(ConnectionError):
            command = (await reader.readline()).decode(errors="replace").strip()
            proxies = [self._proxy(frontend) for frontend in self._frontends.values()]
            writer.write(answer_commands(command, proxies, time.monotonic() - self._started).encode())
            await writer.drain()
        writer.close()

    def _proxy(self, frontend: Frontend) -> Proxy:
        servers = [
            HaproxyServer(
                f"{host}:{port}", self._is_reachable(host, port), frontend.servers.setdefault((host, port), Counter())
            )
            for host, port in frontend.targets
        ]
        return Proxy(self._names.get(frontend.port, str(frontend.port)), frontend.counter, servers)

    def _is_reachable(self, host: str, port: int) -> bool:
        return self._context.world.route(self._machine, host, port) is not None

    async def _open(self, port: int, targets: tuple[Target, ...]) -> None:
        if port in self._frontends:
            self._frontends[port].targets = targets
            return
        frontend = Frontend(port, port in self._loopback, targets)
        handler = self._handler(frontend)
        if not frontend.loopback:
            await self._listen(port, handler)
        self._frontends[port] = frontend
        self._machine.ports.listen(port, handler, loopback=frontend.loopback)

    async def _listen(self, port: int, handler: Handler) -> None:
        """Listen on the machine's address; where machines share one, the first gateway serves the port for all."""
        host = host_of(self._machine.address)
        try:
            self._servers[port] = await listen_publicly(self._connection_callback(handler), host, port)
        except OSError:
            if host == self._machine.address:
                raise

    def _close(self, port: int) -> None:
        self._frontends.pop(port)
        if port in self._servers:
            self._servers.pop(port).close()
        self._machine.ports.close(port)

    def _connection_callback(self, handler: Handler) -> Callable[[asyncio.StreamReader, asyncio.StreamWriter], None]:
        async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            with self._context.world.usage.connection(), suppress(ConnectionError):
                await handler(reader, writer)
            writer.close()

        def accept(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            self._machine.spawn(serve(reader, writer), "haproxy")

        return accept

    def _handler(self, frontend: Frontend) -> Handler:
        async def serve(reader: Reader, writer: Writer) -> None:
            selected = self._next_server(frontend)
            if selected is None:
                return
            target, server_handler = selected
            counters = frontend.counter, frontend.servers.setdefault(target, Counter())
            for counter in counters:
                counter.begin()
            try:
                await server_handler(reader, writer)
            finally:
                for counter in counters:
                    counter.end()

        return serve

    def _next_server(self, frontend: Frontend) -> tuple[Target, Handler] | None:
        """The next reachable server in round-robin order, and its handler."""
        count = len(frontend.targets)
        first = next(frontend.round_robin)
        for offset in range(count):
            host, port = frontend.targets[(first + offset) % count]
            server_handler = self._context.world.route(self._machine, host, port)
            if server_handler is not None:
                return (host, port), server_handler
        return None
