"""The commands that show environments and their applications."""

from __future__ import annotations

from dataclasses import asdict
from typing import TYPE_CHECKING

import click

from core.cli.arguments import (
    HOST,
    Targets,
    environment_argument,
    target_argument,
)
from core.cli.environments.status_lines import status_lines, usage_lines
from core.cli.output import columns, say
from core.cli.running import (
    json_option,
    print_json,
    run,
    split_target,
)

if TYPE_CHECKING:
    pass


@click.command()
@environment_argument
@json_option
def status(environment: str, as_json: bool) -> None:
    """Show the current status of ENVIRONMENT."""
    current = run(lambda backend: backend.environments.status(environment))
    if as_json:
        print_json(asdict(current))
        return
    for line in status_lines(current):
        say(line)


@click.command()
@environment_argument
@json_option
def endpoints(environment: str, as_json: bool) -> None:
    """List the addresses of ENVIRONMENT's applications."""
    rows = [asdict(endpoint) for endpoint in run(lambda backend: backend.environments.endpoints(environment))]
    if as_json:
        print_json(rows)
        return
    header = ["component", "application", "address", "port", "scope", "port_scope", "container_port", "protocol"]
    for line in columns([header, *([str(row[name]) for name in header] for row in rows)]):
        say(line)


@click.command()
@target_argument("ENVIRONMENT/HOST[/APPLICATION]", Targets((HOST,), parts=True))
@json_option
def stats(target: str, as_json: bool) -> None:
    """Show the resource usage of a Docker host's containers."""
    environment, place = split_target(target)
    usages = run(lambda backend: backend.applications.usage(environment, place))
    if as_json:
        print_json([asdict(usage) for usage in usages])
        return
    for line in usage_lines(usages):
        say(line)
