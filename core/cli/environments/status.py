"""The commands that show environments and their applications."""

from __future__ import annotations

from contextlib import aclosing
from dataclasses import asdict
from typing import TYPE_CHECKING

import click

from core.cli.environments.status_lines import status_lines, usage_lines
from core.cli.output import columns, print_data, say
from core.cli.running import (
    json_option,
    print_json,
    run,
    split_target,
)

if TYPE_CHECKING:
    from core.api.backend import BackendApi


@click.command()
@json_option
def environments(as_json: bool) -> None:
    """List the environments."""
    statuses = run(lambda backend: backend.environments.list())
    if as_json:
        print_json([asdict(entry) for entry in statuses])
        return
    rows = [["environment", "status", "provider"], *([e.environment, e.status, e.provider] for e in statuses)]
    for line in columns(rows):
        say(line)


@click.command()
@click.argument("environment", required=True)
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
@click.argument("environment")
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
@click.argument("target", metavar="ENVIRONMENT/COMPONENT[/APPLICATION]")
@click.option("-f", "--follow", is_flag=True, help="Follow new lines until Ctrl-C.")
def logs(target: str, follow: bool) -> None:
    """Print the log lines of a pod's replicas or of a Docker host's containers, oldest first."""
    environment, place = split_target(target)

    async def work(backend: BackendApi) -> None:
        async with aclosing(backend.applications.logs(environment, place, follow)) as lines:
            async for line in lines:
                print_data(f"{line}\n")

    run(work)


@click.command()
@click.argument("target", metavar="ENVIRONMENT/HOST[/APPLICATION]")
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
