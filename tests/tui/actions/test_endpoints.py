"""Endpoints in the console: checking, copying, opening and forwarding."""

from __future__ import annotations

import asyncio
from dataclasses import replace

import pytest

from core.api.status import EndpointStatus
from core.api.views import Reachability
from core.operations.endpoints import reachability
from core.support.errors import Trouble
from tests.tui.actions.endpoints import open_endpoints
from tests.tui.conftest import Open
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import ENDPOINTS
from tui.objects.endpoint_table import EndpointRow, endpoint_table


async def test_a_port_has_one_row_and_its_other_scopes_on_request(console: Open) -> None:
    async with console() as driven:
        await open_endpoints(driven, "lab", "alpha", "web")
        assert "broker" not in driven.content
        assert "not checked" in driven.content
        row = next(line for line in driven.content.splitlines() if "203.0.113.20" in line)
        assert row.split() == ["●", "web/site", "http://203.0.113.20:80", "public", "not", "checked", "80/TCP"]
        for rows in (1, 3, 1):
            assert driven.content.count("web/site") == rows
            await driven.press("m")
        await driven.select("lab")
        await driven.until(lambda: "broker" in driven.content)


async def test_reachability_is_checked_only_on_request(console: Open, fake: FakeBackend) -> None:
    fake.live.reach["10.7.0.21"] = Reachability(False, None, "connection refused")
    async with console() as driven:
        await open_endpoints(driven, "lab", "alpha", "web")
        assert not fake.live.called("reachability")
        await driven.press("home", "enter")
        await driven.until(lambda: "answers in 12 ms" in driven.content)
        await driven.press("m", "a")
        await driven.until(lambda: "connection refused" in driven.content)
        rows = driven.content.splitlines()
        assert any("✖" in row and "connection refused" in row for row in rows)
        assert len(fake.live.called("reachability")) == 4


async def test_an_endpoint_can_be_copied_opened_and_forwarded(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch
) -> None:
    opened: list[str] = []
    async with console() as driven:
        monkeypatch.setattr(driven.app, "open_url", lambda url, **_: opened.append(url))
        await open_endpoints(driven, "lab", "alpha", "web")
        await driven.press("home", "c")
        await driven.until(lambda: driven.app.clipboard == "http://203.0.113.20:80")
        await driven.press("o")
        await driven.until(lambda: opened == ["http://203.0.113.20:80"])
        await driven.press("F")
        await driven.until(lambda: "http://127.0.0.1:40001 forwards to site" in driven.notice)
        assert driven.app.clipboard == "http://127.0.0.1:40001"
        fake.live.failures["forward"] = Trouble("no pod is ready")
        await driven.press("F")
        await driven.until(lambda: driven.notice == "Port-forward: no pod is ready")


@pytest.mark.parametrize("workload", ["Deployment", "ReplicationController", "Pod"])
async def test_a_port_forward_targets_the_workload_of_the_pod(console: Open, fake: FakeBackend, workload: str) -> None:
    declared = fake.statuses["lab"]
    parts = [
        replace(component, workload=workload) if component.name == "web" else component
        for component in declared.components
    ]
    fake.statuses["lab"] = replace(declared, components=tuple(parts))
    async with console() as driven:
        await open_endpoints(driven, "lab", "alpha", "web")
        await driven.press("home", "F")
        await driven.until(lambda: bool(fake.live.called("forward")))
        _, target, port, _ = fake.live.called("forward")[0]
        assert f"{target} {port}" == f"{workload} default/web 80"


async def test_address_and_reach_fit_eighty_columns(console: Open, fake: FakeBackend) -> None:
    fake.live.reach["10.32.0.77"] = Reachability(None, None, "temporary failure in name resolution")
    async with console() as driven:
        await open_endpoints(driven, "lab")
        await driven.resize(80, 24)
        await driven.press("m", "a")
        await driven.until(lambda: "temporary" in driven.content)
        assert "answers in 12 ms" in driven.content
        assert "http://203.0.113.20:80" in driven.content


def test_urls_of_endpoints() -> None:
    endpoint = ENDPOINTS[0]
    assert EndpointRow(replace(endpoint, address="fd00::1", container_port=443)).url == "https://[fd00::1]:80"
    assert EndpointRow(replace(endpoint, protocol="udp")).address == "203.0.113.20:80/udp"


async def test_the_reachability_check_connects_to_the_endpoint() -> None:
    server = await asyncio.start_server(lambda reader, writer: writer.close(), "127.0.0.1", 0)
    port = server.sockets[0].getsockname()[1]
    endpoint = EndpointStatus("web", "site", "127.0.0.1", port, "public", "public", 80, "tcp")
    reached = await reachability(endpoint)
    assert reached.reachable
    assert reached.text.startswith("answers in")
    server.close()
    await server.wait_closed()
    refused = await reachability(endpoint)
    assert refused.reachable is False
    assert refused.text == "connection refused"
    assert (await reachability(replace(endpoint, scope="internal"))).text == "only in its cluster"
    assert (await reachability(replace(endpoint, protocol="udp"))).reachable is None


def test_an_earlier_check_does_not_hide_a_failure() -> None:
    row = EndpointRow(ENDPOINTS[0], "failed")
    assert endpoint_table({row.key: Reachability(True, 0.1, "answers")}).state(row) == "failed"
