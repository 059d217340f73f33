"""Requests that copy files into and out of containers."""

from __future__ import annotations

from aiohttp import web

from core.simulator.docker.archive import pack, unpack
from core.simulator.docker.web.requests import container, engine


async def put(request: web.Request) -> web.Response:
    """Extract an archive in a container."""
    unpack(engine(request), container(request), request.query["path"], await request.read())
    return web.Response()


async def get(request: web.Request) -> web.Response:
    """Return a path of a container as an archive."""
    archive, stat = pack(engine(request), container(request), request.query["path"])
    headers = {"X-Docker-Container-Path-Stat": stat}
    return web.Response(body=archive, headers=headers, content_type="application/x-tar")


ROUTES = [("PUT", "/containers/{id}/archive", put), ("GET", "/containers/{id}/archive", get)]
