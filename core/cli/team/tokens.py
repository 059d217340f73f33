"""`gondolier tokens`: who has access to the server."""

from __future__ import annotations

from dataclasses import asdict

import click

from core.actions.roles import ACTION_ROLES
from core.api.access import ROLES, Permission, Role, describe_rights
from core.cli.arguments import Choice, complete_environment, period
from core.cli.command_group import HelpGroup
from core.cli.output import columns, print_data, say
from core.cli.running import json_option, print_json, print_result, run
from core.support.times import local_minute


@click.group(cls=HelpGroup, invoke_without_command=True)
@json_option
@click.pass_context
def tokens(context: click.Context, as_json: bool) -> None:
    """List the server's tokens and logins; `create` or `revoke` one."""
    if context.invoked_subcommand is not None:
        return
    listed = run(lambda backend: backend.team.tokens())
    if as_json:
        print_json([asdict(token) for token in listed])
        return
    rows = [
        [str(token.id), token.identity.name, local_minute(token.identity.expires), describe_rights(token.identity)]
        for token in listed
    ]
    for line in columns([["id", "name", "ends", "may"], *rows]):
        say(line)


@tokens.command()
@click.argument("name")
@click.option("--role", type=Choice([*ROLES, "administrator"]), help="By default the least that its actions need.")
@click.option(
    "-e",
    "--environment",
    "environments",
    metavar="PATTERN",
    multiple=True,
    shell_complete=complete_environment,
    help="Where it has that role: lab, 'team-*', or lab/alpha for one component.",
)
@click.option(
    "--action",
    "actions",
    metavar="ACTION",
    type=Choice(list(ACTION_ROLES)),
    multiple=True,
    help="Allow nothing but this.",
)
@click.option(
    "--for",
    "seconds",
    metavar="PERIOD",
    default="90d",
    show_default=True,
    callback=period,
    help="How long it is valid.",
)
@json_option
def create(
    name: str,
    *,
    role: str | None,
    environments: tuple[str, ...],
    actions: tuple[str, ...],
    seconds: float,
    as_json: bool,
) -> None:
    """Create a token, and print its secret, which is shown only now."""
    permissions = _permissions(role, environments, actions)
    issued = run(lambda backend: backend.team.create_token(name, seconds, permissions, administrator=not permissions))
    if as_json:
        print_json(asdict(issued))
        return
    identity = issued.token.identity
    say(f"token {issued.token.id}, until {local_minute(identity.expires)}: {describe_rights(identity)}", err=True)
    print_data(f"{issued.secret}\n")


def _permissions(role: str | None, environments: tuple[str, ...], actions: tuple[str, ...]) -> list[Permission]:
    if role == "administrator":
        if environments or actions:
            raise click.UsageError(
                "an administrator may do everything everywhere: leave out --environment and --action"
            )
        return []
    if not environments or not (role or actions):
        raise click.UsageError("name --environment, and --role or --action")
    roles: list[Role] = [known for known in ROLES if known == role] or [ACTION_ROLES[action] for action in actions]
    return [Permission(environments, max(roles, key=ROLES.index), actions)]


@tokens.command()
@click.argument("name", metavar="ID|NAME")
@json_option
def revoke(name: str, as_json: bool) -> None:
    """End a token, or all tokens and logins of a name; open streams end within five seconds."""
    print_result(run(lambda backend: backend.team.revoke(name)), as_json=as_json)
