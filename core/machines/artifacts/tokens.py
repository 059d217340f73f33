"""The tokens that registries demand even for public images.

Source: distribution/distribution, docs/content/spec/auth/token.md.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

import msgspec

from core.support.decodable import decodable
from core.support.errors import Transient
from core.support.http.proxies import with_netrc, with_proxy

if TYPE_CHECKING:
    from aiohttp import ClientHandlerType, ClientRequest, ClientResponse, ClientSession

_PARAMETER = re.compile(r'(\w+)="([^"]*)"')


class _Grant(msgspec.Struct):
    token: str = ""
    access_token: str = ""


async def with_token(request: ClientRequest, send: ClientHandlerType) -> ClientResponse:
    """An aiohttp middleware that repeats a request with a token if it is challenged; no redirection gets the token."""
    response = await send(request)
    scheme, _, text = response.headers.get("WWW-Authenticate", "").partition(" ")
    challenge = dict(_PARAMETER.findall(text))
    if response.status != 401 or scheme.lower() != "bearer" or "realm" not in challenge:
        return response
    response.release()
    login = {name: value for name, value in request.headers.items() if name == "Authorization"}
    request.headers["Authorization"] = f"Bearer {await _token(request.session, challenge, login)}"
    return await send(request)


async def _token(session: ClientSession, challenge: dict[str, str], login: dict[str, str]) -> str:
    realm = challenge["realm"]
    query: dict[str, str] = {name: challenge[name] for name in ("service", "scope") if name in challenge}
    async with session.get(realm, params=query, headers=login, middlewares=(with_proxy, with_netrc)) as response:
        content = await response.read()
    try:
        grant = msgspec.json.decode(content, type=decodable(_Grant))
    except msgspec.DecodeError:
        grant = _Grant()
    if token := grant.token or grant.access_token:
        return token
    raise Transient(f"{realm} gives no token: {response.status} {response.reason}")
