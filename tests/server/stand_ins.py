"""Stand-ins for identity providers; the manual's page on them has the source of each habit."""

from __future__ import annotations

import base64
import json
import re
import secrets
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from email.message import Message
from typing import Any
from urllib.parse import parse_qsl, urlencode

import requests

from core.api.access import DISCOVERY
from tests.apiserver.issuer import Issuer
from tests.server.provider import CLIENT, Provider

SECRET = "the client's+secret"
Answer = tuple[int, object]


@dataclass(frozen=True)
class Habits:
    """`claims` are those of the ID token by the scope that they need, and `redirect` is a pattern of addresses."""

    claims: Mapping[str, Mapping[str, Any]]
    redirect: str = r"http://127\.0\.0\.1:\d+/"
    issuer_ending: str = ""
    refresh_scope: str = "offline_access"
    other_scopes: tuple[str, ...] = ()
    secret_by: str = ""
    """`post` or `basic`, if it demands a secret."""
    page_field: str = "verification_uri"
    """Empty without a device flow."""
    userinfo: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    graph_groups: tuple[str, ...] = ()
    renews_only_named_scopes: bool = False


class StandIn(Provider):
    """Each of its `habits` has an issuer of its own, since a server remembers what an issuer has published."""

    def __init__(self, issuer: Issuer) -> None:
        super().__init__(issuer)
        self.habits, self.url = Habits({}), issuer.url
        self.outage: Answer | None = None
        self.forms: list[dict[str, str]] = []
        self._scopes: list[str] = []
        self._accesses: dict[str, str] = {}
        issuer.intercept = self._answer

    def become(self, habits: Habits) -> None:
        self.habits, self.outage, self.forms = habits, None, []
        self.url = f"{self.issuer.url}/{secrets.token_hex(4)}{habits.issuer_ending}"
        self.person = {"iss": self.url}

    def browse(self, url: str) -> None:
        query = dict(parse_qsl(url.partition("?")[2]))
        if not re.fullmatch(self.habits.redirect, query["redirect_uri"]):
            answer = {"error": f"{query['redirect_uri']} is not registered"}
        else:
            answer = self._refused_scope(query["scope"], self._known_scopes()) or {"code": self.authorize(query)}
        requests.get(f"{query['redirect_uri']}?{urlencode(answer | {'state': query['state']})}", timeout=30)

    def authorize(self, query: dict[str, str]) -> str:
        self._scopes = query["scope"].split()
        return super().authorize(query)

    def access_token(self, subject: str) -> str:
        self._accesses[token := secrets.token_hex(8)] = subject
        return token

    def _answer(self, path: str, headers: Message, body: str) -> Answer | None:
        if headers["User-Agent"].startswith("Python"):
            return 403, "error code: 1010"
        handlers: dict[str, Callable[[], Answer]] = {
            DISCOVERY: lambda: self.outage or (200, self._metadata()),
            "/userinfo": lambda: self._about_person(headers, self.habits.userinfo, "openid"),
            "/v1.0/me/getMemberGroups": lambda: self._graph(headers, json.loads(body)),
            **dict.fromkeys(("/token", "/device"), lambda: self._form(headers, dict(parse_qsl(body)))),
        }
        return next((handler() for ending, handler in handlers.items() if path.endswith(ending)), None)

    def _metadata(self) -> dict[str, Any]:
        metadata: dict[str, Any] = dict(self.issuer.answer(DISCOVERY))
        metadata |= {"issuer": self.url, "userinfo_endpoint": f"{self.issuer.url}/userinfo"}
        if not self.habits.page_field:
            del metadata["device_authorization_endpoint"]
        if self.habits.secret_by == "post":
            metadata["token_endpoint_auth_methods_supported"] = ["client_secret_post"]
        return metadata | ({"msgraph_host": self.issuer.url.partition("//")[2]} if self.habits.graph_groups else {})

    def _form(self, headers: Message, form: dict[str, str]) -> Answer:
        self.forms.append(form)
        if not self._has_secret(headers, form):
            return 400, {"error": "invalid_request", "error_description": "client_secret is missing."}
        is_renewal = form.get("grant_type") == "refresh_token"
        if refusal := self._refused_scope(form.get("scope", ""), self._scopes if is_renewal else self._known_scopes()):
            return 400, refusal
        status, answer = self._post(form)
        assert isinstance(answer, dict)
        if "verification_uri" in answer:
            answer[self.habits.page_field] = answer.pop("verification_uri")
        if "id_token" in answer:
            is_narrow = is_renewal and self.habits.renews_only_named_scopes
            answer = self._tokens(form.get("scope", "").split() if is_narrow else self._scopes, answer["refresh_token"])
        return status, answer

    def _has_secret(self, headers: Message, form: dict[str, str]) -> bool:
        basic = f"Basic {base64.b64encode(urlencode({CLIENT: SECRET}).replace('=', ':').encode()).decode()}"
        expected = {"": (None, None), "post": (SECRET, None), "basic": (None, basic)}[self.habits.secret_by]
        return (form.get("client_secret"), headers["Authorization"]) == expected

    def _tokens(self, scopes: list[str], refresh_token: str) -> dict[str, str]:
        claims = _for(scopes, self.habits.claims)
        tokens = {"access_token": self.access_token(self.habits.claims["openid"]["sub"])}
        tokens |= {"id_token": self.issuer.token(aud=CLIENT, iss=self.url, **claims)} if "openid" in scopes else {}
        return tokens | ({"refresh_token": refresh_token} if self.habits.refresh_scope in self._scopes else {})

    def _about_person(self, headers: Message, claims: Mapping[str, Mapping[str, Any]], scope: str) -> Answer:
        subject = self._accesses.get(headers["Authorization"].removeprefix("Bearer "))
        if subject is None or scope not in self._scopes:
            return 403, {"error": "insufficient_scope"}
        return 200, {"sub": subject, **_for(self._scopes, claims)}

    def _graph(self, headers: Message, body: dict[str, Any]) -> Answer:
        assert body.keys() == {"securityEnabledOnly"}
        return self._about_person(headers, {"User.Read": {"value": self.habits.graph_groups}}, "GroupMember.Read.All")

    def _known_scopes(self) -> list[str]:
        return [*self.habits.claims, *self.habits.userinfo, self.habits.refresh_scope, *self.habits.other_scopes]

    def _refused_scope(self, scopes: str, allowed: list[str]) -> dict[str, str]:
        return {} if {*scopes.split()} <= {*allowed} else {"error": "invalid_scope"}


def _for(scopes: list[str], claims: Mapping[str, Mapping[str, Any]]) -> dict[str, Any]:
    return {name: claim for scope in scopes for name, claim in claims.get(scope, {}).items()}
