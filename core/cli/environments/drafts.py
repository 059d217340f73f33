"""`gondolier drafts`: documents that are not deployed yet."""

from __future__ import annotations

import time
from contextlib import suppress
from typing import TYPE_CHECKING, Any

import click

from core.cli.output import columns, print_data, say
from core.cli.running import NOT_FOUND, run, stop
from core.support.errors import NotFound

if TYPE_CHECKING:
    from core.api.backend import BackendApi


@click.command()
@click.argument("environment")
@click.argument("author", required=False)
def drafts(environment: str, author: str | None) -> None:
    """List the drafts of ENVIRONMENT, or print the draft of AUTHOR."""
    all_drafts = run(lambda backend: backend.documents.drafts(environment))
    if author is not None:
        draft = next((saved for saved in all_drafts if saved.author == author), None)
        if draft is None:
            stop(NOT_FOUND, f"{author} has no draft of environment {environment}")
        print_data(draft.text)
        return
    rows = [
        [saved.author, f"version {saved.base}", time.strftime("%F %T", time.localtime(saved.updated))]
        for saved in all_drafts
    ]
    for line in columns([["author", "made from", "when"], *rows]):
        say(line)


async def print_draft_notes(backend: BackendApi, environment: str) -> None:
    """Warn on standard error about drafts that a plan or a deployment ignores."""
    # The command itself reports a missing environment.
    with suppress(NotFound):
        for note in (await backend.documents.state(environment)).notes:
            say(f"note: {note}", err=True)


def draft_record(environment: str, message: str) -> dict[str, Any]:
    """What `--json` prints about a saved draft; each line of the message after the first is a warning."""
    summary, *warnings = message.splitlines()
    warnings = [warning.removeprefix("warning: ") for warning in warnings]
    return {"environment": environment, "message": summary, "warnings": warnings}
