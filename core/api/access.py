"""Roles on a server, and who has them; as with `core.api.team`, a change to these dataclasses changes the REST API."""

from __future__ import annotations

import time
from dataclasses import field
from typing import Literal, get_args

from core.support.lazy_dataclasses import dataclass
from core.support.versions import own_version

Role = Literal["view", "operate", "change", "own"]
ROLES: tuple[Role, ...] = get_args(Role)
"""Each role includes those before it."""

TOKEN_PREFIX = "gdl_"
"""Begins the secret of every token, so that scanners and redaction recognize it."""

PINNED_NAME = "gondolier-server"
"""A name in a server's own certificate, by which clients verify it at whatever address they reach it."""

USER_AGENT = "gondolier"
"""Replaces the user agent of Python's urllib, which Cloudflare answers with 403 (jpadilla/pyjwt#1121)."""

DISCOVERY = "/.well-known/openid-configuration"
DEVICE_GRANT = "urn:ietf:params:oauth:grant-type:device_code"

ANY_PORT = "http://127.0.0.1/"
"""The default redirect address. A client adds a free port to an address that has none."""

COUNT_ACTIONS = ("set-workers", "set-gateways", "set-replicas")


TokenKind = Literal["token", "person", "job"]
"""Created by an administrator, or for the login of a person or a CI job."""


@dataclass(frozen=True, slots=True)
class Permission:
    """A role in the environments that match a pattern; `actions`, if any, are the only ones that it allows.

    A pattern of the form ENVIRONMENT/COMPONENT allows actions on that component alone.
    """

    environments: tuple[str, ...]
    role: Role
    actions: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Identity:
    """A caller and the rights that the server's settings give it now.

    Its login ends at `expires`. For a CI job, `person` is the user who started it, as the CI system names them.
    """

    name: str
    kind: TokenKind
    administrator: bool
    permissions: tuple[Permission, ...]
    expires: float
    person: str = ""


def describe_rights(identity: Identity) -> str:
    """The caller's roles and the environments they apply to, in one line."""
    rights = [
        f"{' and '.join(permission.actions) or permission.role} in {', '.join(permission.environments)}"
        for permission in identity.permissions
    ]
    return "administrator" if identity.administrator else "; ".join(rights) or "no role"


@dataclass(frozen=True, slots=True)
class Token:
    """A token or a login, without its secret; times are in seconds since the epoch."""

    id: int
    identity: Identity
    creator: str
    created: float


@dataclass(frozen=True, slots=True)
class IssuedToken:
    """A token with its secret, which is shown only this once; `issued` is by the server's clock."""

    token: Token
    secret: str
    issued: float = field(default_factory=time.time)


@dataclass(frozen=True, slots=True)
class IdentityProvider:
    """The OpenID Connect provider at which people log in; `authority` is its CA as PEM, if it has its own.

    If it is `relayed`, a client sends its forms to `/login/relay`, where the server adds the client's secret. If the
    server `fetches_groups`, a login needs the access token, too.
    """

    issuer: str
    client_id: str
    scopes: tuple[str, ...]
    authority: str = ""
    redirect_uri: str = ANY_PORT
    relayed: bool = False
    fetches_groups: bool = False


@dataclass(frozen=True, slots=True)
class ProviderAnswer:
    """A provider's HTTP status, and the fields of its answer as texts."""

    status: int
    fields: dict[str, str] = field(repr=False)


@dataclass(frozen=True, slots=True)
class LoginOptions:
    """How to log in; without a `provider`, people need a token. `version` is the server's."""

    provider: IdentityProvider | None
    version: str = field(default_factory=own_version)
