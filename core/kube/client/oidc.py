"""The `auth-provider` named `oidc`: an ID token in the kubeconfig, which is refreshed when it expires.

The rules are those of k8s.io/client-go, plugin/pkg/client/auth/oidc/oidc.go.
"""

from __future__ import annotations

import base64
import json
import ssl
import time
from collections.abc import Mapping
from http.client import HTTPException
from pathlib import Path
from typing import Any
from urllib.error import HTTPError
from urllib.parse import parse_qsl, quote_plus, urlencode
from urllib.request import HTTPSHandler, Request, build_opener

from core.kube.client.contexts import KubeContext
from core.kube.client.credentials import Clock, ClusterLogin, Credential
from core.kube.client.kubeconfig_writing import one_refresh_at_a_time, read_provider, save_tokens, wait_until_writable
from core.support.errors import Trouble, Unreachable
from core.support.http.proxies import Proxies, through_proxy
from core.support.http.trust import client_tls

Settings = Mapping[str, str]

_MARGIN_SECONDS = 10.0
"""A token counts as expired this much earlier, because clocks differ (`expiryDelta`)."""

_TIMEOUT_SECONDS = 10.0
_LONGEST_ANSWER = 2**20
_LOG_IN = "log in again to get a new kubeconfig"


class _Declined(Trouble):
    """The issuer answered that it does not accept the request."""


class OidcLogin(ClusterLogin):
    """Refreshes the tokens and saves them, because most issuers accept a refresh token only once."""

    _FINISHES_BEFORE_EXIT = True

    def __init__(self, context: KubeContext, clock: Clock = time.time) -> None:
        super().__init__(clock)
        self._file, self._user = context.user_file or context.file, context.user_name
        self._cached = _credential(context.user["auth-provider"].get("config", {}))
        self._unsaved: Settings = {}
        self._tried = ""
        """The refresh token that the failures are about."""

    def _obtain(self, ahead: float) -> Credential:
        try:
            with one_refresh_at_a_time(self._file):
                self._save()
                return self._current(ahead) or self._refresh_unless_done(ahead)
        except (OSError, ValueError) as error:
            reason = getattr(error, "strerror", None) or error
            done = "were refreshed, but are not saved yet" if self._unsaved else "are not refreshed"
            raise Trouble(f"the OIDC tokens {done}, because {self._file} cannot be updated: {reason}") from None

    def _current(self, ahead: float) -> Credential | None:
        """The token in the file if it is valid: another program may have refreshed it."""
        credential = _credential(read_provider(self._file, self._user))
        return credential if self._clock() + ahead < credential.expires else None

    def _refresh_unless_done(self, ahead: float) -> Credential:
        # A refresh token is not spent if its successor could not be saved.
        wait_until_writable(self._file)
        try:
            return self._current(ahead) or self._refresh(read_provider(self._file, self._user))
        except _Declined:
            # kubectl may have spent it a moment ago.
            wait_until_writable(self._file)
            if credential := self._current(0):
                return credential
            raise

    def _refresh(self, settings: Settings) -> Credential:
        if self._tried != (refresh_token := settings.get("refresh-token", "")):
            self._tried = refresh_token
            self._failures.forget()
        self._failures.check()
        try:
            return self._exchange(settings)
        except _Declined as declined:
            self._failures.record(declined)
            raise

    def _exchange(self, settings: Settings) -> Credential:
        answer = _request_tokens(settings, _tls_context(settings, self._file.parent))
        names = {"id-token": "id_token", "refresh-token": "refresh_token"}
        tokens = self._unsaved = {name: str(answer[key]) for name, key in names.items() if answer.get(key)}
        self._tried = tokens.get("refresh-token", self._tried)
        self._save()
        if "id-token" not in tokens:
            raise _Declined("the OIDC issuer sent no ID token", fix="log in again with the scope `openid`")
        return _credential(tokens)

    def _save(self) -> None:
        if self._unsaved:
            save_tokens(self._file, self._user, self._unsaved)
            self._unsaved = {}


def _credential(settings: Settings) -> Credential:
    """The ID token; it has expired if there is none, or it has no time of expiry."""
    token = settings.get("id-token", "")
    try:
        _, claims, _ = token.split(".")
        expires = float(json.loads(base64.urlsafe_b64decode(f"{claims}=="))["exp"])
    except (ValueError, KeyError, TypeError):
        expires = 0.0
    return Credential(token, expires=expires - _MARGIN_SECONDS)


