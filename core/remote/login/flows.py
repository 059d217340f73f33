"""Gets an ID token from an OpenID Connect provider, as a public client.

Sources: RFC 8252 (native applications), RFC 7636 (PKCE) and RFC 8628 (device flow).
"""

from __future__ import annotations

import base64
import hashlib
import secrets
import time
import webbrowser
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, HTTPServer
from threading import Thread
from typing import Any
from urllib.parse import parse_qsl, urlencode, urlsplit

from core.remote.login.requests import fetch
from core.remote.login.stored import Server
from core.support.errors import Refusal

BROWSER_SECONDS = 300

Tell = Callable[[str], None]


@dataclass(frozen=True, slots=True)
class Tokens:
    id_token: str = field(repr=False)
    refresh_token: str = field(repr=False)


class Provider:
    """The provider that a server names in its `IdentityProvider`; a flow that fails raises `Refusal`."""

    def __init__(self, options: Mapping[str, Any]) -> None:
        self._server = Server(options["issuer"], options["authority"])
        self._client = {"client_id": options["client_id"]}
        self._scope = {"scope": " ".join(options["scopes"])}
        url = f"{self._server.url.rstrip('/')}/.well-known/openid-configuration"
        _, self._metadata = fetch(self._server, "GET", url, {}, None)

    def with_browser(self, tell: Tell) -> Tokens:
        """The code flow; the browser brings the code to a port of the loopback interface."""
        verifier, state = secrets.token_urlsafe(48), secrets.token_urlsafe(24)
        with _Receiver(state) as receiver:
            redirect = {"redirect_uri": f"http://127.0.0.1:{receiver.server_port}/"}
            query = {
                **self._client,
                **self._scope,
                **redirect,
                **_challenge(verifier),
                "response_type": "code",
                "state": state,
            }
            endpoint = self._endpoint("authorization_endpoint")
            # Some providers require a nonce; PKCE already binds the code to this process.
            url = (
                f"{endpoint}{'&' if '?' in endpoint else '?'}{urlencode(query | {'nonce': secrets.token_urlsafe(24)})}"
            )
            tell(f"Log in with a browser on this computer, or use --device for another one:\n  {url}")
            Thread(target=webbrowser.open, args=(url,), daemon=True).start()
            answer = receiver.wait()
        if "code" not in answer:
            raise self._refusal(answer)
        return self._tokens(self._grant("authorization_code", code=answer["code"], code_verifier=verifier, **redirect))

    def with_device(self, tell: Tell) -> Tokens:
        """The device flow, with PKCE, which some providers require there too."""
        verifier = secrets.token_urlsafe(48)
        device = self._post("device_authorization_endpoint", {**self._scope, **_challenge(verifier)})
        if "device_code" not in device:
            raise self._refusal(device)
        tell(f"Open {device.get('verification_uri')} on any computer, and enter the code {device.get('user_code')}")
        interval, grant = float(device.get("interval", 5)), "urn:ietf:params:oauth:grant-type:device_code"
        while True:
            time.sleep(interval)
            answer = self._grant(grant, device_code=device["device_code"], code_verifier=verifier)
            if answer.get("error") not in ("authorization_pending", "slow_down"):
                return self._tokens(answer)
            interval += 5 * (answer["error"] == "slow_down")

    def refreshed(self, refresh_token: str) -> Tokens:
        return self._tokens(
            {"refresh_token": refresh_token} | self._grant("refresh_token", refresh_token=refresh_token)
        )

    def _grant(self, kind: str, **fields: str) -> dict[str, Any]:
        return self._post("token_endpoint", {"grant_type": kind, **fields})

    def _post(self, endpoint: str, form: Mapping[str, str]) -> dict[str, Any]:
        headers, body = (
            {"Content-Type": "application/x-www-form-urlencoded"},
            urlencode({**self._client, **form}).encode(),
        )
        status, answer = fetch(self._server, "POST", self._endpoint(endpoint), headers, body)
        return answer if isinstance(answer, dict) else {"error": f"HTTP {status}"}

    def _endpoint(self, name: str) -> str:
        url = self._metadata.get(name) if isinstance(self._metadata, dict) else None
        if not str(url).startswith("https://"):
            raise Refusal(f"the provider names no {name} with HTTPS", where=self._server.url)
        return str(url)

    def _tokens(self, answer: Mapping[str, Any]) -> Tokens:
        if "id_token" not in answer:
            raise self._refusal(answer)
        return Tokens(answer["id_token"], answer.get("refresh_token", ""))

    def _refusal(self, answer: Mapping[str, Any]) -> Refusal:
        reason = answer.get("error_description") or answer.get("error") or "it sent no ID token"
        return Refusal(f"the login failed: {reason}", where=self._server.url)


def _challenge(verifier: str) -> dict[str, str]:
    digest = base64.urlsafe_b64encode(hashlib.sha256(verifier.encode()).digest())
    return {"code_challenge": digest.decode().rstrip("="), "code_challenge_method": "S256"}


class _Receiver(HTTPServer):
    """Waits for the one request that has the `state` of this login."""

    timeout = 0.5

    def __init__(self, state: str) -> None:
        super().__init__(("127.0.0.1", 0), _Page)
        self.state = state
        self.answer: dict[str, str] = {}

    def wait(self) -> dict[str, str]:
        deadline = time.monotonic() + BROWSER_SECONDS
        while not self.answer and time.monotonic() < deadline:
            self.handle_request()
        return self.answer or {"error": f"no browser came back within {BROWSER_SECONDS // 60} minutes"}


class _Page(BaseHTTPRequestHandler):
    server: _Receiver
    timeout = 2
    """Browsers open connections in advance, and send nothing on them."""

    def do_GET(self) -> None:
        answer = dict(parse_qsl(urlsplit(self.path).query))
        if not secrets.compare_digest(answer.get("state", "").encode(), self.server.state.encode()):
            self.send_error(404)
            return
        self.server.answer = answer
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; charset=utf-8")
        self.end_headers()
        self.wfile.write(b"You can close this page, and return to the terminal.\n")

    def log_message(self, format: str, *args: object) -> None:
        """The log would show the code."""
