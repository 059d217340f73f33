"""Logging in and out."""

from __future__ import annotations

import hashlib
import ssl
from base64 import b64encode
from collections.abc import Callable
from contextlib import closing, suppress
from http.client import HTTPException, HTTPSConnection
from pathlib import Path
from urllib.parse import unquote, urlsplit

import msgspec

from core.api.access import PINNED_NAME, TOKEN_PREFIX, Identity
from core.api.team.errors import LoginRequired, TokenNeeded
from core.api.team.interface import LoginRequest
from core.cluster.spec.trusted_authorities import read_authorities
from core.remote.login.flows import Provider
from core.remote.login.renewal import login_of, renewed
from core.remote.login.requests import TIMEOUT, Untrusted, call, connection_error
from core.remote.login.stored import Server, ServerLogin, read_login, require_login, write_login
from core.store.home import LOGIN, prepare
from core.support.decodable import decodable
from core.support.errors import Refusal, Trouble
from core.support.http.proxies import proxy_for
from core.support.versions import own_version, require_same_minor


class Logins:
    """Implements `LoginApi`."""

    def __init__(self, home: Path) -> None:
        self._home = home

    def log_in(self, request: LoginRequest, tell: Callable[[str], None], trust: Callable[[str], bool]) -> Identity:
        server = self._trusted(request, trust)
        login = _with_token(server, request.token) if request.token else _at_provider(server, request, tell)
        identity = msgspec.convert(call(server, "GET", "/identity", login.token), decodable(Identity))
        prepare(self._home)
        write_login(self._home, login)
        return identity

    def identity(self) -> tuple[str, Identity]:
        login = renewed(self._home, require_login(self._home))
        return login.server.url, msgspec.convert(
            call(login.server, "GET", "/identity", login.token), decodable(Identity)
        )

    def server_version(self) -> str:
        version: str = call(require_login(self._home).server, "GET", "/login")["version"]
        require_same_minor(client=own_version(), server=version)
        return version

    def log_out(self) -> str:
        """A token from an administrator stays valid, because others may use it; the file goes in any case."""
        try:
            return self._end(read_login(self._home))
        except Trouble as trouble:
            return f"the login is removed here, but the server could not be told: {trouble}"
        finally:
            (self._home / LOGIN).unlink(missing_ok=True)

    def _end(self, login: ServerLogin | None) -> str:
        if login is None:
            return "there is no login"
        with suppress(LoginRequired):
            if login.expires:
                call(login.server, "DELETE", "/identity", login.token)
        return f"logged out of {login.server.url}"

    def _trusted(self, request: LoginRequest, trust: Callable[[str], bool]) -> Server:
        """The server with what verifies it: what the request says, the earlier login's, or the system's authorities."""
        url = _normalized(request.url)
        if request.authority is not None:
            return Server(url, read_authorities(str(request.authority.absolute()), "the server").decode())
        for server in () if request.fingerprint else (*self._earlier(url), Server(url)):
            with suppress(Untrusted):
                call(server, "GET", "/login")
                return server
        return _pinned(url, request.fingerprint, trust)

    def _earlier(self, url: str) -> list[Server]:
        with suppress(Trouble):
            if (login := read_login(self._home)) and login.server.url == url:
                return [login.server]
        return []


def _normalized(text: str) -> str:
    with suppress(ValueError):
        url = urlsplit(text if "://" in text else f"https://{text}")
        if (
            url.scheme == "https"
            and url.hostname
            and url.port != 0
            and not (url.path.strip("/") or url.query or url.username)
        ):
            return f"https://{url.netloc.lower()}"
    raise Refusal(f"{text} is not the address of a server", fix="write https://HOST:PORT")


def _pinned(url: str, expected: str, trust: Callable[[str], bool]) -> Server:
    certificate = _certificate_of(url)
    fingerprint = f"sha256:{hashlib.sha256(certificate).hexdigest()}"
    server = Server(url, ssl.DER_cert_to_PEM_cert(certificate), PINNED_NAME)
    try:
        call(server, "GET", "/login")
    except Untrusted:
        fix = "leave out --fingerprint; if its authority is a private one, name that with --ca FILE"
        raise Refusal("its certificate is not one that a server has made itself", where=url, fix=fix) from None
    if expected and expected.lower().removeprefix("sha256:").replace(":", "") != fingerprint.removeprefix("sha256:"):
        raise Refusal(f"its certificate has another fingerprint: {fingerprint}", where=url, fix="ask its administrator")
    if not expected and not trust(fingerprint):
        raise Refusal(f"its certificate is not trusted: {fingerprint}", where=url, fix="compare, and add --fingerprint")
    return server


def _certificate_of(url: str) -> bytes:
    """Unverified: nothing is sent, and the fingerprint decides."""
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
    try:
        with closing(_connection(url, tls)) as connection:
            connection.connect()
            return connection.sock.getpeercert(binary_form=True) or b""
    except (OSError, HTTPException) as error:
        raise connection_error(Server(url), error) from None


def _connection(url: str, tls: ssl.SSLContext) -> HTTPSConnection:
    """A connection to the URL's server, through the same proxy that later requests will use."""
    server, proxy = urlsplit(url), urlsplit(proxy_for(url) or url)
    connection = HTTPSConnection(proxy.netloc.rpartition("@")[2], timeout=TIMEOUT, context=tls)
    if proxy != server:
        login = b64encode(unquote(f"{proxy.username}:{proxy.password or ''}").encode()).decode()
        connection.set_tunnel(
            server.netloc, headers={"Proxy-Authorization": f"Basic {login}"} if proxy.username else {}
        )
    return connection


def _with_token(server: Server, token: str) -> ServerLogin:
    if not token.isascii() or not token.isprintable():
        raise Refusal("this is not a token: it has more than one line, or characters that none has")
    if token.startswith(TOKEN_PREFIX):
        return ServerLogin(server, token)
    return login_of(server, call(server, "POST", "/login", body={"id_token": token}), "")


def _at_provider(server: Server, request: LoginRequest, tell: Callable[[str], None]) -> ServerLogin:
    if (options := call(server, "GET", "/login")["provider"]) is None:
        raise TokenNeeded("the server has no identity provider", where=server.url, fix="log in with a token")
    provider = Provider(server, options)
    tokens = provider.with_device(tell) if request.device else provider.with_browser(tell)
    login = login_of(server, call(server, "POST", "/login", body=tokens.proof), tokens.refresh_token)
    if not tokens.refresh_token:
        tell(
            f"warning: the provider sent no refresh token, so nothing renews this login – {_remedy(options['scopes'])}"
        )
    return login


def _remedy(scopes: list[str]) -> str:
    if "offline_access" in scopes:
        return "an administrator can allow the client refresh tokens at the provider"
    return "an administrator can add `offline_access` to `server.oidc.scopes`"
