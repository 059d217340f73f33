"""The web application: the routes behind the gate, the shape of their errors, and their description."""

from __future__ import annotations

from dataclasses import replace

from fastapi import Depends, FastAPI
from fastapi.exceptions import RequestValidationError, WebSocketRequestValidationError
from fastapi.requests import HTTPConnection
from fastapi.security import HTTPBearer
from fastapi_offline import FastAPIOffline
from starlette.exceptions import HTTPException
from starlette.requests import ClientDisconnect
from starlette.responses import Response

from core.api.local.tracebacks import describe_error, log_traceback
from core.api.team.errors import STATUSES, Failure, InvalidRequest, NotAllowed, failure_of
from core.api.team.tasks import Message
from core.model.problem import DocumentError
from core.server.host import require_room
from core.server.parts import Parts
from core.server.proxy.forwarding import Proxy
from core.server.routes import (
    actions,
    backups,
    calls,
    documents,
    environments,
    files,
    jobs,
    layers,
    lifecycle,
    logins,
    machines,
    plans,
    shells,
    tasks,
)
from core.server.routes.requests import ServerParts
from core.server.web.answers import CLUSTERS, failure_response
from core.server.web.gate import API, PAGE_FILES, Gate
from core.server.web.mistakes import describe_refusal, invalid_request
from core.support.errors import Trouble
from core.support.versions import own_version

_MODULES = (logins, environments, documents, layers, plans, actions, tasks, lifecycle, files, backups, machines, calls)

_DESCRIPTION = f"""\
Environments, their documents, plans and runs. What changes machines is a *task* in the environment's queue.

The Kubernetes API of each cluster is below `{CLUSTERS}ENVIRONMENT/CLUSTER/`, with the same token.
"""

_KINDS = {404: "not-found", 413: "too-large"}


def create_app(parts: Parts) -> FastAPI:
    app = FastAPIOffline(
        title="Gondolier",
        version=own_version(),
        description=_DESCRIPTION,
        redoc_url=None,
        static_url=PAGE_FILES,
        redirect_slashes=False,
        generate_unique_id_function=lambda route: route.name,
        # Otherwise the page would send the description to swagger.io.
        swagger_ui_parameters={"validatorUrl": None},
        responses={status: {"model": Failure} for status in (400, *STATUSES)},
    )
    app.state.parts = parts
    _add_routes(app, parts)
    for error in (
        Trouble,
        DocumentError,
        HTTPException,
        RequestValidationError,
        WebSocketRequestValidationError,
        ClientDisconnect,
        Exception,
    ):
        app.add_exception_handler(error, _answer_error)
    app.add_middleware(Gate, parts.service)
    return app


def _add_routes(app: FastAPI, parts: Parts) -> None:
    # This only describes the token; the gate checks it.
    secured = [Depends(HTTPBearer(scheme_name="token", auto_error=False))]
    app.add_api_route("/healthz", check_health, tags=["server"])
    app.include_router(logins.public, prefix=API)
    app.include_router(environments.monitoring, dependencies=secured)
    for router in (*(module.router for module in _MODULES), shells.checks, jobs.requests):
        app.include_router(router, prefix=API, dependencies=secured)
    app.include_router(shells.router, prefix=API)
    app.include_router(jobs.router, prefix=API)
    app.mount(CLUSTERS.rstrip("/"), Proxy(parts.service, parts.streams, parts.upstreams))


async def check_health(parts: ServerParts) -> Message:
    """Whether the server answers and has room on its disk."""
    await parts.service.call(require_room, parts.service.state.directory)
    return Message("ok")


async def _answer_error(connection: HTTPConnection, error: Exception) -> Response:
    service, path = connection.app.state.parts.service, connection.url.path
    if (
        isinstance(error, NotAllowed)
        and connection.scope.get("method") != "GET"
        and (caller := connection.state.caller)
    ):
        environment, action = connection.path_params.get("environment", ""), connection.scope["endpoint"].__name__
        await service.call(service.note, caller.name, action.replace("_", "-"), environment, "", failure_of(error))
    if isinstance(error, HTTPException):
        failure = failure_of(describe_refusal(connection, error))
        failure = replace(failure, kind=_KINDS.get(error.status_code, failure.kind))
        response = failure_response(failure, path, error.status_code)
        response.headers.update(error.headers or {})
        return response
    if isinstance(error, RequestValidationError | WebSocketRequestValidationError):
        error = invalid_request(connection, error)
    if isinstance(error, ClientDisconnect):
        error = InvalidRequest("the request is incomplete")
    if isinstance(error, Trouble | DocumentError):
        return failure_response(failure_of(error), path)
    where = log_traceback(service.home / "logs" / "server.log", path, error)
    return failure_response(
        failure_of(Trouble(f"{describe_error(error)} – this should not happen; {where}")), path, 500
    )
