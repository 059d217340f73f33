"""`gondolier journal` and `gondolier read-only`."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict
from typing import TYPE_CHECKING

import click

from core.api.objects import CONTEXT
from core.api.operations import JournalEntry, JournalQuery
from core.cli.arguments import (
    Choice,
    complete_environment,
    environment_argument,
)
from core.cli.output import columns, say
from core.cli.running import json_option, print_json, print_result, run
from core.support.errors import NotFound
from core.support.spelling import did_you_mean
from core.support.times import local_time

if TYPE_CHECKING:
    from core.api.backend import BackendApi


@click.command()
@click.argument("environment", required=False, default="", shell_complete=complete_environment)
@click.option("--text", default="", help="Only entries with this text in them.")
@click.option("--failed", is_flag=True, help="Only what failed.")
@click.option(
    "--most",
    type=click.IntRange(max=1_000_000),
    default=100,
    show_default=True,
    help="The maximum number of entries; the newest are shown.",
)
@json_option
def journal(environment: str, text: str, failed: bool, most: int, as_json: bool) -> None:
    """List the operations on ENVIRONMENT, or on all environments, newest first."""
    query = JournalQuery(environment, result="failed" if failed else None, text=text, most=most)

    async def work(backend: BackendApi) -> Sequence[JournalEntry]:
        # A destroyed environment has entries still.
        if environment and not await backend.journal.find(JournalQuery(environment, most=1)):
            await _require_place(backend, environment)
        return await backend.journal.find(query)

    entries = run(work)
    if as_json:
        print_json([asdict(entry) for entry in entries])
        return
    header = ["when", "who", "action", "on", "result", "said"]
    for line in columns([header, *(_row(entry) for entry in entries)]):
        say(line)


@click.command("read-only")
@environment_argument
@click.argument("switch", type=Choice(["on", "off"]))
@json_option
def read_only(environment: str, switch: str, as_json: bool) -> None:
    """Make ENVIRONMENT read-only in the console and on the command line, or writable again."""

    async def work(backend: BackendApi) -> None:
        # Fails if the environment does not exist.
        await backend.environments.get(environment)
        await backend.guards.set_read_only(environment, switch == "on")

    run(work)
    message = f"environment {environment} is {'read-only' if switch == 'on' else 'writable'}"
    print_result(message, as_json=as_json, environment=environment, read_only=switch == "on")


async def _require_place(backend: BackendApi, name: str) -> None:
    """Fail unless there is an environment or a context of this name."""
    if not name.startswith(CONTEXT):
        await backend.environments.get(name)
    elif name not in (names := [f"{CONTEXT}{context.name}" for context in await backend.contexts.list()]):
        what = "; ".join([f"there is no context {name} in the kubeconfig", *backend.contexts.errors()])
        raise NotFound(what, fix=did_you_mean(name, names, "`kubectl config get-contexts` lists them"))


def _row(entry: JournalEntry) -> list[str]:
    when = local_time(entry.started)
    summary = (entry.error or entry.text).partition("\n")[0]
    return [when, entry.user, entry.action, _on(entry), entry.result, summary]


def _on(entry: JournalEntry) -> str:
    """The place and subject of an operation; the subject of a run includes its environment."""
    if f"{entry.subject}/".startswith(f"{entry.environment}/"):
        return entry.subject
    place = f"{entry.environment}/{entry.cluster}" if entry.cluster else entry.environment
    return f"{place} {entry.subject}".strip()
