"""Single HTTPS requests that block; they go through the proxy that the environment names, and follow no redirection."""

from __future__ import annotations

import http.client
import json
import os
import ssl
import urllib.error
import urllib.request
from collections.abc import Mapping
from typing import Any

from core.api.access import USER_AGENT
from core.remote.login.stored import Server
from core.support.errors import Refusal, Trouble, Unreachable
from core.support.http.proxies import Proxies, through_proxy
from core.support.versions import HEADER, own_version

API = "/api/v1"
TIMEOUT = 15.0

_HEADERS = {"Accept": "application/json", "User-Agent": USER_AGENT}


class _NamedContext(ssl.SSLContext):
    """Verifies a server for another name than its host, for which `http.client` has no parameter."""

    inner: ssl.SSLContext
    name: str

    def wrap_socket(self, *arguments: Any, **options: Any) -> ssl.SSLSocket:
        return self.inner.wrap_socket(*arguments, **options | {"server_hostname": self.name})


def fetch(
    server: Server, method: str, url: str, headers: Mapping[str, str], body: bytes | None, *, timeout: float = TIMEOUT
) -> tuple[int, Any]:
    """The status and the JSON of any answer; None for other content. Raises `Unreachable`, or `Refusal` for TLS."""
    opener = urllib.request.OpenerDirector()
    opener.add_handler(Proxies())
    opener.add_handler(urllib.request.HTTPSHandler(context=_context(server)))
    opener.add_handler(urllib.request.UnknownHandler())
    request = urllib.request.Request(url, body, {**_HEADERS, **headers}, method=method)
    try:
        with opener.open(request, timeout=timeout) as response:
            return response.status, json_or_none(response.read())
    except (OSError, http.client.HTTPException, ValueError) as error:
        raise connection_error(
            server, getattr(error, "reason", error) if isinstance(error, urllib.error.URLError) else error
        ) from None


def _context(server: Server) -> ssl.SSLContext:
    if not server.name:
        return server.tls()
    context = _NamedContext(ssl.PROTOCOL_TLS_CLIENT)
    context.inner, context.name = server.tls(), server.name
    return context


def json_or_none(content: bytes) -> Any:
    try:
        return json.loads(content)
    except ValueError:
        return None


class Untrusted(Refusal):
    """A server's certificate cannot be verified."""


def connection_error(server: Server, error: object) -> Trouble:
    if isinstance(error, ssl.SSLCertVerificationError):
        fix = "if the server has a new one, ask its administrator for the command to log in again"
        return Untrusted(f"its certificate is not trusted: {error.verify_message}", where=server.url, fix=fix)
    fix = "if it needs none, add it to NO_PROXY" if (way := through_proxy(server.url)) else ""
    return Unreachable(f"the server does not answer{way}: {_reason(error)}", where=server.url, fix=fix)


def _reason(error: object) -> str:
    """asyncio replaces the text of a failed `connect` with its address."""
    if isinstance(error, OSError) and not isinstance(error, ssl.SSLError) and error.errno and error.errno > 0:
        return os.strerror(error.errno)
    return getattr(error, "strerror", None) or str(error) or "timed out"


def call(
    server: Server, method: str, path: str, token: str = "", body: object = None, *, timeout: float = TIMEOUT
) -> Any:
    """The JSON of the API's answer; raises the server's error."""
    headers = {"Content-Type": "application/json", HEADER: own_version()} | (
        {"Authorization": f"Bearer {token}"} if token else {}
    )
    content = None if body is None else json.dumps(body).encode()
    status, answer = fetch(server, method, f"{server.url}{API}{path}", headers, content, timeout=timeout)
    if status >= 300 or answer is None:
        raise server_error(server, status, answer)
    return answer


def server_error(server: Server, status: int, answer: object) -> Exception:
    """The error in the JSON of an answer, which may also come from a load balancer or another program."""
    import msgspec

    from core.api.team.errors import Failure, LoginRequired, error_of
    from core.support.decodable import decodable

    try:
        error = error_of(msgspec.convert(answer, decodable(Failure)))
    except msgspec.ValidationError:
        if status == 504:
            fix = "try again; a plan is one request, for which that proxy has to wait up to 15 minutes"
            return Unreachable("a proxy before the server has given up waiting: HTTP 504", where=server.url, fix=fix)
        kind = Unreachable if status >= 500 else Trouble
        return kind(f"the answer is not that of a Gondolier server: HTTP {status}", where=server.url)
    return (
        LoginRequired(error.what, where=server.url, fix=f"`gondolier login {server.url}`")
        if isinstance(error, LoginRequired)
        else error
    )
