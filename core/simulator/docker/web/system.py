"""Requests for the engine: ping, version, info and events."""

from __future__ import annotations

import asyncio
import json

from aiohttp import web

from core.simulator.docker.events import matches_filters
from core.simulator.docker.filters import read_filters
from core.simulator.docker.web.requests import engine, json_response

API, OLDEST_API, VERSION = "1.45", "1.24", "26.1.5+dfsg1"


async def ping(request: web.Request) -> web.Response:
    """Respond to a ping."""
    headers = {"Api-Version": API, "Docker-Experimental": "false", "Ostype": "linux"}
    return web.Response(text="OK", headers=headers)


async def version(request: web.Request) -> web.Response:
    """Return the engine's version."""
    return json_response(
        {
            "Platform": {"Name": "Gondolier simulator"},
            "Version": VERSION,
            "ApiVersion": API,
            "MinAPIVersion": OLDEST_API,
            "Os": "linux",
            "Arch": "amd64",
            "KernelVersion": "6.12.0-simulated",
            "GoVersion": "simulated",
            "BuildTime": "2026-01-01T00:00:00.000000000+00:00",
        }
    )


async def info(request: web.Request) -> web.Response:
    """Return information about the engine and its host."""
    target = engine(request)
    states = [container.state for container in target.containers.values()]
    spec = target.machine.record.spec
    return json_response(
        {
            "ID": target.machine.id,
            "Name": target.machine.name,
            "Containers": len(states),
            "ContainersRunning": states.count("running"),
            "ContainersPaused": states.count("paused"),
            "ContainersStopped": states.count("exited") + states.count("created"),
            "Images": len(target.images.all),
            "Driver": "overlay2",
            "LoggingDriver": "json-file",
            "CgroupDriver": "systemd",
            "CgroupVersion": "2",
            "NCPU": spec.processors,
            "MemTotal": spec.memory,
            "OperatingSystem": "Debian GNU/Linux 13 (trixie) (simulated)",
            "OSType": "linux",
            "Architecture": "x86_64",
            "KernelVersion": "6.12.0-simulated",
            "ServerVersion": VERSION,
            "DockerRootDir": "/var/lib/docker",
            "Labels": ["simulated=true"],
            "LiveRestoreEnabled": False,
            "Warnings": None,
        }
    )


async def events(request: web.Request) -> web.StreamResponse:
    """Stream the engine's events."""
    target = engine(request)
    filters = read_filters(request.query.get("filters"))
    response = web.StreamResponse(headers={"Content-Type": "application/json"})
    queue = target.events.subscribe()
    try:
        await response.prepare(request)
        while True:
            event = await queue.get()
            if matches_filters(event, filters):
                await response.write(json.dumps(event).encode() + b"\n")
    except (ConnectionError, asyncio.CancelledError):
        return response
    finally:
        target.events.unsubscribe(queue)


ROUTES = [
    ("GET", "/_ping", ping),
    ("HEAD", "/_ping", ping),
    ("GET", "/version", version),
    ("GET", "/info", info),
    ("GET", "/events", events),
]
