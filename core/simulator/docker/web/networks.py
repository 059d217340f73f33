"""Requests for networks: list, create, remove, connect and disconnect."""

from __future__ import annotations

from aiohttp import web

from core.simulator.docker.api_format import network
from core.simulator.docker.engine import endpoint_of
from core.simulator.docker.filters import NETWORK, matches, read_filters
from core.simulator.docker.web.requests import body, engine, json_response


async def list_all(request: web.Request) -> web.Response:
    """List the networks."""
    target, filters = engine(request), read_filters(request.query.get("filters"))
    selected = [record for record in target.networks.all.values() if matches(record, filters, NETWORK)]
    return json_response([network(target, record) for record in selected])


async def create(request: web.Request) -> web.Response:
    """Create a network."""
    target = engine(request)
    created = target.networks.create(await body(request), target.machine.clock())
    target.events.publish("network", "create", created.id, {"name": created.name, "type": created.driver})
    return json_response({"Id": created.id, "Warning": ""}, status=201)


async def inspect(request: web.Request) -> web.Response:
    """Return the details of a network."""
    target = engine(request)
    return json_response(network(target, target.networks.find(request.match_info["name"])))


async def remove(request: web.Request) -> web.Response:
    """Remove a network."""
    target = engine(request)
    removed = target.networks.remove(request.match_info["name"], target.containers.values())
    target.events.publish("network", "destroy", removed.id, {"name": removed.name, "type": removed.driver})
    return web.Response(status=204)


async def connect(request: web.Request) -> web.Response:
    """Connect a container to a network."""
    target, settings = engine(request), await body(request)
    endpoint = endpoint_of(settings.get("EndpointConfig") or {})
    target.connect(target.find(str(settings["Container"])), request.match_info["name"], endpoint)
    return web.Response()


async def disconnect(request: web.Request) -> web.Response:
    """Disconnect a container from a network."""
    target, settings = engine(request), await body(request)
    target.connect(target.find(str(settings["Container"])), request.match_info["name"], None)
    return web.Response()


ROUTES = [
    ("GET", "/networks", list_all),
    ("POST", "/networks/create", create),
    ("GET", "/networks/{name}", inspect),
    ("DELETE", "/networks/{name}", remove),
    ("POST", "/networks/{name}/connect", connect),
    ("POST", "/networks/{name}/disconnect", disconnect),
]
