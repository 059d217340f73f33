"""Logins and tokens."""

from __future__ import annotations

from typing import Annotated, Literal, Self

from fastapi import APIRouter, Path
from pydantic import Field, model_validator

from core.api.access import DEVICE_GRANT, Identity, IdentityProvider, IssuedToken, LoginOptions, ProviderAnswer, Token
from core.api.team.errors import InvalidRequest
from core.api.team.tasks import Message
from core.cluster.spec.trusted_authorities import read_authorities
from core.model.base import Boolean, Integer, invalid_value
from core.server import logins
from core.server.access.callers import Caller, token_of
from core.server.access.claims import lacks_groups
from core.server.routes.bodies import Body, Word
from core.server.routes.requests import Anybody, ServerParts
from core.server.service import Service
from core.server.settings import Name, RedirectUri, Scope, unconfined
from core.server.state.tokens import Rights, TokenRecord
from core.support.errors import NotFound, Refusal
from core.support.spelling import did_you_mean

public = APIRouter(tags=["logins"])
router = APIRouter(tags=["logins"])

_Grant = Literal["authorization_code", "refresh_token", DEVICE_GRANT]  # type: ignore[valid-type]


class Login(Body):
    """An ID token of a person or a CI job; `renews` is the secret of a person's earlier login.

    With the provider's `access_token`, a server that `fetches_groups` asks for those that the ID token lacks.
    """

    id_token: str = Field(repr=False)
    renews: str = Field("", max_length=200, repr=False)
    access_token: str = Field("", pattern=r"^[ -~]*$", repr=False, description="a token in ASCII")


class ProviderForm(Body):
    """A form for the provider's token endpoint; without `grant_type`, for its device authorization endpoint."""

    grant_type: _Grant | None = None
    code: str = Field("", repr=False)
    code_verifier: str = Field("", repr=False)
    redirect_uri: RedirectUri | None = None
    device_code: str = Field("", repr=False)
    refresh_token: str = Field("", repr=False)
    scope: Word = ""
    code_challenge: Word = ""
    code_challenge_method: Literal["S256"] | None = None

    @model_validator(mode="after")
    def _of_a_login(self) -> Self:
        """Require the fields of a login with each code.

        The client's secret must not redeem a code that was stolen from another use of the client.
        """
        if self.grant_type == "authorization_code" and not (self.code_verifier and self.redirect_uri):
            raise invalid_value("a `code` only with its `code_verifier` and `redirect_uri`")
        return self


class NewToken(Body):
    """A token for `seconds`, of at most a year."""

    name: Name
    seconds: Integer = Field(ge=1, le=logins.MAX_TOKEN_SECONDS)
    permissions: tuple[Scope, ...] = Field((), max_length=100)
    administrator: Boolean = False


@public.get("/login")
async def get_login_options(parts: ServerParts) -> LoginOptions:
    """How people log in."""
    if (oidc := parts.service.settings.oidc) is None:
        return LoginOptions(None)
    authority = await parts.service.call(unconfined, read_authorities, oidc.ca, "the issuer") if oidc.ca else b""
    flow = oidc.redirect_uri, oidc.client_secret_file is not None, oidc.fetch_groups
    return LoginOptions(IdentityProvider(oidc.issuer, oidc.client_id, oidc.scopes, authority.decode(), *flow))


@public.post("/login/relay")
async def relay_to_provider(parts: ServerParts, form: ProviderForm) -> ProviderAnswer:
    """Pass a step of a person's login on to a provider whose client has a secret, which stays on the server."""
    if (oidc := parts.service.settings.oidc) is None or oidc.client_secret_file is None:
        raise Refusal("the server has no client secret", fix="send the form to the provider itself")
    provider = await parts.issuers.provider(oidc.issuer, oidc.ca)
    return await provider.relay(oidc, form.model_dump(exclude_defaults=True))


