"""A request by each of the product's HTTP clients."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from pathlib import Path
from urllib.request import Request

from core.kube.client import oidc
from core.machines.artifacts.download import Downloads
from core.remote.client import Client
from core.remote.login.logins import _certificate_of
from core.remote.login.requests import call
from core.remote.login.stored import Server, ServerLogin
from core.server import webhook
from core.server.access.providers import Provider
from core.server.settings import Webhook


async def _api(server: Server) -> None:
    client = Client(Path("no-home"), ServerLogin(server, "token"))
    try:
        await client.get("/identity", dict)
    finally:
        await client.close()


async def _download(server: Server) -> None:
    downloads = Downloads()
    try:
        await downloads.content(server.url)
    finally:
        await downloads.close()


Requester = Callable[[Server], Awaitable[object]]

OF_THE_SERVER: dict[str, Requester] = {
    "api": _api,
    "login": lambda server: asyncio.to_thread(call, server, "GET", "/login"),
    "fingerprint": lambda server: asyncio.to_thread(_certificate_of, server.url),
}
CLIENTS: dict[str, Requester] = {
    **OF_THE_SERVER,
    "download": _download,
    "webhook": lambda server: webhook._post(Webhook(url=server.url), 1, "{}"),
    "issuer": lambda server: Provider.discover(server.url, None),
    "oidc": lambda server: asyncio.to_thread(oidc._send, Request(server.url), server.tls()),
}
