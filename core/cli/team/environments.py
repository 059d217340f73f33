"""`gondolier move` and `gondolier send`."""

from __future__ import annotations

from dataclasses import asdict
from typing import TYPE_CHECKING

import click

from core.cli.arguments import Choice, environment_argument
from core.cli.output import columns, say
from core.cli.running import json_option, print_json, run, run_foreground, run_options
from core.support.times import local_minute

if TYPE_CHECKING:
    from core.api.backend import BackendApi
    from core.api.home.foreground import Outcome
    from core.api.home.printer import Printer


@click.command()
@environment_argument
@click.argument("destination", type=Choice(["server", "home"]))
@run_options
def move(environment: str, destination: str, as_json: bool) -> None:
    """Move ENVIRONMENT with its keys, history and snapshots to the server, or from there to this home."""

    async def work(backend: BackendApi, out: Printer) -> Outcome:
        return await (backend.team.move_to_server if destination == "server" else backend.team.move_home)(
            environment, out
        )

    run_foreground(work, as_json=as_json)


@click.command()
@environment_argument
@click.argument("names", metavar="[file:PATH|env:VARIABLE]...", nargs=-1)
@json_option
def send(environment: str, names: tuple[str, ...], as_json: bool) -> None:
    """Replace secrets of ENVIRONMENT on the server with this computer's, and list the names of all that were sent."""
    stored = run(
        lambda backend: backend.team.send_secrets(environment, names) if names else backend.team.secrets(environment)
    )
    if as_json:
        print_json([asdict(secret) for secret in stored])
        return
    for line in columns(
        [["name", "sent", "by"], *([secret.name, local_minute(secret.sent), secret.sender] for secret in stored)]
    ):
        say(line)
