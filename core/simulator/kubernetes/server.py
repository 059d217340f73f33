"""The API server: TLS, authentication, authorization, and routing of requests to handlers."""

from __future__ import annotations

import asyncio
import logging
import ssl
import tempfile
from collections.abc import Awaitable, Callable
from pathlib import Path

from aiohttp import web

from core.simulator.kubernetes.addresses import ServiceAddresses
from core.simulator.kubernetes.auth.authentication import AUTHENTICATED, Tokens, User, from_certificate
from core.simulator.kubernetes.auth.authorization import AccessRequest, Authorizer
from core.simulator.kubernetes.bootstrap import add_endpoint, bootstrap, remove_endpoint
from core.simulator.kubernetes.encryption import require_key
from core.simulator.kubernetes.errors import ApiError, bad_request, no_such_path, not_allowed, unauthorized
from core.simulator.kubernetes.hooks import Hooks
from core.simulator.kubernetes.kinds import Kind
from core.simulator.kubernetes.objects import Objects
from core.simulator.kubernetes.settings import ServerSettings
from core.simulator.kubernetes.web import (
    deleting,
    discovery,
    ephemeral,
    health,
    logs,
    metrics,
    openapi,
    pods,
    reading,
    reviews,
    scaling,
    streams,
    watching,
    writing,
)
from core.simulator.kubernetes.web.backend import Backend
from core.simulator.kubernetes.web.bodies import MAX_BODY_BYTES
from core.simulator.kubernetes.web.responses import error_response, json_response
from core.simulator.kubernetes.web.target import Target, target_of
from core.support.listeners import open_listener

_log = logging.getLogger(__name__)

RequestHandler = Callable[[Backend, web.Request, Kind, Target], Awaitable[web.StreamResponse]]

_VERBS: dict[str, RequestHandler] = {
    "get": reading.get,
    "list": reading.list_objects,
    "watch": watching.watch,
    "create": writing.create,
    "update": writing.replace,
    "patch": writing.patch,
    "delete": deleting.delete,
    "deletecollection": deleting.delete_all,
}
_SUBRESOURCES: dict[tuple[str, str], RequestHandler] = {
    ("pods", "attach"): streams.attach,
    ("pods", "binding"): pods.bind,
    ("pods", "ephemeralcontainers"): ephemeral.ephemeral_containers,
    ("pods", "eviction"): pods.evict,
    ("pods", "exec"): streams.execute,
    ("pods", "log"): logs.log,
    ("pods", "portforward"): streams.forward_ports,
    ("serviceaccounts", "token"): reviews.request_token,
}
_STATUS_VERBS = ("get", "update", "patch")
_STOP_SECONDS = 0.2

_NO_CHECK_TIME = 0x200000
"""X509_V_FLAG_NO_CHECK_TIME (openssl/x509_vfy.h), which Python has no name for."""


class ApiServer:
    """Serves a cluster's objects over TLS from `start` to `stop`; several servers may share the same objects.

    `port` is the listening port after the start, also if the system chose it (0 in the settings).

    Raises (`start`): OSError, the address is in use; ssl.SSLError, certificate, key or authority are invalid.
    """

    def __init__(self, objects: Objects, settings: ServerSettings, hooks: Hooks) -> None:
        self._objects = objects
        self._settings = settings
        self._hooks = hooks
        self.port = settings.port
        self._runner: web.AppRunner | None = None
        self._listener: asyncio.Server | None = None
        self._backend: Backend | None = None

    async def start(self) -> None:
        """Start listening, and create the objects that every cluster has."""
        context = _tls(self._settings)
        addresses = ServiceAddresses(self._objects, self._settings.service_cidr)
        app = web.Application(client_max_size=MAX_BODY_BYTES)
        app.router.add_route("*", "/{path:.*}", self._handle)
        runner = web.AppRunner(app, access_log=None, handler_cancellation=True, shutdown_timeout=_STOP_SECONDS)
        await runner.setup()
        assert runner.server is not None
        try:
            opening = asyncio.get_running_loop().create_server(runner.server, *self._settings.socket, ssl=context)
            self._listener = await open_listener(opening)
        except BaseException:
            await runner.cleanup()
            raise
        self.port = self._settings.port or int(self._listener.sockets[0].getsockname()[1])
        bootstrap(self._objects, addresses.first)
        self._backend = self._make_backend(addresses)
        self._runner = runner
        add_endpoint(self._objects, self._advertised, self.port)

    async def stop(self) -> None:
        """Stop listening; all watches and streams end."""
        runner, self._runner = self._runner, None
        if runner is None or self._listener is None or self._backend is None:
            return
        self._listener.close()
        self._backend.close()
        await runner.cleanup()
        if self._settings.outage() is None:
            remove_endpoint(self._objects, self._advertised, self.port)

    @property
    def _advertised(self) -> str:
        return self._settings.advertised or self._settings.address

    def _make_backend(self, addresses: ServiceAddresses) -> Backend:
        tokens = Tokens(self._objects, self._settings.signing_key, self._settings.issuer)
        return Backend(self._objects, self._settings, self._hooks, Authorizer(self._objects), tokens, addresses)

    async def _handle(self, request: web.Request) -> web.StreamResponse:
        backend = self._backend
        if backend is None:
            return error_response(ApiError(503, "ServiceUnavailable", "the server is starting"))
        try:
            with self._settings.track_request(request.remote or ""):
                return await self._respond(backend, request)
        except ApiError as error:
            return error_response(error)
        except (RecursionError, OverflowError) as error:
            return error_response(bad_request(f"the request is too deep, or has a number that is too large: {error}"))
        except ConnectionError:
            # The client disconnected before the response.
            return web.Response()
        except Exception as error:
            _log.exception("%s %s", request.method, request.path)
            return error_response(
                ApiError(500, "InternalError", f"Internal error occurred: {type(error).__name__}: {error}")
            )

    async def _respond(self, backend: Backend, request: web.Request) -> web.StreamResponse:
        user = _user(backend, request)
        target = target_of(request.method, request.path, request.query)
        if target is None:
            backend.authorizer.require(user, AccessRequest(request.method.lower(), path=request.path))
            return _serve_non_resource_path(backend, request)
        backend.authorizer.require(user, target.access_request)
        if (error := backend.settings.outage()) is not None:
            raise error
        if (target.group, target.plural) in reviews.REVIEWS:
            return await reviews.review(backend, request, user, target)
        if target.resource == "secrets" and target.verb != "create":
            _require_keys(backend, target)
        return await _find_handler(backend, target)(backend, request, _kind(backend, target), target)


