"""`gondolier help`, `completion` and `schema`: support for those who type commands and documents."""

from __future__ import annotations

import click

from core.cli.arguments import Choice
from core.cli.command_group import COMPLETE_VARIABLE
from core.cli.output import print_data, say
from core.cli.running import json_option, print_json


def _command_names(context: click.Context, _parameter: click.Parameter, word: str) -> list[str]:
    command: click.Command | None = context.find_root().command
    for name in context.params.get("names") or ():
        command = command.get_command(context, name) if isinstance(command, click.Group) else None
    names = command.list_commands(context) if isinstance(command, click.Group) else []
    return [name for name in names if name.startswith(word)]


@click.command("help")
@click.argument("names", metavar="[COMMAND]...", nargs=-1, shell_complete=_command_names)
@click.pass_context
def help_(context: click.Context, names: tuple[str, ...]) -> None:
    """Describe COMMAND, or list all commands."""
    described = context.find_root()
    for name in names:
        group = described.command
        command = group.resolve_command(described, [name])[1] if isinstance(group, click.Group) else None
        if command is None:
            raise click.UsageError(f"{described.command_path} has no command {name}")
        described = click.Context(command, parent=described, info_name=name)
    say(described.get_help())


@click.command()
@click.argument("shell", type=Choice(["bash", "zsh", "fish"]))
@click.pass_context
def completion(context: click.Context, shell: str) -> None:
    """Print the script with which a shell completes commands and names.

    \b
    ~/.bashrc:                  source <(gondolier completion bash)
    ~/.zshrc:                   source <(gondolier completion zsh)
    ~/.config/fish/config.fish: gondolier completion fish | source
    """
    from core.cli.shells import completion_script

    print_data(completion_script(shell, context.find_root().command, COMPLETE_VARIABLE))


@click.command()
@json_option
def schema(as_json: bool) -> None:
    """Print the JSON Schema of documents, with which editors complete and check them.

    \b
    Save it with `gondolier schema > gondolier.json`, and begin a document with
    # yaml-language-server: $schema=gondolier.json
    """
    from core.model.parsing.json_schema import json_schema
    from core.model.schema.declaration import Declaration

    print_json(json_schema(Declaration, "Gondolier environment"))
