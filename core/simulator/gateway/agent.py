"""The simulated gateway agent: watches the API, applies its file's rules, reloads HAProxy and writes its status."""

from __future__ import annotations

import asyncio
import json
import ssl
import time
from contextlib import AsyncExitStack
from dataclasses import replace
from typing import TYPE_CHECKING, Any
from urllib.parse import urlsplit

from core.simulator.addresses import SSH_PORT, host_of, socket_url
from core.simulator.api_connection import api_server_behind
from core.simulator.gateway.datagrams import Datagrams
from core.simulator.gateway.rules import Publication, rules_of
from core.simulator.gateway.watching import WatchedCollection, client_context
from core.simulator.machine.program import Context, ProgramFailed, program

if TYPE_CHECKING:
    from aiohttp import ClientSession

DEBOUNCE_SECONDS = 0.05
"""Seconds over which changes are collected before they are applied."""

_RESYNC_SECONDS = 10.0
_GATEWAYS = "/api/v1/namespaces/kube-system/configmaps?fieldSelector=metadata.name%3Dgondolier-gateways"
_FIRST_LINE = "# Written by gondolier's gateway agent"


@program("agent-gateway", "gateway.py")
class GatewayAgent:
    """Publishes a cluster's Services; while the API is unreachable the last configuration stays active."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._machine = context.machine
        context.require_agent()
        self._rules = rules_of(self._machine.files, context.argv)
        self._settings = self._read_settings(context.argv[-1])
        self._changed = asyncio.Event()
        self._services = WatchedCollection("/api/v1/services", self._rules.service_of, self._changed.set)
        slices = "/apis/discovery.k8s.io/v1/endpointslices"
        self._slices = WatchedCollection(slices, self._rules.slice_of, self._changed.set)
        self._watched = [self._services, self._slices]
        # Agents of earlier releases do not support load balancers.
        self._gateways = None
        if hasattr(self._rules, "reports"):
            self._gateways = WatchedCollection(_GATEWAYS, self._rules.gateways_of, self._changed.set)
            self._watched.append(self._gateways)
        self._reported: set[str] = set()
        self._datagrams = Datagrams(context)
        self._tasks: list[asyncio.Task[Any]] = []
        self._status: dict[str, Any] = {"services": [], "reloads": 0, "last_reload": None, "applied": "", "errors": []}
        self._connected = ("", False)

    async def start(self) -> None:
        """Write a configuration for HAProxy, then start. Raises `ProgramFailed` if a file is missing or invalid."""
        try:
            self._tls()
        except ssl.SSLError as error:
            raise ProgramFailed(f"ssl.SSLError: {error}") from error
        current = self._machine.files.read(self._settings.haproxy_config) or b""
        if not current.startswith(_FIRST_LINE.encode()):
            self._write(self._settings.haproxy_config, self._rules.render_haproxy([], self._settings))
        self._tasks = [self._machine.spawn(self._work(), "gateway agent")]

    async def stop(self) -> None:
        """Stop the agent; HAProxy keeps serving."""
        for task in self._tasks:
            task.cancel()
        self._datagrams.close()

    def _tls(self) -> ssl.SSLContext:
        """The settings for the next connection: the agent reads its certificate again each time."""
        return client_context(*(self._file(getattr(self._settings, name)) for name in ("ca", "cert", "key")))

    async def _work(self) -> None:
        from aiohttp import ClientSession, ClientTimeout, TCPConnector

        async with AsyncExitStack() as stack:
            # From the machine's own address, so that the connection does not count as use of the world.
            connector = TCPConnector(local_addr=(host_of(self._machine.address), 0))
            timeout = ClientTimeout(total=None, sock_connect=5)
            session = ClientSession(connector=connector, timeout=timeout, read_bufsize=4 * 1024 * 1024)
            await stack.enter_async_context(session)
            async with asyncio.TaskGroup() as group:
                for watched in self._watched:
                    group.create_task(watched.follow(session, self._server, self._tls))
                group.create_task(self._serve_forever(session))

    def _server(self) -> str:
        """The real URL of the API server in its settings, or of one behind the machine's balancer."""
        parts = urlsplit(self._settings.server)
        host = parts.hostname or ""
        api_machine = api_server_behind(self._context.world, self._machine, host)
        return socket_url(f"{parts.scheme}://{api_machine.address if api_machine else host}:{parts.port}")

    async def _serve_forever(self, session: ClientSession) -> None:
        while True:
            if all(watched.synced for watched in self._watched):
                await self._report(session, await self._serve())
            self._write_status()
            try:
                async with asyncio.timeout(_RESYNC_SECONDS):
                    await self._changed.wait()
            except TimeoutError:
                continue
            await asyncio.sleep(DEBOUNCE_SECONDS * self._context.world.pace)
            self._changed.clear()

    async def _report(self, session: ClientSession, reports: list[Any]) -> None:
        from aiohttp import ClientError

        self._reported &= {report.key for report in reports}
        for report in [pending for pending in reports if pending.key not in self._reported]:
            url, headers = f"{self._server()}{report.path}", {"Content-Type": report.content_type}
            try:
                async with (
                    asyncio.timeout(_RESYNC_SECONDS),
                    session.request(report.method, url, json=report.body, headers=headers, ssl=self._tls()) as response,
                ):
                    if response.status not in (404, 409):
                        response.raise_for_status()
                self._reported.add(report.key)
            except (ClientError, OSError) as error:
                self._context.log(f"error: reports were not sent: {error}")
                return

    async def _serve(self) -> list[Any]:
        """Publish the Services that the rules select, and return the reports for the API."""
        services = list(self._services.objects.values())
        addresses: dict[str, str] = {}
        for gateways in self._gateways.objects.values() if self._gateways else ():
            services, addresses = gateways.view(services), gateways.addresses
        # A machine may have the agent of an earlier release, which lacks these parameters.
        wanted = {"balancing": bool(addresses), "open_ports": getattr(self._settings, "open_ports", ())}
        options: dict[str, Any] = {name: value for name, value in wanted.items() if value}
        publications = self._rules.publications(
            services,
            self._slices.objects.values(),
            self._settings.reserved_ports,
            {SSH_PORT},
            **options,
        )
        served = [publication for publication in publications if publication.state == "served"]
        await self._publish([publication for publication in served if publication.protocol == "TCP"])
        unavailable = await self._datagrams.update_ports(
            {publication.port: publication.targets for publication in served if publication.protocol == "UDP"}
        )
        unavailable |= {
            publication.port
            for publication in served
            if publication.protocol == "TCP" and not self._is_listening(publication)
        }
        publications = [
            _with_availability(publication, unavailable)
            for publication in sorted(
                publications, key=lambda publication: (publication.namespace, publication.name, publication.port)
            )
        ]
        self._status["services"] = [self._rules._row(publication) for publication in publications]
        return (
            list(self._rules.reports(services, publications, self._settings.node, addresses)) if self._gateways else []
        )

    async def _publish(self, publications: list[Publication]) -> None:
        text = self._rules.render_haproxy(publications, self._settings)
        path = self._settings.haproxy_config
        if self._machine.files.read(path) == text.encode() and all(map(self._is_listening, publications)):
            return
        self._write(path, text)
        self._status["errors"] = await self._machine.units.reload_or_restart("haproxy.service")
        self._status["reloads"] += 1
        self._status["last_reload"] = {"at": _now(), "reason": "services or endpoints changed"}
        self._context.log("reload: services or endpoints changed")

    def _is_listening(self, publication: Publication) -> bool:
        return self._machine.ports.at(publication.port, inside=False) is not None

    def _write_status(self) -> None:
        error = next((watched.error for watched in self._watched if watched.error), "")
        if not self._connected[0] or self._connected[1] == bool(error):
            self._connected = (_now(), not error)
            message = "the API is connected" if not error else "the API is away: the last good configuration stays"
            self._context.log(message)
        since, connected = self._connected
        api = {"connected": connected, "since": since, "error": error}
        self._status |= {"api": api, "updated": _now(), "node": self._settings.node}
        self._write(f"{self._settings.state_dir}/status.json", json.dumps(self._status, indent=1) + "\n")

    def _read_settings(self, path: str) -> Any:
        document = json.loads(self._file(path))
        fields = self._rules.Settings.__dataclass_fields__
        values = {name: value for name, value in document.items() if name in fields}
        return self._rules.Settings(
            **{name: tuple(value) if isinstance(value, list) else value for name, value in values.items()}
        )

    def _file(self, path: str) -> bytes:
        content = self._machine.files.read(path)
        if content is None:
            raise ProgramFailed(f"FileNotFoundError: [Errno 2] No such file or directory: '{path}'")
        return content

    def _write(self, path: str, text: str) -> None:
        self._machine.files.write(path, text.encode())


def _with_availability(publication: Any, unavailable: set[int]) -> Any:
    if publication.state != "served" or publication.port not in unavailable:
        return publication
    message = f"HAProxy was reloaded but does not listen on {publication.port}: see its journal"
    return replace(publication, state="invalid", message=message)


def _now() -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
