"""`gondolier catalogue`: browse known applications and add them to environments."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Any

import click

from core.cli.arguments import (
    CLUSTER,
    HOST,
    Completer,
    completing,
    environment_argument,
    name_and_value,
)
from core.cli.command_group import HelpGroup
from core.cli.environments.drafts import print_draft
from core.cli.output import columns, say
from core.cli.running import json_option, print_json, run
from core.support.spelling import name_advice

if TYPE_CHECKING:
    from core.api.backend import BackendApi
    from core.model.catalogue.entry import Entry, Parameter


def _component_names(kind: str) -> Completer:
    return completing(
        lambda index, environment, _: (part.name for part in index.components(environment) if part.kind == kind)
    )


_entry_argument = click.argument("entry", shell_complete=completing(lambda index, *_: index.catalogue()))


@click.group(cls=HelpGroup, invoke_without_command=True)
@click.option("--category", help="Only entries of this category.")
@click.option("--tag", help="Only entries with this tag.")
@click.option("--text", help="Only entries with these words in name, description or tags.")
@json_option
@click.pass_context
def catalogue(context: click.Context, category: str | None, tag: str | None, text: str | None, as_json: bool) -> None:
    """List the applications of the catalogue; `show` one, `add` one to an environment."""
    if context.invoked_subcommand is not None:
        return

    async def work(backend: BackendApi) -> tuple[list[Entry], list[str]]:
        _note_unknown(backend.catalogue.entries(), category, tag)
        return backend.catalogue.entries(category, tag, text), backend.catalogue.troubles()

    entries, troubles = run(work)
    for trouble in troubles:
        say(f"left out: {trouble}", err=True)
    if as_json:
        print_json(_plain(entries))
        return
    rows = [["entry", "name", "category", "image", "description"]]
    rows += [[entry.id, entry.title, entry.category, entry.image or "–", entry.description] for entry in entries]
    for line in columns(rows):
        say(line)


def _note_unknown(entries: Sequence[Entry], category: str | None, tag: str | None) -> None:
    """A filter that matches nothing is no error, but it may be misspelt."""
    categories, tags = {entry.category for entry in entries}, {name for entry in entries for name in entry.tags}
    for noun, word, names in (("category", category, categories), ("tag", tag, tags)):
        if word and word.lower() not in map(str.lower, names):
            say(f"note: no entry has the {noun} {word} – {name_advice(word, sorted(names), 'there are')}", err=True)


@catalogue.command()
@_entry_argument
@json_option
def show(entry: str, as_json: bool) -> None:
    """Show ENTRY and its parameters."""

    async def work(backend: BackendApi) -> Entry:
        return backend.catalogue.entry(entry)

    definition = run(work)
    if as_json:
        print_json(_plain(definition))
        return
    for line in _lines(definition):
        say(line)


@catalogue.command()
@environment_argument
@_entry_argument
@click.option(
    "--cluster",
    shell_complete=_component_names(CLUSTER),
    help="The cluster that gets a pod for it; the only one if left out.",
)
@click.option("--host", shell_complete=_component_names(HOST), help="The Docker host to add it to.")
@click.option("--name", help="Its name; by default the entry's id.")
@click.option("--replicas", type=click.IntRange(0, 10000), default=1, show_default=True)
@click.option(
    "--set", "assignments", multiple=True, metavar="NAME=VALUE", help="A parameter; a secret as file:PATH or env:NAME."
)
@json_option
def add(
    environment: str, entry: str, assignments: tuple[str, ...], name: str | None, as_json: bool, **where: Any
) -> None:
    """Add ENTRY, and what it needs, to ENVIRONMENT's draft."""

    async def work(backend: BackendApi) -> str:
        from core.model.catalogue.composition import AdditionRequest
        from core.model.catalogue.parameters import parse_parameter

        definition = backend.catalogue.entry(entry)
        parameters = {key: parse_parameter(definition, key, value) for key, value in map(name_and_value, assignments)}
        request = AdditionRequest(definition, name or entry, parameters=parameters, **where)
        return await backend.catalogue.add(environment, request)

    print_draft(environment, run(work), as_json=as_json)


def _plain(models: Any) -> Any:
    from core.model.parsing.yaml_writer import to_plain_data

    return to_plain_data(models)


def _lines(entry: Entry) -> Iterator[str]:
    yield f"{entry.title} ({entry.id}): {entry.description}"
    yield f"  category  {entry.category}"
    yield f"  tags      {', '.join(entry.tags)}"
    yield f"  licence   {entry.licence}"
    if entry.image:
        yield f"  image     {entry.image}"
    if entry.predecessor:
        yield f"  replaces  {entry.predecessor}: {entry.note}"
    for pod in entry.pods:
        yield f"  pod       {pod.name}: {pod.replicas} of {pod.entry}"
    for name, parameter in entry.parameters.items():
        yield f"  {name:<10}{parameter.title}: {_describe_parameter(parameter)}"


def _describe_parameter(parameter: Parameter) -> str:
    from core.model.catalogue.expansion import describe_allowed

    allowed = describe_allowed(parameter)
    if parameter.entry:
        return f"{allowed}; if omitted, a {parameter.entry} is added"
    if parameter.required:
        return f"{allowed} (required)"
    return f"{allowed} (by default {parameter.default})" if parameter.default not in (None, "") else allowed
