"""The gate before every route: nothing but the public paths is reached without a token, and nothing above its limit.

It is no dependency of routes, because FastAPI reads and parses a body before it resolves those.
"""

from __future__ import annotations

from starlette.datastructures import Headers
from starlette.exceptions import HTTPException
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from core.agent.common.quantities import size_text
from core.api.team.errors import LoginRequired, TooLarge, failure_of
from core.server import limits
from core.server.access.callers import Caller
from core.server.access.identity_tokens import refuse_extra_text
from core.server.limits import RateLimit
from core.server.service import Service
from core.server.web.answers import CLUSTERS, failure_response
from core.store.surroundings import choose_surroundings
from core.support.errors import Trouble
from core.support.versions import HEADER, own_version, require_same_minor

API = "/api/v1"
PAGE_FILES = "/docs/files"
_PUBLIC = frozenset({"/healthz", "/openapi.json", "/docs", f"{API}/login", f"{API}/login/relay"})

_WITH_DOCUMENT = frozenset({"draft", "problems", "plans", "deployments", "import", "secrets"})
"""The last words of the paths that take a document with its files, or all of its secrets."""


class Gate:
    """An ASGI middleware that puts the caller into the scope's state."""

    def __init__(self, app: ASGIApp, service: Service) -> None:
        self._app, self._service = app, service
        self._tokens = RateLimit(limits.RATE, limits.BURST)
        self._addresses = RateLimit(limits.ANONYMOUS_RATE, limits.ANONYMOUS_BURST)

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        # A request inherits the context of the one before it on its connection (python/cpython#140947).
        choose_surroundings(None)
        headers, send = Headers(scope=scope), _naming_version(send)
        try:
            # Other programs send no version, and are accepted.
            require_same_minor(client=headers.get(HEADER, own_version()), server=own_version())
            caller = scope.setdefault("state", {})["caller"] = await self._admit(scope, headers)
            limit = _body_limit(scope["path"], caller)
            if int(headers.get("content-length", 0)) > limit:
                raise _too_large(limit)
        except Trouble as trouble:
            await failure_response(failure_of(trouble), scope["path"])(scope, receive, send)
        else:
            await self._app(scope, _limited(receive, limit), send)

    async def _admit(self, scope: Scope, headers: Headers) -> Caller | None:
        address, path = scope["client"][0], scope["path"]
        if scope["type"] == "http" and (path in _PUBLIC or path.startswith(f"{PAGE_FILES}/")):
            self._addresses.take(address)
            return None
        try:
            caller = await self._service.call(self._service.caller, _secret(headers))
        except LoginRequired:
            self._addresses.take(address)
            raise
        self._tokens.take(caller.token)
        return caller


def _naming_version(send: Send) -> Send:
    async def naming(message: Message) -> None:
        if message["type"] == "http.response.start":
            message["headers"] = [*message.get("headers", ()), (HEADER.lower().encode(), own_version().encode())]
        await send(message)

    return naming


def _secret(headers: Headers) -> str:
    scheme, _, secret = headers.get("authorization", "").partition(" ")
    if scheme.lower() != "bearer" or not secret.strip():
        raise LoginRequired("this needs a token", fix="send `Authorization: Bearer TOKEN`")
    refuse_extra_text(secret.strip())
    return secret.strip()


def _body_limit(path: str, caller: Caller | None) -> int:
    """Only those who may send large bodies can make the server read one."""
    if caller is None:
        return limits.LOGIN_BYTES
    if path.startswith(CLUSTERS):
        return limits.CLUSTER_BYTES
    if path == f"{API}/uploads" and caller.identity.administrator:
        return limits.UPLOAD_BYTES
    environment, _, last = path.removeprefix(f"{API}/environments/").partition("/")
    if last.startswith("layers/") and caller.may("plan", environment):
        return limits.LAYER_BYTES
    return limits.DOCUMENT_BYTES if last in _WITH_DOCUMENT and caller.may("plan", environment) else limits.BODY_BYTES


def _too_large(limit: int) -> TooLarge:
    return TooLarge(f"the request has more than {size_text(limit)}, which is the limit for it")


def _limited(receive: Receive, limit: int) -> Receive:
    """For a body without a length. FastAPI passes on no other exception while it reads one (fastapi/routing.py)."""
    size = 0

    async def limited() -> Message:
        nonlocal size
        message = await receive()
        size += len(message.get("body", b""))
        if size > limit:
            raise HTTPException(413, str(_too_large(limit)))
        return message

    return limited
