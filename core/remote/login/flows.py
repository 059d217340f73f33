"""Gets an ID token from an OpenID Connect provider. A client's secret stays on the server, which then relays the forms.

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
from threading import Thread
from typing import Any
from urllib.parse import urlencode

from core.api.access import DEVICE_GRANT, DISCOVERY, ProviderAnswer
from core.remote.login.receiver import Receiver
from core.remote.login.requests import TIMEOUT, Untrusted, call, fetch
from core.remote.login.stored import Server
from core.support.errors import Refusal, Trouble, Unreachable

Tell = Callable[[str], None]

_DEVICE = "device_authorization_endpoint"
_CHECK_ISSUER = "an administrator can check `server.oidc.issuer`"


@dataclass(frozen=True, slots=True)
class Tokens:
    """The tokens that a provider has issued; `proof` is the part that is sent to the server."""

    proof: dict[str, str] = field(repr=False)
    refresh_token: str = field(repr=False)


class Provider:
    """A client for the provider that a server names in its `IdentityProvider`.

    Raises (every method):
        Refusal: the flow has failed. Unreachable: the provider does not answer, or is busy.
    """

    def __init__(self, server: Server, options: Mapping[str, Any]) -> None:
        self._server, self._options = server, options
        self._issuer = Server(options["issuer"], options["authority"])
        self._client = {"client_id": options["client_id"]}
        self._scope = {"scope": " ".join(options["scopes"])}
        self._metadata = self._discover()

    def with_browser(self, tell: Tell) -> Tokens:
        """Log in with the authorization code flow, using a browser on this computer."""
        verifier, endpoint = secrets.token_urlsafe(48), self._endpoint("authorization_endpoint")
        with Receiver(self._options["redirect_uri"]) as receiver:
            query = {**self._client, **self._scope, **_challenge(verifier), "redirect_uri": receiver.url}
            # Some providers require a nonce; PKCE already binds the code to this process.
            query |= {"response_type": "code", "state": receiver.state, "nonce": secrets.token_urlsafe(24)}
            url = f"{endpoint}{'&' if '?' in endpoint else '?'}{urlencode(query)}"
            tell(f"Log in with a browser on this computer, or use --device for another one:\n  {url}")
            Thread(target=webbrowser.open, args=(url,), daemon=True).start()
            code = self._required("code", ProviderAnswer(200, receiver.wait()))
        grant = self._grant("authorization_code", code=code, code_verifier=verifier, redirect_uri=receiver.url)
        return self._tokens(grant)

    def with_device(self, tell: Tell) -> Tokens:
        """The device flow, with PKCE, which some providers require there too."""
        if _DEVICE not in self._metadata:
            raise Refusal("the provider offers no device flow", where=self._issuer.url, fix="leave out --device")
        verifier = secrets.token_urlsafe(48)
        device = self._post(_DEVICE, {**self._scope, **_challenge(verifier)})
        code = self._required("device_code", device)
        # Google calls the field `verification_url`, as a draft of the RFC did (int128/kubelogin#846).
        page = device.fields.get("verification_url") or self._required("verification_uri", device)
        tell(f"Open {page} on any computer, and enter the code {self._required('user_code', device)}")
        return self._tokens(self._poll(code, verifier, float(device.fields.get("interval", 5))))

    def refreshed(self, refresh_token: str) -> Tokens:
        """Get new tokens for a refresh token.

        The request names the scopes, without which Okta does not renew the ID token (its guide "Refresh access
        tokens").
        """
        answer = self._grant("refresh_token", refresh_token=refresh_token, **self._scope)
        if answer.fields.get("error") == "invalid_scope":
            # The login was granted fewer scopes than the settings name now.
            answer = self._grant("refresh_token", refresh_token=refresh_token)
        return self._tokens(answer, refresh_token)

    def _poll(self, code: str, verifier: str, interval: float) -> ProviderAnswer:
        while True:
            time.sleep(interval)
            answer = self._grant(DEVICE_GRANT, device_code=code, code_verifier=verifier)
            if answer.fields.get("error") not in ("authorization_pending", "slow_down"):
                return answer
            interval += 5 * (answer.fields["error"] == "slow_down")

    def _discover(self) -> dict[str, str]:
        """Fetch the provider's metadata, and check that its issuer is the expected one.

        Its tokens will carry the issuer that it names here (OpenID Connect Discovery 1.0, section 4.3).
        """
        url = f"{self._issuer.url.rstrip('/')}{DISCOVERY}"
        answer = self._fetch("GET", url, {}, None)
        if answer.status != 200 or "issuer" not in answer.fields:
            fix = _CHECK_ISSUER if answer.status < 400 or answer.status == 404 else "a proxy or firewall may block it"
            raise _kind(answer)(f"the provider does not describe itself: HTTP {answer.status}", where=url, fix=fix)
        if (name := answer.fields["issuer"]) != self._issuer.url:
            what = f"the provider calls itself {name}, but the server's settings have {self._issuer.url}"
            raise Refusal(what, fix=f"{_CHECK_ISSUER}, which must be exact")
        return answer.fields

    def _grant(self, kind: str, **fields: str) -> ProviderAnswer:
        return self._post("token_endpoint", {"grant_type": kind, **fields})

    def _post(self, endpoint: str, form: Mapping[str, str]) -> ProviderAnswer:
        if self._options["relayed"]:
            answer = call(self._server, "POST", "/login/relay", body=form, timeout=3 * TIMEOUT)
            return ProviderAnswer(answer["status"], answer["fields"])
        headers = {"Content-Type": "application/x-www-form-urlencoded"}
        return self._fetch("POST", self._endpoint(endpoint), headers, urlencode({**self._client, **form}).encode())

    def _fetch(self, method: str, url: str, headers: Mapping[str, str], body: bytes | None) -> ProviderAnswer:
        try:
            status, answer = fetch(self._issuer, method, url, headers, body)
        except Untrusted as error:
            error.fix = "if its authority is a private one, an administrator can name it in `server.oidc.ca`"
            raise
        except Unreachable as error:
            raise Unreachable(error.what.replace("the server", "the provider", 1), where=url, fix=error.fix) from None
        fields = answer.items() if isinstance(answer, dict) else ()
        return ProviderAnswer(status, {name: str(text) for name, text in fields if text is not None})

    def _endpoint(self, name: str) -> str:
        if not (url := self._metadata.get(name, "")).startswith("https://"):
            raise Refusal(f"the provider names no {name} with HTTPS", where=self._issuer.url)
        return url

    def _tokens(self, answer: ProviderAnswer, refresh_token: str = "") -> Tokens:
        names = ("id_token", "access_token") if self._options["fetches_groups"] else ("id_token",)
        proof = {name: self._required(name, answer) for name in names}
        return Tokens(proof, answer.fields.get("refresh_token") or refresh_token)

    def _required(self, name: str, answer: ProviderAnswer) -> str:
        if text := answer.fields.get(name):
            return text
        error = answer.fields.get("error", "")
        reason = " ".join((answer.fields.get("error_description") or error or f"its answer has no {name}").split())
        status = "" if answer.status == 200 else f" (HTTP {answer.status})"
        is_client = error in ("invalid_client", "unauthorized_client") or "client_secret" in reason
        fix = "an administrator can compare the client with `client_id` and `client_secret_file` in `server.oidc`"
        raise _kind(answer)(f"the login failed: {reason}{status}", where=self._issuer.url, fix=fix * is_client)


def _kind(answer: ProviderAnswer) -> type[Trouble]:
    return Unreachable if answer.status >= 500 or answer.status == 429 else Refusal


def _challenge(verifier: str) -> dict[str, str]:
    digest = base64.urlsafe_b64encode(hashlib.sha256(verifier.encode()).digest())
    return {"code_challenge": digest.decode().rstrip("="), "code_challenge_method": "S256"}
