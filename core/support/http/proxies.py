"""Finds the proxy and the login that the environment names for a URL, for every HTTP client.

Python ignores networks such as 10.0.0.0/8 in $NO_PROXY; kubectl honours them (golang.org/x/net/http/httpproxy).
"""

from __future__ import annotations

import asyncio
import os
from contextlib import suppress
from ipaddress import IPv4Network, IPv6Network, ip_address, ip_network
from typing import TYPE_CHECKING, Any
from urllib.parse import urlsplit
from urllib.request import ProxyHandler, Request, getproxies, proxy_bypass

if TYPE_CHECKING:
    from aiohttp import BasicAuth, ClientHandlerType, ClientRequest, ClientResponse


def proxy_for(url: str) -> str | None:
    """The proxy's URL, None for a direct connection."""
    address = urlsplit(url)
    proxy = getproxies().get(address.scheme)
    if not proxy or proxy_bypass(address.netloc) or is_in_no_proxy_network(url):
        return None
    return proxy if "://" in proxy else f"http://{proxy}"


def through_proxy(url: str) -> str:
    """A phrase for messages that names the URL's proxy without its password; "" if there is no proxy."""
    proxy = proxy_for(url)
    return f" through the proxy {proxy.partition('://')[2].rpartition('@')[2].rstrip('/')}" if proxy else ""


def is_in_no_proxy_network(url: str) -> bool:
    no_proxy = os.environ.get("no_proxy") or os.environ.get("NO_PROXY") or ""
    try:
        address = ip_address(urlsplit(url).hostname or "")
    except ValueError:
        return False
    return any(address in network for network in map(_network, no_proxy.split(",")) if network is not None)


def _network(text: str) -> IPv4Network | IPv6Network | None:
    try:
        return ip_network(text.strip(), strict=False)
    except ValueError:
        return None


class Proxies(ProxyHandler):
    """A proxy handler for urllib that also honours the networks in $NO_PROXY."""

    def proxy_open(self, req: Request, proxy: str, type: str) -> Any:
        return None if is_in_no_proxy_network(req.full_url) else super().proxy_open(req, proxy, type)


async def with_proxy(request: ClientRequest, send: ClientHandlerType) -> ClientResponse:
    """An aiohttp middleware that chooses the proxy, also for each redirection.

    It replaces `trust_env`, which also sends the `default` password of ~/.netrc to every host, and fails a request that
    has a token (aiohttp 3.14, `ClientSession._request`).
    """
    from aiohttp.helpers import get_env_proxy_for_url

    if request.url.scheme in getproxies() and not is_in_no_proxy_network(str(request.url)):
        # Raised for a host that is reached directly.
        with suppress(LookupError):
            request.update_proxy(*await asyncio.to_thread(get_env_proxy_for_url, request.url), None)
    return await send(request)


async def with_netrc(request: ClientRequest, send: ClientHandlerType) -> ClientResponse:
    """An aiohttp middleware that gives a request without a login the one that ~/.netrc lists under its host's name."""
    if "Authorization" not in request.headers and (login := await asyncio.to_thread(netrc_login, str(request.url))):
        request.update_auth(login)
    return await send(request)


def netrc_login(url: str) -> BasicAuth | None:
    """The login that ~/.netrc lists under the name of the URL's host; never the `default` one."""
    from aiohttp.helpers import basicauth_from_netrc, netrc_from_env

    logins, host = netrc_from_env(), urlsplit(url).hostname or ""
    return basicauth_from_netrc(logins, host) if logins and host in logins.hosts else None
