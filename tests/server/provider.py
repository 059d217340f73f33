"""An OpenID Connect provider with the code flow, the device flow and refresh tokens; `tests/peers` has a real one."""

from __future__ import annotations

import base64
import hashlib
import secrets
from typing import Any

from tests.apiserver.issuer import Issuer

CLIENT = "gondolier"


class Provider:
    """Makes an issuer log in whoever is `person`; its authorization endpoint is the browser's part."""

    def __init__(self, issuer: Issuer) -> None:
        self.issuer = issuer
        self.person: dict[str, Any] = {}
        self._challenges: dict[str, str] = {}
        self._refresh_token = ""
        self._polls = 0
        answer = issuer.answer
        endpoints = {
            "authorization_endpoint": f"{issuer.url}/authorize",
            "device_authorization_endpoint": f"{issuer.url}/device",
        }
        issuer.answer = lambda path: {**answer(path), **endpoints}
        issuer.refresh = lambda authorization, form: self._post(form)

    def authorize(self, query: dict[str, str]) -> str:
        """The code for a request with PKCE."""
        assert (query["client_id"], query["code_challenge_method"]) == (CLIENT, "S256")
        self._challenges[code := secrets.token_hex(8)] = query["code_challenge"]
        return code

    def _post(self, form: dict[str, str]) -> tuple[int, object]:
        if "grant_type" not in form:
            self._polls = 0
            return 200, {
                "device_code": self.authorize(form),
                "user_code": "ABCD",
                "verification_uri": self.issuer.url,
                "interval": 0.01,
            }
        if "device_code" in form and (polls := self._polls) < 2:
            self._polls = polls + 1
            return 400, {"error": "authorization_pending"}
        if not self.person or not self._is_valid(form):
            return 400, {"error": "invalid_grant"}
        self._refresh_token = secrets.token_hex(8)
        return 200, {"id_token": self.issuer.token(aud=CLIENT, **self.person), "refresh_token": self._refresh_token}

    def _is_valid(self, form: dict[str, str]) -> bool:
        if form["grant_type"] == "refresh_token":
            return form["refresh_token"] == self._refresh_token
        digest = base64.urlsafe_b64encode(hashlib.sha256(form["code_verifier"].encode()).digest()).decode().rstrip("=")
        return self._challenges.pop(form.get("code") or form["device_code"], None) == digest
