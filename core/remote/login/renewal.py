"""Keeps a person's login valid; its token stays the same, so that open streams and kubeconfigs go on."""

from __future__ import annotations

import fcntl
import time
from dataclasses import replace
from pathlib import Path
from typing import Any

from core.remote.login.requests import call
from core.remote.login.stored import Server, ServerLogin, read_login, write_login
from core.store.home import LOGIN
from core.support.errors import Refusal, Trouble


def is_due(login: ServerLogin) -> bool:
    return bool(login.refresh_token) and time.time() >= login.renew


def renewed(home: Path, login: ServerLogin) -> ServerLogin:
    """The login, renewed if half of its lifetime is over.

    While the login is still valid, a failure only postpones the renewal.

    Raises:
        Refusal: it has ended, and the provider or the server does not renew it; or the person no longer has a role.
    """
    if not is_due(login):
        return login
    # A refresh token may be good for one use, and several commands may run at once.
    with (home / f"{LOGIN}.lock").open("ab") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        stored = read_login(home)
        if stored is None or stored.token != login.token:
            return ServerLogin(login.server, login.token)
        return _renew(home, stored) if is_due(stored) else stored


def _renew(home: Path, login: ServerLogin) -> ServerLogin:
    from core.api.team.errors import NotAllowed
    from core.remote.login.flows import Provider

    try:
        if (provider := call(login.server, "GET", "/login")["provider"]) is None:
            raise Refusal("it no longer has an identity provider")
        tokens = Provider(login.server, provider).refreshed(login.refresh_token)
        write_login(home, login := replace(login, refresh_token=tokens.refresh_token))
        issued = call(login.server, "POST", "/login", body={**tokens.proof, "renews": login.token})
        login = login_of(login.server, issued, tokens.refresh_token)
    except NotAllowed:
        # The server has ended the session. Each later command tries to renew it again, and so reports the reason.
        write_login(home, replace(login, renew=0, expires=time.time()))
        raise
    except Trouble as trouble:
        if time.time() >= login.expires:
            fix = f"`gondolier login {login.server.url}`" if isinstance(trouble, Refusal) else trouble.fix
            raise type(trouble)(f"the login cannot be renewed: {trouble.what}", where=trouble.where, fix=fix) from None
        login = replace(login, renew=min(time.time() + 60, login.expires))
    write_login(home, login)
    return login


def login_of(server: Server, issued: Any, refresh_token: str) -> ServerLogin:
    """The login for the JSON of an `IssuedToken`, with times by this computer's clock, which may be wrong."""
    now = time.time()
    expires = now + issued["token"]["identity"]["expires"] - issued.get("issued", now)
    return ServerLogin(server, issued["secret"], refresh_token, (now + expires) / 2, expires)
