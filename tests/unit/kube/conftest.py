"""A fake API server on the loopback, and a cluster that talks to it."""

from __future__ import annotations

import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import pytest
from aiohttp import web

from core.kube.client.api import Cluster
from tests.unit.kube.fake_api import FakeApi


@pytest.fixture(autouse=True)
def no_authorities(monkeypatch: pytest.MonkeyPatch) -> None:
    """The fake speaks plain HTTP: no client need read the authorities that the system trusts, 20 ms each time."""
    monkeypatch.setenv("SSL_CERT_FILE", os.devnull)


@pytest.fixture
async def api() -> FakeApi:
    return FakeApi()


@pytest.fixture
async def cluster(api: FakeApi) -> AsyncIterator[Cluster]:
    async with serving(api) as opened:
        yield opened


@asynccontextmanager
async def serving(api: FakeApi) -> AsyncIterator[Cluster]:
    """A cluster that talks to this fake until the end of the block."""
    runner = web.AppRunner(api.app(), handler_cancellation=True, shutdown_timeout=0)
    await runner.setup()
    site = web.TCPSite(runner, "127.0.0.1", 0)
    await site.start()
    host, port = runner.addresses[0][:2]
    async with Cluster(kubeconfig(f"http://{host}:{port}"), "alpha", timeout=5) as opened:
        yield opened
    await runner.cleanup()


def kubeconfig(server: str) -> dict[str, object]:
    return {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": "alpha",
        "contexts": [{"name": "alpha", "context": {"cluster": "alpha", "user": "admin"}}],
        "clusters": [{"name": "alpha", "cluster": {"server": server}}],
        "users": [{"name": "admin", "user": {"token": "s3cret"}}],
    }
