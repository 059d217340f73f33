"""An administrator's token, for whoever can run a command on the server's home: the first one, or after a lock-out."""

from __future__ import annotations

from contextlib import closing

from core.server.logins import create_token
from core.server.service import Service
from core.server.state.tokens import Rights
from core.server.tls import own_fingerprint
from core.store.keys import read_private
from core.support.errors import Refusal

URL = "url"
"""The file in which a server leaves its address."""


def administrator_token(name: str, seconds: float) -> tuple[str, str]:
    """The secret of a new token, and the command that logs in with it."""
    with closing(Service()) as service:
        command = login_command(service)
        creator = f"{service.store.system_user} on the server"
        return create_token(service, creator, name, Rights(administrator=True), seconds).secret, command


def login_command(service: Service) -> str:
    url = read_private(service.state.directory / URL)
    if url is None:
        raise Refusal("no server has run on this home", where=str(service.home), fix="`gondolier server run` first")
    pin = "" if service.settings.certificate else f" --fingerprint {own_fingerprint(service.state.directory)}"
    return f"gondolier login {url.decode()}{pin}"
