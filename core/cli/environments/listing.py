"""`gondolier environments`, in a module of its own because it has to start quickly."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict
from typing import TYPE_CHECKING

import click

from core.cli.output import columns, say
from core.cli.running import json_option, print_json, reporting_errors, run
from core.opening import open_index

if TYPE_CHECKING:
    from core.api.backend import BackendApi
    from core.api.status import EnvironmentStatus


@click.command()
@json_option
def environments(as_json: bool) -> None:
    """List the environments."""
    if as_json:
        statuses, troubles = run(_statuses)
        print_json([asdict(status) for status in statuses])
    else:
        with reporting_errors(), open_index() as index:
            summaries, troubles = index.summaries(), index.troubles
        header = ["environment", "status", "provider", *["server"] * any(entry.server for entry in summaries)]
        for line in columns([header, *([getattr(entry, name) for name in header] for entry in summaries)]):
            say(line)
    for trouble in troubles:
        say(f"warning: {trouble}", err=True)


async def _statuses(backend: BackendApi) -> tuple[Sequence[EnvironmentStatus], Sequence[str]]:
    return await backend.environments.list(), backend.environments.troubles()