def _request_tokens(settings: Settings, tls: ssl.SSLContext) -> Mapping[str, Any]:
    """Exchange the refresh token.

    Issuers take the client's name and secret either in a header or in the form, so both are tried
    (golang.org/x/oauth2, internal/token.go, `RetrieveToken`).
    """
    if missing := [name for name in ("refresh-token", "idp-issuer-url", "client-id") if not settings.get(name)]:
        raise _Declined(f"there is no valid OIDC `id-token`, and no `{missing[0]}` to refresh it", fix=_LOG_IN)
    endpoint = _token_endpoint(settings["idp-issuer-url"], tls)
    form = {"grant_type": "refresh_token", "refresh_token": settings["refresh-token"]}
    client, secret = settings["client-id"], settings.get("client-secret", "")
    basic = base64.b64encode(f"{quote_plus(client)}:{quote_plus(secret)}".encode()).decode()
    try:
        return _ask(endpoint, tls, form, {"Authorization": f"Basic {basic}"})
    except _Declined:
        return _ask(endpoint, tls, form | {"client_id": client} | ({"client_secret": secret} if secret else {}))


def _token_endpoint(issuer: str, tls: ssl.SSLContext) -> str:
    endpoint = _ask(f"{issuer.removesuffix('/')}/.well-known/openid-configuration", tls).get("token_endpoint")
    if not endpoint:
        raise _Declined(f"the OIDC issuer {issuer} names no `token_endpoint`", fix="correct `idp-issuer-url`")
    return str(endpoint)


def _ask(
    url: str, tls: ssl.SSLContext, form: Settings | None = None, headers: Settings | None = None
) -> dict[str, Any]:
    """The answer to a GET, or to a POST of a form."""
    if not url.lower().startswith(("https://", "http://")):
        raise _Declined(f"the OIDC issuer's address {url} does not begin with https://")
    request = Request(url, urlencode(form).encode() if form else None, {"User-Agent": "gondolier"})
    for name, value in (headers or {}).items():
        request.add_unredirected_header(name, value)
    status, answer = _send(request, tls)
    if status >= 500 or status == 429:
        raise Unreachable(f"the OIDC issuer does not answer: {url}: HTTP {status}")
    if status >= 300 or answer.get("error"):
        reason = ": ".join(str(answer[key]) for key in ("error", "error_description") if answer.get(key))
        what = "to refresh the token" if form else url
        raise _Declined(f"the OIDC issuer refused {what}: {reason or f'HTTP {status}'}", fix=_LOG_IN)
    return answer


def _send(request: Request, tls: ssl.SSLContext) -> tuple[int, dict[str, Any]]:
    try:
        try:
            response = build_opener(Proxies(), HTTPSHandler(context=tls)).open(request, timeout=_TIMEOUT_SECONDS)
        except HTTPError as error:
            response = error
        with response:
            return response.status, _decode(response.read(_LONGEST_ANSWER).decode(errors="replace"))
    except (OSError, ValueError, HTTPException) as error:
        reason = getattr(error, "reason", error)
        if isinstance(reason, ssl.SSLCertVerificationError):
            message = f"the OIDC issuer's certificate is not accepted: {reason.verify_message}"
            raise Trouble(message, fix="correct `idp-certificate-authority`") from None
        url = request.full_url
        raise Unreachable(f"the OIDC issuer does not answer{through_proxy(url)}: {url}: {reason}") from None


def _decode(body: str) -> dict[str, Any]:
    try:
        answer = json.loads(body)
    except ValueError:
        # Some issuers answer with a form.
        return dict(parse_qsl(body))
    return answer if isinstance(answer, dict) else {}


def _tls_context(settings: Settings, directory: Path) -> ssl.SSLContext:
    try:
        tls = client_tls(cadata=_authority(settings, directory).decode("ascii", "ignore") or None)
    except (OSError, ValueError) as error:
        raise Trouble(f"`idp-certificate-authority` cannot be used: {error}", fix="correct the kubeconfig") from None
    tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return tls


def _authority(settings: Settings, directory: Path) -> bytes:
    """kubectl looks for a relative path in the working directory only, unlike for the other paths of a kubeconfig."""
    if encoded := settings.get("idp-certificate-authority-data"):
        return base64.b64decode(encoded)
    if not (name := settings.get("idp-certificate-authority")):
        return b""
    return (Path(name) if Path(name).exists() else directory / name).read_bytes()
