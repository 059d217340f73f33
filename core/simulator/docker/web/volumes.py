"""Requests for volumes: list, create, remove."""

from __future__ import annotations

from aiohttp import web

from core.simulator.docker.api_format import volume
from core.simulator.docker.filters import VOLUME, matches, read_filters
from core.simulator.docker.web.requests import body, engine, json_response, query_flag


async def list_all(request: web.Request) -> web.Response:
    """List the volumes."""
    target, filters = engine(request), read_filters(request.query.get("filters"))
    selected = [volume(record) for record in target.volumes.values() if matches(record, filters, VOLUME)]
    return json_response({"Volumes": selected, "Warnings": None})


async def create(request: web.Request) -> web.Response:
    """Create a volume."""
    settings = await body(request)
    created = engine(request).create_volume(str(settings.get("Name") or ""), dict(settings.get("Labels") or {}))
    return json_response(volume(created), status=201)


async def inspect(request: web.Request) -> web.Response:
    """Return the details of a volume."""
    return json_response(volume(engine(request).volume(request.match_info["name"])))


async def remove(request: web.Request) -> web.Response:
    """Remove a volume."""
    engine(request).remove_volume(request.match_info["name"], force=query_flag(request, "force"))
    return web.Response(status=204)


ROUTES = [
    ("GET", "/volumes", list_all),
    ("POST", "/volumes/create", create),
    ("GET", "/volumes/{name}", inspect),
    ("DELETE", "/volumes/{name}", remove),
]
