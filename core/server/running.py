"""Starts a server on the home."""

from __future__ import annotations

import asyncio
import logging
import os
import socket
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager

import uvicorn

from core.backend.worker import Worker
from core.server import limits
from core.server.app import create_app
from core.server.first_token import URL, login_command
from core.server.host import announce_readiness, raise_open_files
from core.server.parts import Parts
from core.server.service import Service
from core.server.tls import Certificate
from core.store.keys import write_private
from core.store.surroundings import Closed, default_surroundings
from core.support.errors import Refusal
from core.support.file_lock import try_lock

_PROBE_SECONDS = 15
_SHUTDOWN_SECONDS = 5
_KEEP_ALIVE_SECONDS = 100
"""Longer than clients keep an idle connection (Go: 90 s), so that none sends a request on one that is being closed."""


class _Server(uvicorn.Server):
    """A uvicorn server that announces its readiness, and ends open streams at shutdown instead of waiting for them."""

    parts: Parts

    async def startup(self, sockets: list[socket.socket] | None = None) -> None:
        await super().startup(sockets)
        announce_readiness()

    async def shutdown(self, sockets: list[socket.socket] | None = None) -> None:
        self.parts.streams.end_all()
        await super().shutdown(sockets)


def run_server(host: str, port: int, tell: Callable[[str], None]) -> None:
    """Serve until SIGINT or SIGTERM; `tell` gets the lines for the administrator.

    Raises:
        Refusal: another server has the home, the address cannot be used, or the settings have a mistake.
    """
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
    for library in ("uvicorn", "asyncssh", "keystoneauth", "openstack"):
        logging.getLogger(library).setLevel(logging.WARNING)
    # It warns of each write to a client that has just left.
    logging.getLogger("asyncio").setLevel(logging.ERROR)
    worker = Worker()
    with closing(Service(worker)) as service, _only_server(service), listen(host, port) as listener:
        service.settings_file.serve(service.home)
        service.state.secrets.prepare()
        certificate = Certificate(service.state.directory, service.settings, () if _is_wildcard(host) else (host,))
        url = _url(host, listener.getsockname()[1])
        write_private(service.state.directory / URL, url.encode())
        for line in filter(None, (*_greeting(service, url), raise_open_files())):
            tell(line)
        with default_surroundings(Closed()):
            asyncio.run(_serve(service, worker, certificate, listener))


async def _serve(service: Service, worker: Worker, certificate: Certificate, listener: socket.socket) -> None:
    parts = Parts(service, worker)
    config = uvicorn.Config(
        create_app(parts),
        http="httptools",
        # The library `websockets` refuses the slash in kubectl's "SPDY/3.1+portforward.k8s.io".
        ws="wsproto",
        # A client that pauses cannot answer pings; `_probe_idle_clients` finds those that are gone.
        ws_ping_interval=None,
        ws_per_message_deflate=False,
        ws_max_size=limits.CLUSTER_BYTES,
        lifespan="off",
        log_config=None,
        access_log=False,
        proxy_headers=False,
        server_header=False,
        timeout_keep_alive=_KEEP_ALIVE_SECONDS,
        timeout_graceful_shutdown=_SHUTDOWN_SECONDS,
        ssl_context_factory=lambda *_: certificate.context,
    )
    server = _Server(config)
    server.parts = parts
    working = asyncio.create_task(parts.work(certificate))
    try:
        await server.serve([listener])
    finally:
        working.cancel()
        await parts.close()


@contextmanager
def _only_server(service: Service) -> Iterator[None]:
    with (service.state.directory / "lock").open("ab") as file:
        if not try_lock(file.fileno()):
            raise Refusal("another server is running on this home", where=str(service.home))
        yield


def listen(host: str, port: int) -> socket.socket:
    try:
        family = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)[0][0]
        listener = socket.create_server((host, port), family=family, backlog=1024)
    except OSError as error:
        reason = os.strerror(error.errno) if error.errno and error.errno > 0 else error.strerror
        raise Refusal(f"cannot listen there: {reason}", where=f"{host}:{port}", fix="choose another --listen") from None
    # Connections inherit this. asyncio sets it only for sockets that name their protocol (`base_events._set_nodelay`),
    # and without it each answer's body waits 40 ms for the acknowledgement of its headers.
    listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    _probe_idle_clients(listener)
    return listener


def _probe_idle_clients(listener: socket.socket) -> None:
    """Have the system probe idle connections, so that the streams of a client that has vanished end (tcp(7))."""
    listener.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    # TCP_KEEPALIVE is macOS's name for TCP_KEEPIDLE.
    for name in ("TCP_KEEPIDLE", "TCP_KEEPALIVE", "TCP_KEEPINTVL"):
        if hasattr(socket, name):
            listener.setsockopt(socket.IPPROTO_TCP, getattr(socket, name), _PROBE_SECONDS)


def _is_wildcard(host: str) -> bool:
    return host in ("0.0.0.0", "::")


def _url(host: str, port: int) -> str:
    name = socket.gethostname() if _is_wildcard(host) else f"[{host}]" if ":" in host else host
    return f"https://{name}:{port}"


def _greeting(service: Service, url: str) -> Iterator[str]:
    """No token is printed: this output often goes to a log."""
    settings = service.settings
    yield f"Serving {service.home} at {url}; the API is described at {url}/docs"
    if settings.oidc is not None and settings.administrators:
        names = (holder.person or f"members of {holder.group}" for holder in settings.administrators)
        yield f"Administrators are {', '.join(names)}: {login_command(service)}"
    else:
        yield "For the first administrator, run this here as the same user: gondolier server token NAME"
    if settings.backup is None:
        yield f"warning: no backups are written – set `server.backup` in {service.settings_file.path}"
