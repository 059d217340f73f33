"""`gondolier compose`: prints the document for a Compose file."""

from __future__ import annotations

from dataclasses import asdict
from typing import Any

import click

from core.api.home.init import InitRequest
from core.cli.arguments import UserPath
from core.cli.environments.init import Findings, web_option
from core.cli.output import print_data, say
from core.cli.running import json_option, print_json, run


@click.command()
@click.argument("compose", metavar="FILE...", nargs=-1, required=True, type=UserPath(exists=True, dir_okay=False))
@click.option("--docker", is_flag=True, help="Use a Docker host instead of a cluster.")
@click.option("--domain", metavar="NAME", help="Serve the web port under this name.")
@web_option
@json_option
def compose(as_json: bool, **options: Any) -> None:
    """Print a document for a Compose file, and name what it changes or leaves out.

    The document is for a simulated machine; `init --compose` writes one for yours. Passwords go into files beside your
    settings. Later files override earlier ones; a single compose.yaml gets its compose.override.yaml. It needs
    `docker compose`, but no engine.

    \b
      gondolier compose compose.yaml > trial.yaml
    """
    request, findings = InitRequest("", **options), Findings()
    if request.web and not request.domain:
        raise click.UsageError("--web needs --domain")
    text = run(lambda backend: backend.init.propose(request, findings.show), local=True)
    say(err=True)
    if as_json:
        print_json({"document": text, "findings": list(map(asdict, findings.shown))})
    else:
        print_data(text)
