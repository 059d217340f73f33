"""The file with the home's login."""

from __future__ import annotations

import json
import ssl
from dataclasses import asdict, dataclass, field
from pathlib import Path

from core.store.home import LOGIN
from core.store.keys import read_private, write_private
from core.support.errors import Refusal, Trouble
from core.support.http.trust import client_tls


@dataclass(frozen=True, slots=True)
class Server:
    """Where a server is. Its certificate is verified with `authority`, as PEM, and for `name` in place of its host."""

    url: str
    authority: str = ""
    name: str = ""

    def tls(self) -> ssl.SSLContext:
        context = client_tls(cadata=self.authority)
        # A pinned certificate is its own anchor, which Python 3.13 would reject for lack of an authority's extensions.
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        return context


@dataclass(frozen=True, slots=True)
class ServerLogin:
    """A token of a server. With a provider's `refresh_token`, it is renewed from the time `renew` on.

    `expires` is 0 for a token from an administrator, which is not the home's own to end.
    """

    server: Server
    token: str = field(repr=False)
    refresh_token: str = field(default="", repr=False)
    renew: float = 0.0
    expires: float = 0.0


def read_login(home: Path) -> ServerLogin | None:
    """None without a login. Raises `Trouble` if its file is damaged."""
    if (content := read_private(home / LOGIN)) is None:
        return None
    try:
        fields = json.loads(content)
        return ServerLogin(**fields | {"server": Server(**fields["server"])})
    except (ValueError, KeyError, TypeError):
        raise Trouble(
            "the login cannot be read", where=str(home / LOGIN), fix="`gondolier logout`, then log in"
        ) from None


def require_login(home: Path) -> ServerLogin:
    """Raises `Refusal` without one."""
    if (login := read_login(home)) is None:
        raise Refusal("this needs a server, and the home is not logged in to one", fix="`gondolier login URL`")
    return login


def write_login(home: Path, login: ServerLogin) -> None:
    write_private(home / LOGIN, json.dumps(asdict(login), indent=2).encode())
