"""`gondolier trash`: what abandoned and destroyed environments and removed clusters have left behind."""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import asdict

import click

from core.api.home.trash import TrashListing
from core.cli.arguments import (
    completing,
)
from core.cli.command_group import HelpGroup
from core.cli.output import columns, say
from core.cli.running import json_option, print_json, print_result, require_name, run
from core.support.times import local_minute

_complete_id = completing(lambda index, *_: index.trash())


@click.group(cls=HelpGroup, invoke_without_command=True)
@json_option
@click.pass_context
def trash(context: click.Context, as_json: bool) -> None:
    """List the keys and snapshots that environments and clusters have left behind; they are kept for 30 days."""
    if context.invoked_subcommand:
        return
    entries = run(lambda backend: backend.trash.entries())
    if as_json:
        print_json([asdict(entry) for entry in entries])
        return
    header = ["id", "environment", "cluster", "reason", "time", "expires", "snapshots"]
    for line in columns([header, *map(_row, entries)]) if entries else ["the trash is empty"]:
        say(line)


def _row(entry: TrashListing) -> list[str]:
    moment = local_minute(entry.time)
    expires = time.strftime("%Y-%m-%d", time.localtime(entry.expires))
    names = entry.id, entry.environment, entry.cluster or "–", entry.reason
    return [*names, moment, expires, str(len(entry.snapshots))]


@trash.command()
@click.argument("name", metavar="ID", shell_complete=_complete_id)
@json_option
def restore(name: str, as_json: bool) -> None:
    """Restore the entry ID; where its machines are gone, the next deployment creates them."""
    print_result(run(lambda backend: backend.trash.restore(name)), as_json=as_json, id=name)


@trash.command()
@click.argument("name", metavar="[ID]", required=False, shell_complete=_complete_id)
@click.option("-y", "--yes", is_flag=True, help="Do not ask.")
@json_option
def empty(name: str | None, yes: bool, as_json: bool) -> None:
    """Delete the entry ID, or all entries, for good."""
    entries = run(lambda backend: backend.trash.entries(name))
    if entries and not yes:
        _confirm(entries, name or "all")
    ids = [entry.id for entry in entries]
    print_result(run(lambda backend: backend.trash.empty(ids)), as_json=as_json, ids=ids)


def _confirm(entries: Sequence[TrashListing], word: str) -> None:
    losses = [f"{entry.id}: the keys and snapshots of {entry.subject}, which was {entry.reason}" for entry in entries]
    require_name(word, f"Type {word} to delete this for good", losses, "nothing was deleted")
