"""`gondolier login` and `gondolier logout`."""

from __future__ import annotations

import os
from dataclasses import asdict, replace
from functools import partial
from pathlib import Path

import click

from core.api.access import describe_rights
from core.api.team.interface import LoginRequest
from core.cli.arguments import UserPath
from core.cli.output import confirm, say
from core.cli.prompts import ask_hidden, at_terminal
from core.cli.running import json_option, print_json, print_result, reporting_errors
from core.opening import open_logins
from core.support.times import local_minute

TOKEN = "GONDOLIER_TOKEN"

_FILE = UserPath(exists=True, dir_okay=False, path_type=Path)


@click.command()
@click.argument("url", required=False)
@click.option("--fingerprint", default="", help="That of the server's own certificate, as its administrator names it.")
@click.option("--ca", type=_FILE, help="The authority of the server's certificate, if it is a private one.")
@click.option("--device", is_flag=True, help="Log in with a code, in a browser on another computer.")
@click.option(
    "--token-file",
    type=_FILE,
    help=f"Log in with the server's token or the job's ID token in this file; or set {TOKEN}.",
)
@json_option
def login(
    url: str | None, *, fingerprint: str, ca: Path | None, device: bool, token_file: Path | None, as_json: bool
) -> None:
    """Log in to the server at URL, whose environments then appear beside this home's; without URL, show the login."""
    with reporting_errors():
        if url is not None:
            _log_in(LoginRequest(url, _token(token_file), fingerprint, ca, device))
        (address, identity), version = open_logins().identity(), open_logins().server_version()
    if as_json:
        print_json({"server": address, "version": version, **asdict(identity)})
    else:
        until = local_minute(identity.expires)
        say(f"logged in to {address} as {identity.name}, until {until}: {describe_rights(identity)}")


def _log_in(request: LoginRequest) -> None:
    import asyncio

    from core.api.team.errors import TokenNeeded

    trusted: list[str] = []
    log_in = partial(open_logins().log_in, tell=partial(say, err=True), trust=partial(_trust, trusted))
    try:
        log_in(request)
    except TokenNeeded as needed:
        needed.fix = f"use --token-file, or set {TOKEN}"
        if not at_terminal() or not (typed := asyncio.run(ask_hidden("Token: ")).strip()):
            raise
        log_in(replace(request, token=typed))


def _trust(trusted: list[str], fingerprint: str) -> bool:
    if fingerprint not in trusted and at_terminal():
        say(f"The server's certificate has the fingerprint\n  {fingerprint}", err=True)
        trusted += [fingerprint] * confirm("Is that the one that its administrator has named?")
    return fingerprint in trusted


def _token(file: Path | None) -> str:
    from core.api.local.secrets import read_secret
    from core.model.schema.secret import SecretReference

    if file is None and TOKEN not in os.environ:
        return ""
    return read_secret(SecretReference(file=str(file.absolute())) if file else SecretReference(env=TOKEN)).strip()


@click.command()
@json_option
def logout(as_json: bool) -> None:
    """End the login to the server; its environments stay there."""
    with reporting_errors():
        print_result(open_logins().log_out(), as_json=as_json)
