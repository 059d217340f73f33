"""Verifies ID tokens with the published keys of their issuers (OpenID Connect Core 1.0, section 3.1.3.7)."""

from __future__ import annotations

import asyncio
import json
import re
import time
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from joserfc import jws, jwt
from joserfc.errors import InvalidKeyIdError, JoseError
from joserfc.jwk import KeySet

from core.api.team.errors import LoginRequired
from core.model.parsing.validation_messages import shorten
from core.server.access.providers import Provider
from core.server.limits import LOGIN_BYTES
from core.support.errors import Unreachable

_ALGORITHMS = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"]
"""Only those with public keys: with HS256, whoever knows the published key could sign."""

_KEY_SECONDS, _RETRY_SECONDS = 3600, 5
"""How long keys are used, and how soon a token with an unknown key makes the server ask again."""

_LEEWAY = 60

_SPELLINGS = {"accounts.google.com": "https://accounts.google.com"}
"""Other spellings of issuers. Google's tokens may have either (google-auth-library-nodejs, `TokenPayload.iss`)."""

_EXTRA_TEXTS = {
    r"(?i)(authorization: *)?bearer\s": "has `Bearer` before it",
    r"[\"'`“‘]": "is in quotes",
    r"[{\[]": "is inside JSON",
    r"(export +)?\w+=": "has a name and `=` before it",
}
"""Patterns for text that is often copied along with a token, matched at the start, each with its description."""


@dataclass(frozen=True, slots=True)
class _Published:
    provider: Provider
    keys: KeySet
    time: float


class Issuers:
    """Verifies ID tokens, and caches the metadata and keys that their issuers publish."""

    def __init__(self) -> None:
        self._published: dict[tuple[str, str | None], _Published] = {}
        self._fetching = asyncio.Lock()

    async def verify(self, token: str, authorities: Mapping[str, str | None]) -> dict[str, Any]:
        """The claims of a token, whose audience is not checked yet; `authorities` are the CA files by issuer.

        Raises:
            LoginRequired: it is not valid. Unreachable: its issuer does not answer.
        """
        issuer = _trusted_issuer(token, authorities)
        try:
            try:
                claims = _claims(token, (await self._of(issuer, authorities[issuer], _KEY_SECONDS)).keys)
            except InvalidKeyIdError:
                claims = _claims(token, (await self._of(issuer, authorities[issuer], _RETRY_SECONDS)).keys)
        except (JoseError, ValueError, TypeError) as error:
            raise LoginRequired(f"the ID token is not valid: {error}") from None
        return claims | {"iss": issuer}

    async def provider(self, issuer: str, authority: str | None) -> Provider:
        """The provider of an issuer, with its metadata. Raises `Unreachable` if it does not answer."""
        return (await self._of(issuer, authority, _KEY_SECONDS)).provider

    async def _of(self, issuer: str, authority: str | None, max_age: float) -> _Published:
        async with self._fetching:
            known = self._published.get((issuer, authority))
            if known is None or time.monotonic() - known.time > max_age:
                known = self._published[issuer, authority] = await _fetch(issuer, authority)
        return known


def refuse_extra_text(token: str) -> None:
    """Raise `LoginRequired` if a token of either kind was copied together with surrounding text."""
    for pattern, description in _EXTRA_TEXTS.items():
        if re.match(pattern, token):
            raise LoginRequired(f"the token {description}; leave only the token in its file or variable")


def _trusted_issuer(token: str, trusted: Iterable[str]) -> str:
    """The issuer of an ID token; raises `LoginRequired` unless it is trusted.

    Strangers can see the error, so it names no trusted issuer that they have not named themselves.
    """
    refuse_extra_text(token)
    try:
        issuer = str(json.loads(jws.extract_compact(token.encode(), registry=_registry()).payload)["iss"])
    except (JoseError, ValueError, KeyError, TypeError, RecursionError):
        raise LoginRequired(
            "this is neither an ID token nor a token of this server, which begins with `gdl_`"
        ) from None
    if (issuer := _SPELLINGS.get(issuer, issuer)) in trusted:
        return issuer
    near = [
        f", but {name}: `issuer` in its settings must be exact" for name in trusted if _loose(name) == _loose(issuer)
    ]
    shown = issuer if issuer.isprintable() and len(issuer) < 200 else shorten(issuer)
    raise LoginRequired(f"the server does not trust {shown}, the issuer of this ID token{''.join(near)}")


def _loose(issuer: str) -> str:
    return issuer.lower().rstrip("/")


def _registry() -> jws.JWSRegistry:
    """Providers add headers of their own, which a verifier must ignore (RFC 7515, section 4)."""
    registry = jws.JWSRegistry(algorithms=_ALGORITHMS, strict_check_header=False)
    registry.max_payload_length = LOGIN_BYTES
    return registry


def _claims(token: str, keys: KeySet) -> dict[str, Any]:
    claims = jwt.decode(token, keys, registry=_registry()).claims
    required: jwt.ClaimsOption = {"essential": True}
    jwt.JWTClaimsRegistry(leeway=_LEEWAY, exp=required, sub=required, aud=required).validate(claims)
    return dict(claims)


async def _fetch(issuer: str, authority: str | None) -> _Published:
    provider = await Provider.discover(issuer, authority)
    try:
        return _Published(provider, KeySet.import_key_set(await provider.keys()), time.monotonic())
    except (JoseError, ValueError, KeyError, TypeError) as error:
        raise Unreachable(f"the server cannot read the keys of the issuer: {error}", where=issuer) from None
