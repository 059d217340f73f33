"""`gondolier environments`, in a module of its own because it has to start quickly."""

from __future__ import annotations

from dataclasses import asdict

import click

from core.cli.output import columns, say
from core.cli.running import json_option, print_json, reporting_errors, run
from core.opening import open_index


@click.command()
@json_option
def environments(as_json: bool) -> None:
    """List the environments."""
    if as_json:
        print_json([asdict(entry) for entry in run(lambda backend: backend.environments.list())])
        return
    with reporting_errors(), open_index() as index:
        rows = [[entry.environment, entry.status, entry.provider] for entry in index.summaries()]
    for line in columns([["environment", "status", "provider"], *rows]):
        say(line)
