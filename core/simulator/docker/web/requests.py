"""Helpers that read the parameters of requests and create JSON responses."""

from __future__ import annotations

import json
from typing import Any

from aiohttp import web

from core.simulator.docker.engine import Engine
from core.simulator.docker.errors import EngineError
from core.simulator.docker.records import Body, DockerContainer

ENGINE = web.AppKey("engine", Engine)


def engine(request: web.Request) -> Engine:
    """The engine that serves the request."""
    return request.app[ENGINE]


def container(request: web.Request) -> DockerContainer:
    """The container in the path. Raises `EngineError` 404."""
    return engine(request).find(request.match_info["id"])


def query_flag(request: web.Request, name: str, default: bool = False) -> bool:
    """A boolean parameter of the query."""
    value = request.query.get(name)
    return default if value is None else value.lower() in ("1", "true", "yes")


def query_number(request: web.Request, name: str) -> float | None:
    """A numeric parameter of the query, None if it is missing or "all"."""
    value = request.query.get(name, "")
    return float(value) if value.replace(".", "", 1).isdigit() else None


async def body(request: web.Request) -> Body:
    """The JSON body of the request, empty if there is none."""
    if not request.can_read_body:
        return {}
    document = await request.json()
    if not isinstance(document, dict):
        raise EngineError(400, "invalid request: no JSON object")
    return document


def json_response(document: Any, status: int = 200) -> web.Response:
    """A JSON response. Docker's clients expect the content type without a character set."""
    return web.Response(body=json.dumps(document).encode(), status=status, content_type="application/json")
