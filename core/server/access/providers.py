"""The server's requests to OpenID Connect providers; only those in the settings are ever asked."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote_plus

import aiohttp

from core.api.access import DISCOVERY, USER_AGENT, ProviderAnswer
from core.api.team.errors import LoginRequired
from core.server.access.claims import Claims, find_claim, has_overage
from core.server.settings import Oidc, read_own_secret
from core.store.home import expand_path
from core.support.errors import Refusal, Unreachable
from core.support.http.proxies import with_netrc, with_proxy
from core.support.http.trust import client_tls

_TIMEOUT = 10

_RELAYED = (
    *("id_token", "refresh_token", "error", "error_description"),
    *("device_code", "user_code", "verification_uri", "verification_url", "interval"),
)
"""The fields of a provider's answer that are relayed, because a login needs them."""


@dataclass(frozen=True, slots=True)
class Provider:
    """An OpenID Connect provider: its issuer, its CA file and its published metadata.

    Raises (every method):
        Unreachable: it does not answer, or not as a provider.
    """

    issuer: str
    authority: str | None
    metadata: Mapping[str, Any]

    @classmethod
    async def discover(cls, issuer: str, authority: str | None) -> Provider:
        metadata = await cls(issuer, authority, {})._get(f"{issuer.rstrip('/')}{DISCOVERY}")
        if metadata.get("issuer") != issuer:
            fix = "write exactly that as `issuer` in the server's settings"
            raise Unreachable(f"the provider calls itself {metadata.get('issuer')}", where=issuer, fix=fix)
        return cls(issuer, authority, metadata)

    async def keys(self) -> Any:
        return await self._get(self._endpoint("jwks_uri"))

    async def relay(self, oidc: Oidc, form: Mapping[str, str]) -> ProviderAnswer:
        """Send a client's form with the secret. Its scopes are those of the settings, whatever it asks for."""
        secret = await asyncio.to_thread(read_own_secret, str(oidc.client_secret_file))
        data = {**form, "client_id": oidc.client_id} | ({"scope": " ".join(oidc.scopes)} if "scope" in form else {})
        # Without this list, a provider takes only HTTP Basic (OpenID Connect Discovery 1.0, section 3).
        if "client_secret_post" in self.metadata.get("token_endpoint_auth_methods_supported", ()):
            options: dict[str, Any] = {"data": data | {"client_secret": secret}}
        else:
            options = {"data": data, "auth": aiohttp.BasicAuth(quote_plus(oidc.client_id), quote_plus(secret))}
        endpoint = self._endpoint("token_endpoint" if "grant_type" in form else "device_authorization_endpoint")
        status, answer = await self._ask("POST", endpoint, allow_redirects=False, **options)
        names = (*_RELAYED, "access_token") if oidc.fetch_groups else _RELAYED
        return ProviderAnswer(status, {name: str(answer[name]) for name in names if answer.get(name) is not None})

    async def groups(self, oidc: Oidc, claims: Claims, access_token: str) -> object:
        """Fetch the groups that an ID token lacks.

        Raises `Refusal` if the provider does not give them for this person.
        """
        person = await self._as_person(access_token, "GET", self._endpoint("userinfo_endpoint"))
        # The access token comes from the caller, so check whose it is (OpenID Connect Core 1.0, section 5.3.2).
        if str(person.get("sub")) != str(claims["sub"]):
            raise LoginRequired("the access token is not that of the ID token's person")
        if has_overage(claims) and (graph := self.metadata.get("msgraph_host")):
            # Microsoft Graph, "directoryObject: getMemberGroups"; Entra ID's UserInfo takes Graph's tokens.
            url, body = f"https://{graph}/v1.0/me/getMemberGroups", {"securityEnabledOnly": True}
            return (await self._as_person(access_token, "POST", url, json=body)).get("value")
        return find_claim(person, oidc.groups_claim)

    async def _as_person(self, token: str, method: str, url: str, **options: Any) -> dict[str, Any]:
        login = {"Authorization": f"Bearer {token}"}
        status, answer = await self._ask(method, url, headers=login, allow_redirects=False, **options)
        if status in (401, 403):
            fix = "an administrator can check `server.oidc.scopes`, and the client's permissions at the provider"
            raise Refusal(f"the provider does not tell your groups: HTTP {status}", where=url, fix=fix)
        return self._required(url, status, answer)

    async def _get(self, url: str) -> dict[str, Any]:
        return self._required(url, *await self._ask("GET", url))

    def _required(self, url: str, status: int, answer: dict[str, Any]) -> dict[str, Any]:
        if status != 200 or not answer:
            what = f"the provider answers the server with HTTP {status}{'' if answer else ' and no JSON'} at {url}"
            raise Unreachable(what, where=self.issuer)
        return answer

    def _endpoint(self, name: str) -> str:
        if not (url := str(self.metadata.get(name))).startswith("https://"):
            raise Unreachable(f"the provider names no {name} with HTTPS", where=self.issuer)
        return url

    async def _ask(self, method: str, url: str, **options: Any) -> tuple[int, dict[str, Any]]:
        """Send a request; returns the HTTP status and the JSON object in the response, if it has one."""
        try:
            authority = self.authority and expand_path(self.authority)
            tls = await asyncio.to_thread(client_tls, cafile=authority)
            async with _session() as session, session.request(method, url, ssl=tls, **options) as response:
                return response.status, _object(await response.read())
        except (aiohttp.ClientError, OSError, ValueError) as error:
            reason = str(error) or "no answer"
            raise Unreachable(f"the server cannot reach the provider: {reason}", where=self.issuer) from None


def _session() -> aiohttp.ClientSession:
    headers, timeout = {"User-Agent": USER_AGENT, "Accept": "application/json"}, aiohttp.ClientTimeout(total=_TIMEOUT)
    return aiohttp.ClientSession(headers=headers, timeout=timeout, middlewares=(with_proxy, with_netrc))


def _object(content: bytes) -> dict[str, Any]:
    with suppress(ValueError):
        if isinstance(answer := json.loads(content), dict):
            return answer
    return {}
