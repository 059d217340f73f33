"""The state of a gateway, which is independent of Services with invalid requests."""

from __future__ import annotations

import json
from typing import Any

from core.cluster.daemons.gateway_status import read_publishing_status


def agent_status(*rows: dict[str, str], connected: bool = True, errors: tuple[str, ...] = ()) -> bytes:
    services: list[dict[str, Any]] = [{"namespace": "default", "message": ""} | row for row in rows]
    api = {"connected": connected, "error": "" if connected else "refused"}
    return json.dumps({"api": api, "services": services, "errors": errors}).encode()


WEB = {"name": "web", "state": "served"}
LOST = "its agent cannot reach the API and keeps the last published state"


def test_a_service_with_a_taken_port_is_not_the_gateways_problem() -> None:
    clashing = {"name": "other", "state": "clash", "message": "80/TCP is already published for default/web"}
    status = read_publishing_status("active", agent_status(WEB, clashing))
    assert (status.served, status.problem) == ("1 published port", "")
    assert status.unpublished == (
        "service default/other is not published: 80/TCP is already published for default/web",
    )


def test_a_gateway_reports_why_it_does_not_serve() -> None:
    assert read_publishing_status("failed", agent_status(WEB)).problem == "haproxy is failed"
    assert read_publishing_status("active", None).problem == "its agent has not reported yet"
    assert read_publishing_status("active", agent_status(WEB, connected=False)).problem == f"{LOST}: refused"
    assert (
        read_publishing_status("active", agent_status(WEB, errors=("HAProxy was not reloaded",))).problem
        == "HAProxy was not reloaded"
    )


def test_without_the_api_a_gateway_keeps_serving() -> None:
    status = read_publishing_status("active", agent_status(WEB, connected=False))
    assert (status.api_lost, status.served) == (True, "1 published port (last known state)")
