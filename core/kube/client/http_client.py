"""Creates the connection pool for a kubeconfig, with its TLS settings and its proxy."""

from __future__ import annotations

import ssl
from collections.abc import Mapping, Sequence
from dataclasses import field, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from core.kube.client.contexts import KubeContext
from core.kube.client.kubeconfig import ClientSettings, Kubeconfig, client_settings, resolve_context
from core.kube.client.lazy_imports import ensure_aiohttp
from core.support.http.trust import client_tls
from core.support.lazy_dataclasses import dataclass
from core.support.loopback import LOOPBACK

if TYPE_CHECKING:
    from aiohttp import (
        ClientHandlerType,
        ClientMiddlewareType,
        ClientRequest,
        ClientResponse,
        ClientSession,
        SocketFactoryType,
    )

_USER_AGENT = "gondolier"

_KEEPALIVE_SECONDS = 75.0
"""How long an idle connection is kept: longer than the interval between two reads of the metrics, each of which would
otherwise need a TLS handshake, and shorter than the 90 s after which the API server closes it
(k8s.io/apiserver, `IdleTimeout` in pkg/server/secure_serving.go)."""

_READ_BUFFER_BYTES = 2**21
"""Room for a watch event with the largest object that etcd accepts (1.5 MiB), as in kubernetes-asyncio's rest.py."""


@dataclass(frozen=True, slots=True)
class HttpClient:
    """A connection pool, the server's URL, and the headers and aiohttp options that every request needs."""

    pool: ClientSession
    host: str
    headers: Mapping[str, str] = field(repr=False)
    options: Mapping[str, str]

    async def close(self) -> None:
        await self.pool.close()


async def open_client(
    kubeconfig: Kubeconfig | KubeContext,
    name: str,
    *,
    file: Path | None = None,
    socket_factory: SocketFactoryType | None = None,
    tunnels: bool = False,
) -> HttpClient:
    """Create a client with the fixed credentials of a context; `file` is that of one of the user's own contexts.

    With `tunnels`, a server at the loopback address is the near end of one.

    Raises:
        Trouble: the kubeconfig cannot be read or is incomplete, or its certificates do not match.
    """
    await ensure_aiohttp()
    # Imported only now that aiohttp has loaded urllib, because the first paint must not wait for that.
    from core.support.http.proxies import is_in_no_proxy_network, proxy_for, with_proxy

    with client_settings(resolve_context(kubeconfig, name), name, file) as declared:
        settings = replace(declared, proxy=declared.proxy or proxy_for(declared.host)) if file else declared
        # An environment's cluster may have several servers, so its proxy is chosen for each request.
        choose_proxy = _with_proxy_unless_tunnel if tunnels else with_proxy
        middlewares = () if file or settings.proxy or is_in_no_proxy_network(settings.host) else (choose_proxy,)
        pool = _pool(settings, _tls_context(settings, strict=file is None), socket_factory, middlewares)
    options = {"proxy": None if _uses_socks(settings) else settings.proxy, "server_hostname": settings.server_name}
    return HttpClient(pool, settings.host, _fixed_headers(settings), _without_empty(options))


async def _with_proxy_unless_tunnel(request: ClientRequest, send: ClientHandlerType) -> ClientResponse:
    from core.support.http.proxies import with_proxy

    return await (send(request) if request.url.host == LOOPBACK else with_proxy(request, send))


def direct_access(context: KubeContext, name: str) -> tuple[str, Mapping[str, str], ssl.SSLContext] | None:
    """URL, headers and TLS settings of one of the user's contexts; None unless it is plain HTTPS without a proxy."""
    from core.support.http.proxies import proxy_for

    with client_settings(context, name, context.file) as settings:
        is_plain = settings.host.startswith("https://") and "@" not in settings.host and not settings.server_name
        if not is_plain or settings.proxy or proxy_for(settings.host):
            return None
        return settings.host, _fixed_headers(settings), _tls_context(settings, strict=False)


def _fixed_headers(settings: ClientSettings) -> Mapping[str, str]:
    return _without_empty({"User-Agent": _USER_AGENT, "authorization": settings.authorization})


def _tls_context(settings: ClientSettings, *, strict: bool) -> ssl.SSLContext:
    tls = client_tls(cafile=settings.authority_file)
    if settings.certificate_file:
        # Without a password, OpenSSL would ask on the terminal for that of an encrypted key, which kubectl refuses.
        tls.load_cert_chain(settings.certificate_file, settings.key_file, password="")
    if not settings.verify:
        tls.check_hostname = False
        tls.verify_mode = ssl.CERT_NONE
    if not strict:
        # Python 3.13 rejects the authorities of many clusters, which lack an extension that Go does not require.
        tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return tls


def _pool(
    settings: ClientSettings,
    tls: ssl.SSLContext,
    socket_factory: SocketFactoryType | None,
    middlewares: Sequence[ClientMiddlewareType],
) -> ClientSession:
    from aiohttp import ClientSession, TCPConnector

    # Every watch and every followed log occupies a connection: with a limit, the next one would block.
    options: dict[str, Any] = {"limit": 0, "keepalive_timeout": _KEEPALIVE_SECONDS, "socket_factory": socket_factory}
    if _uses_socks(settings):
        from aiohttp_socks import ProxyConnector

        # As in Go, the proxy also resolves the server's name.
        connector = ProxyConnector.from_url(str(settings.proxy), rdns=True, ssl=tls, **options)
        return ClientSession(connector=connector, read_bufsize=_READ_BUFFER_BYTES)
    return ClientSession(
        connector=TCPConnector(ssl=tls, **options), middlewares=middlewares, read_bufsize=_READ_BUFFER_BYTES
    )


def _uses_socks(settings: ClientSettings) -> bool:
    return str(settings.proxy or "").startswith("socks")


def _without_empty(fields: Mapping[str, str | None]) -> dict[str, str]:
    return {name: text for name, text in fields.items() if text}
