"""The state of a gateway, which is independent of Services with invalid requests."""

from __future__ import annotations

import json
from typing import Any

from core.cluster.daemons.gateway_status import read_publishing_status


def said(*rows: dict[str, str], connected: bool = True, errors: tuple[str, ...] = ()) -> bytes:
    services: list[dict[str, Any]] = [{"namespace": "default", "message": ""} | row for row in rows]
    api = {"connected": connected, "error": "" if connected else "refused"}
    return json.dumps({"api": api, "services": services, "errors": errors}).encode()


WEB = {"name": "web", "state": "served"}
LOST = "its agent cannot reach the API and keeps the last published state"


def test_a_service_with_a_taken_port_is_not_the_gateways_problem() -> None:
    other = {"name": "other", "state": "clash", "message": "80/TCP is already published for default/web"}
    found = read_publishing_status("active", said(WEB, other))
    assert (found.served, found.problem) == ("1 published port", "")
    assert found.unpublished == ("service default/other is not published: 80/TCP is already published for default/web",)


def test_a_gateway_reports_why_it_does_not_serve() -> None:
    assert read_publishing_status("failed", said(WEB)).problem == "haproxy is failed"
    assert read_publishing_status("active", None).problem == "its agent has not reported yet"
    assert read_publishing_status("active", said(WEB, connected=False)).problem == f"{LOST}: refused"
    assert (
        read_publishing_status("active", said(WEB, errors=("HAProxy was not reloaded",))).problem
        == "HAProxy was not reloaded"
    )


def test_without_the_api_a_gateway_keeps_serving() -> None:
    found = read_publishing_status("active", said(WEB, connected=False))
    assert (found.api_lost, found.served) == (True, "1 published port (last known state)")
