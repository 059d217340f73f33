"""The simulated gateway agent: watches the API, applies the real one's rules, reloads HAProxy and writes its status."""

from __future__ import annotations

import asyncio
import json
import ssl
from contextlib import AsyncExitStack
from dataclasses import replace
from typing import TYPE_CHECKING, Any
from urllib.parse import urlsplit

from core.agent.common.records import from_fields
from core.agent.gateway.decisions import Publication, status_row
from core.agent.gateway.decisions import publications as decide
from core.agent.gateway.objects import gateways_of, service_of, slice_of
from core.agent.gateway.rendering import FIRST_LINE, render_haproxy
from core.agent.gateway.reports import Report, now, reports
from core.agent.gateway.settings import GatewaySettings
from core.simulator.addresses import SSH_PORT, host_of, socket_url
from core.simulator.api_connection import api_server_behind
from core.simulator.gateway.datagrams import Datagrams
from core.simulator.gateway.watching import WatchedCollection, client_context
from core.simulator.machine.program import Context, ProgramFailed, program

if TYPE_CHECKING:
    from aiohttp import ClientSession

DEBOUNCE_SECONDS = 0.05
"""Seconds over which changes are collected before they are applied."""

_RESYNC_SECONDS = 10.0
_GATEWAYS = "/api/v1/namespaces/kube-system/configmaps?fieldSelector=metadata.name%3Dgondolier-gateways"


@program("agent-gateway", "gateway.py")
class GatewayAgent:
    """Publishes a cluster's Services; while the API is unreachable the last configuration stays active."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._machine = context.machine
        context.require_agent()
        self._fields = json.loads(self._file(context.argv[-1]))
        self._settings = from_fields(GatewaySettings, self._fields)
        self._changed = asyncio.Event()
        self._services = WatchedCollection("/api/v1/services", service_of, self._changed.set)
        slices = "/apis/discovery.k8s.io/v1/endpointslices"
        self._slices = WatchedCollection(slices, slice_of, self._changed.set)
        self._gateways = WatchedCollection(_GATEWAYS, gateways_of, self._changed.set)
        self._watched = [self._services, self._slices, self._gateways]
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
        if not current.startswith(FIRST_LINE.encode()):
            self._write(self._settings.haproxy_config, render_haproxy([], self._settings))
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

    async def _report(self, session: ClientSession, wanted: list[Report]) -> None:
        from aiohttp import ClientError

        self._reported &= {report.key for report in wanted}
        for report in [pending for pending in wanted if pending.key not in self._reported]:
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

    async def _serve(self) -> list[Report]:
        """Publish the Services that the rules select, and return the reports for the API."""
        services = list(self._services.objects.values())
        addresses: dict[str, str] = {}
        for gateways in self._gateways.objects.values():
            services, addresses = gateways.view(services), gateways.addresses
        # An agent of 0.5.0 or earlier has no `open_ports`, and serves every Service of the namespace default.
        asked = [f"{number}/{protocol}" for service in services for _, number, protocol in service.ports]
        open_ports = self._fields.get("open_ports", asked)
        slices, reserved = self._slices.objects.values(), self._settings.reserved_ports
        publications = decide(services, slices, reserved, {SSH_PORT}, bool(addresses), open_ports=open_ports)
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
        self._status["services"] = [status_row(publication) for publication in publications]
        return list(reports(services, publications, self._settings.node, addresses))

    async def _publish(self, publications: list[Publication]) -> None:
        text = render_haproxy(publications, self._settings)
        path = self._settings.haproxy_config
        if self._machine.files.read(path) == text.encode() and all(map(self._is_listening, publications)):
            return
        self._write(path, text)
        self._status["errors"] = await self._machine.units.reload_or_restart("haproxy.service")
        self._status["reloads"] += 1
        self._status["last_reload"] = {"at": now(), "reason": "services or endpoints changed"}
        self._context.log("reload: services or endpoints changed")

    def _is_listening(self, publication: Publication) -> bool:
        return self._machine.ports.at(publication.port, inside=False) is not None

    def _write_status(self) -> None:
        error = next((watched.error for watched in self._watched if watched.error), "")
        if not self._connected[0] or self._connected[1] == bool(error):
            self._connected = (now(), not error)
            message = "the API is connected" if not error else "the API is away: the last good configuration stays"
            self._context.log(message)
        since, connected = self._connected
        api = {"connected": connected, "since": since, "error": error}
        self._status |= {"api": api, "updated": now(), "node": self._settings.node}
        self._write(f"{self._settings.state_dir}/status.json", json.dumps(self._status, indent=1) + "\n")

    def _file(self, path: str) -> bytes:
        content = self._machine.files.read(path)
        if content is None:
            raise ProgramFailed(f"FileNotFoundError: [Errno 2] No such file or directory: '{path}'")
        return content

    def _write(self, path: str, text: str) -> None:
        self._machine.files.write(path, text.encode())


def _with_availability(publication: Publication, unavailable: set[int]) -> Publication:
    if publication.state != "served" or publication.port not in unavailable:
        return publication
    message = f"HAProxy was reloaded but does not listen on {publication.port}: see its journal"
    return replace(publication, state="invalid", message=message)