def _require_keys(backend: Backend, target: Target) -> None:
    """One Secret that cannot be decrypted fails a whole list, whatever its selectors are."""
    for (namespace, name), encryption_key in backend.objects.encryption_keys.items():
        if target.namespace in ("", namespace) and (target.name or target.selected) in ("", name):
            require_key(encryption_key, backend.settings.keys)


def _kind(backend: Backend, target: Target) -> Kind:
    kind = backend.objects.kinds.find_served(target.group, target.version, target.plural)
    if kind is None or (not kind.namespaced and target.namespace):
        raise no_such_path()
    if kind.namespaced and not target.namespace and target.name:
        raise no_such_path()
    return kind


def _find_handler(backend: Backend, target: Target) -> RequestHandler:
    kind = _kind(backend, target)
    if target.group == metrics.GROUP:
        return metrics.usage
    if not target.subresource:
        return _VERBS[target.verb]
    if target.subresource == writing.STATUS and kind.status:
        if target.verb not in _STATUS_VERBS:
            raise not_allowed()
        return _VERBS[target.verb]
    if target.subresource == "scale":
        return scaling.scale
    handler = _SUBRESOURCES.get((target.resource, target.subresource))
    if handler is None:
        raise no_such_path()
    return handler


def _serve_non_resource_path(backend: Backend, request: web.Request) -> web.StreamResponse:
    """Serve a request for a non-resource path."""
    if request.method not in ("GET", "HEAD"):
        raise not_allowed()
    match [part for part in request.path.split("/") if part]:
        case [("healthz" | "livez" | "readyz"), *_] as path:
            return health.health(backend, request, "/".join(path))
        case ["version"]:
            return json_response(health.version(backend))
        case ["api"]:
            return json_response(discovery.core_versions(backend))
        case ["apis"]:
            return json_response(discovery.groups(backend))
        case ["apis", group]:
            return json_response(discovery.group(backend, group))
        case ["api", version]:
            return json_response(discovery.resources(backend, "", version))
        case ["apis", group, version]:
            return json_response(discovery.resources(backend, group, version))
        case ["openapi", "v2"]:
            return openapi.document(backend, request)
        case ["openapi", "v3", *rest]:
            return openapi.document_v3(backend, "/".join(rest))
    raise no_such_path()


def _user(backend: Backend, request: web.Request) -> User:
    """The requesting or impersonated user. ApiError 401 without valid credentials, 403 for forbidden impersonation."""
    transport = request.transport
    user = from_certificate(transport.get_extra_info("peercert") if transport is not None else None)
    kind, _, token = request.headers.get("Authorization", "").partition(" ")
    if token and kind.lower() == "bearer":
        user = backend.tokens.user(token.strip())
    if user is None:
        raise unauthorized()
    impersonated = request.headers.get("Impersonate-User", "")
    if not impersonated:
        return user
    backend.authorizer.require(user, AccessRequest("impersonate", resource="users", name=impersonated))
    groups = request.headers.getall("Impersonate-Group", [])
    for group in groups:
        backend.authorizer.require(user, AccessRequest("impersonate", resource="groups", name=group))
    return User(impersonated, (*groups, AUTHENTICATED))


def _tls(settings: ServerSettings) -> ssl.SSLContext:
    """TLS settings like the real server's: clients may present a certificate of the authority, but need not."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    context.set_alpn_protocols(["http/1.1"])
    context.load_verify_locations(cadata=settings.client_ca.decode())
    context.verify_mode = ssl.CERT_OPTIONAL
    # The real server asks for a certificate without verifying it, and answers 401 to one that has expired.
    context.verify_flags |= ssl.VerifyFlags(_NO_CHECK_TIME)
    # Python reads certificates from files only; the temporary file is readable only for its owner.
    with tempfile.NamedTemporaryFile(suffix=".pem") as file:
        Path(file.name).write_bytes(settings.certificate.rstrip() + b"\n" + settings.key)
        context.load_cert_chain(file.name)
    return context
