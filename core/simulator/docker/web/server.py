"""The HTTP server of an engine. Paths may start with an API version; errors are returned as JSON."""

from __future__ import annotations

import json
import re
from collections.abc import Awaitable, Callable
from email.utils import formatdate
from pathlib import Path

from aiohttp import web

from core.simulator.docker.engine import Engine
from core.simulator.docker.errors import EngineError
from core.simulator.docker.web import (
    archives,
    attach,
    containers,
    execution,
    images,
    networks,
    streams,
    system,
    volumes,
)
from core.simulator.docker.web.requests import ENGINE, json_response
from core.simulator.errors import MachineError

_MODULES = (system, containers, archives, attach, streams, execution, images, networks, volumes)
_PREFIX = "/{version:v1\\.[0-9]+}"

RequestHandler = Callable[[web.Request], Awaitable[web.StreamResponse]]


class EngineServer:
    """Serves an engine on a unix socket. `stop` also closes open connections."""

    def __init__(self, engine: Engine, socket: Path) -> None:
        self._socket = socket
        self._runner = web.AppRunner(application(engine), access_log=None, shutdown_timeout=0.1)

    async def start(self) -> None:
        """Start listening."""
        await self._runner.setup()
        await web.UnixSite(self._runner, str(self._socket)).start()

    async def stop(self) -> None:
        """Stop listening and close open connections."""
        await self._runner.cleanup()


def application(engine: Engine) -> web.Application:
    """Create the web application for an engine."""
    app = web.Application(middlewares=[_errors], client_max_size=16 * 1024 * 1024)
    app[ENGINE] = engine
    app.on_response_prepare.append(_date)
    app[execution.EXECUTIONS] = {}
    for module in _MODULES:
        for method, path, handler in module.ROUTES:
            app.router.add_route(method, path, handler)
            app.router.add_route(method, _PREFIX + path, handler)
    return app


async def _date(request: web.Request, response: web.StreamResponse) -> None:
    response.headers["Date"] = formatdate(request.app[ENGINE].machine.clock(), usegmt=True)


@web.middleware
async def _errors(request: web.Request, handler: RequestHandler) -> web.StreamResponse:
    try:
        return await handler(request)
    except EngineError as error:
        return _message(error.status, error.message)
    except MachineError as error:
        return _message(500, f"{error.strerror}: {error.filename or ''}".rstrip(": "))
    except (json.JSONDecodeError, re.error, KeyError, TypeError) as error:
        return _message(400, f"invalid request: {error}")
    except web.HTTPNotFound:
        return _message(404, "page not found")
    except web.HTTPMethodNotAllowed:
        return _message(405, "method not allowed")


def _message(status: int, text: str) -> web.Response:
    return json_response({"message": text}, status=status)
