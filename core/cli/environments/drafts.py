"""`gondolier drafts`: documents that are not deployed yet."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

import click

from core.cli.output import columns, print_data, say
from core.cli.running import NOT_FOUND, run, stop

if TYPE_CHECKING:
    from core.backend import Backend
    from core.store.drafts import Draft


@click.command()
@click.argument("environment")
@click.argument("author", required=False)
def drafts(environment: str, author: str | None) -> None:
    """List the drafts of ENVIRONMENT, or print the draft of AUTHOR."""

    async def work(backend: Backend) -> list[Draft]:
        return await backend.documents.drafts(environment)

    found = run(work)
    if author is not None:
        draft = next((one for one in found if one.author == author), None)
        if draft is None:
            stop(NOT_FOUND, f"{author} has no draft of environment {environment}")
        print_data(draft.document)
        return
    rows = [[one.author, f"version {one.base}", time.strftime("%F %T", time.localtime(one.updated))] for one in found]
    for line in columns([["author", "made from", "when"], *rows]):
        say(line)


async def tell_drafts(backend: Backend, environment: str) -> None:
    """Warn on standard error about drafts that a plan or a deployment ignores."""
    if backend.store.environments.get(environment) is not None:
        for note in (await backend.documents.state(environment)).notes:
            say(f"note: {note}", err=True)
