"""A pod's steps wait for an ingress controller that answers as Traefik does."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import Iterator
from pathlib import Path
from unittest.mock import AsyncMock, Mock

import pytest

from core.engine.step import Step
from core.environment.steps import ingress_routes
from core.model.phases import Phase
from core.model.schema.pod import KubernetesPod
from core.server.settings import ServerSettings
from core.server.tls import Certificate
from core.support.errors import Unreachable

SITE = {"name": "site", "image": "nginx:1.30", "ports": [{"port": 80, "scope": "public", "host": "shop.test"}]}
POD = KubernetesPod.model_validate({"kind": "KubernetesPod", "name": "web", "cluster": "a", "applications": [SITE]})
NO_REPLICA = b"HTTP/1.0 503 Service Unavailable\r\n\r\nno available server\n"
NO_ROUTE = b"HTTP/1.0 404 Not Found\r\n\r\n404 page not found\n"
OWN = b"HTTP/1.0 503 Service Unavailable\r\n\r\nthe shop is closed\n"


@pytest.fixture
def tls(tmp_path: Path) -> ssl.SSLContext:
    return Certificate(tmp_path, ServerSettings()).context


async def apply(phase: Phase, forward_port: AsyncMock) -> None:
    gateway = Mock()
    cluster = Mock(boot_ids={gateway.name: ""}, connect=AsyncMock(return_value=Mock(forward_port=forward_port)))
    cluster.blueprint.layout.of.return_value = [gateway]
    step = Step(f"web/{phase}", "web", "web", phase, "", AsyncMock(), inner := AsyncMock())
    await ingress_routes.awaiting_routes(cluster, [POD], [step])[0].apply([], Mock())
    inner.assert_awaited_once()
    forward_port.assert_awaited_once()


async def apply_with(phase: Phase, responses: Iterator[bytes], tls: ssl.SSLContext) -> None:
    async def respond(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if b"Host: shop.test\r\n" in await reader.read(1024):
            writer.write(next(responses))
        writer.close()

    async with await asyncio.start_server(respond, "127.0.0.1", 0, ssl=tls) as server:
        await apply(phase, AsyncMock(return_value=server.sockets[0].getsockname()[1]))


@pytest.mark.parametrize(("phase", "left"), [(Phase.APPLICATION_READY, 4), (Phase.ENDPOINTS, 2)])
async def test_both_replicas_must_pass_requests_on(phase: Phase, left: int, tls: ssl.SSLContext) -> None:
    await apply_with(phase, responses := iter([OWN, NO_REPLICA, NO_ROUTE, *[OWN] * 5]), tls)
    assert len(list(responses)) == left


async def test_a_gateway_that_cannot_be_asked_fails_no_step(monkeypatch: pytest.MonkeyPatch) -> None:
    async def stay_silent(*_: object) -> None:
        await asyncio.Event().wait()

    await apply(Phase.APPLICATION_READY, AsyncMock(side_effect=Unreachable("no route")))
    monkeypatch.setattr(ingress_routes, "_TIMEOUT", 0.01)
    await apply(Phase.APPLICATION_READY, AsyncMock(side_effect=stay_silent))