@public.post("/login")
async def log_in(parts: ServerParts, login: Login) -> IssuedToken:
    """Exchange an ID token for a token of this server."""
    service, settings = parts.service, parts.service.settings
    claims = await parts.issuers.verify(login.id_token, logins.trusted_issuers(settings))
    if (oidc := settings.oidc) and oidc.fetch_groups and login.access_token and lacks_groups(oidc, claims):
        provider = await parts.issuers.provider(oidc.issuer, oidc.ca)
        claims[oidc.groups_claim] = await provider.groups(oidc, claims, login.access_token)
    issued = await service.call(logins.log_in, service.state.tokens, settings, claims, login.renews)
    if not login.renews:
        await service.call(service.note, issued.token.identity.name, "login", "", f"logged in as {claims['sub']}")
    return issued


@router.get("/identity")
async def get_identity(request: Anybody) -> Identity:
    """Who the caller is, and what it may do."""
    return request.caller.identity


@router.delete("/identity")
async def log_out(request: Anybody) -> Message:
    """Revoke the caller's own token."""
    await request.call(logins.revoke_token, request.caller.token, request.caller.name)
    return Message(f"{request.caller.name} is logged out")


@router.get("/tokens")
async def list_tokens(request: Anybody) -> list[Token]:
    """All tokens and logins."""
    request.caller.require_administrator("list tokens")
    records = await request.service.call(request.service.state.tokens.list)
    return [token_of(record, request.service.settings) for record in records]


@router.post("/tokens", status_code=201)
async def create_token(request: Anybody, token: NewToken) -> IssuedToken:
    """Create a token; its secret is in this answer only."""
    request.caller.require_administrator("create tokens")
    if bool(token.permissions) == token.administrator:
        raise InvalidRequest("a token has either permissions or is an administrator's")
    rights = Rights(token.administrator, tuple(scope.permission for scope in token.permissions))
    return await request.call(logins.create_token, request.caller.name, token.name, rights, token.seconds)


@router.delete("/tokens/{name}")
async def revoke_tokens(request: Anybody, name: Annotated[str, Path(max_length=100)]) -> Message:
    """Revoke the token with this id, or all tokens and logins of this name; `id:13` and `name:13` say which."""
    request.caller.require_administrator("revoke tokens")
    return Message(await request.call(_revoke, request.caller, name))


def _revoke(service: Service, caller: Caller, name: str) -> str:
    records = service.state.tokens.list()
    chosen = _named_by(service, records, name)
    if not chosen:
        fix = did_you_mean(
            name, (record.name.removeprefix("api:") for record in records), "`gondolier tokens` lists them"
        )
        raise NotFound(f"there is no token {name}", fix=fix)
    for record in chosen:
        logins.revoke_token(service, record.id, record.name)
    message = f"revoked {', '.join(f'{record.id} ({record.name})' for record in chosen)}"
    service.note(caller.name, "revoke", "", message)
    return "; ".join([message, *_drafts_left(service, {record.name for record in chosen})])


def _named_by(service: Service, records: list[TokenRecord], text: str) -> list[TokenRecord]:
    """The tokens that a text names, by id or by name.

    Raises `Refusal` for a number that is both an id and a name, even the name of a person who is not logged in now.
    """
    number, name = text.removeprefix("id:"), text.removeprefix("name:")
    by_id = [record for record in records if number == str(record.id)]
    by_name = [record for record in records if record.name in (name, f"api:{name}")]
    if by_id and (by_name or service.state.tokens.is_person(name)):
        raise Refusal(
            f"{text} is a name, and the id of a token of {by_id[0].name}", fix=f"write name:{text} or id:{text}"
        )
    return by_id or by_name


def _drafts_left(service: Service, names: set[str]) -> list[str]:
    """A hint for each draft whose author is one of these names and no longer has a token."""
    gone = names - {record.name for record in service.state.tokens.list()}
    return [
        f"a draft stays until `gondolier drafts {record.name} {draft.author} --drop`"
        for record in service.store.environments.list()
        for draft in service.store.drafts.list(record.name)
        if draft.author in gone
    ]
