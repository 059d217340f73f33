"""`gondolier run` and `gondolier job-runs`."""

from __future__ import annotations

import math
import sys
from dataclasses import asdict
from typing import TYPE_CHECKING

import click

from core.cli.arguments import HOST, POD, Targets, period, target_argument
from core.cli.output import columns, print_data, say
from core.cli.running import json_option, print_json, split_target
from core.cli.running import run as with_backend
from core.support.times import local_minute

if TYPE_CHECKING:
    from core.api.backend import BackendApi
    from core.api.jobs import JobRun

_target = target_argument("ENVIRONMENT/COMPONENT[/APPLICATION]", Targets((POD, HOST), parts=True))


@click.command()
@_target
@click.argument("command", nargs=-1)
@click.option("--job", metavar="NAME", default="", help="Run this job of the document instead of a command.")
@click.option("--entrypoint", metavar="PROGRAM", default="", help="Run this instead of the application's entry point.")
@click.option(
    "--timeout", metavar="PERIOD", callback=period, help="Stop the command after 90s, 10m or 7d; by default 1h."
)
@click.option("-T", "--no-tty", is_flag=True, help="Give the command no terminal, even if this is one.")
def run(
    target: str, command: tuple[str, ...], *, job: str, entrypoint: str, timeout: float | None, no_tty: bool
) -> None:
    """Run a command in a new container with an application's running image, variables, files and volumes.

    Write it after `--`, as in `gondolier run site/web -- python manage.py shell`. The exit code is the command's.
    """
    from core.api.jobs import JobRequest
    from core.cli.terminal import has_terminal, relay

    environment, place = split_target(target)
    if bool(job) == bool(command or entrypoint) or (job and timeout):
        raise click.UsageError("give a command after `--`, or only --job NAME")
    tty, seconds = has_terminal() and not (no_tty or job), math.ceil(timeout) if timeout else None
    request = JobRequest(job, command, (entrypoint,) if entrypoint else (), seconds, tty)

    async def work(backend: BackendApi) -> int:
        async with backend.applications.run(environment, place, request) as terminal:
            return await relay(terminal, tty=tty, has_input=not job)

    sys.exit(with_backend(work))


@click.command()
@_target
@click.option("--log", "name", metavar="RUN", help="Print the log of this run.")
@json_option
def job_runs(target: str, name: str | None, as_json: bool) -> None:
    """List the last runs of an application's jobs and of `gondolier run`, oldest first."""
    environment, place = split_target(target)
    if name is not None:
        log = with_backend(lambda backend: backend.applications.job_log(environment, place, name))
        return print_json({"name": name, "log": log}) if as_json else print_data(log)
    runs = with_backend(lambda backend: backend.applications.job_runs(environment, place))
    if as_json:
        return print_json([*map(asdict, runs)])
    header = ["run", "application", "job", "cause", "started", "seconds", "image", "result"]
    return say("\n".join(columns([header, *map(_row, runs)])) if runs else f"{target} has no runs")


def _row(run: JobRun) -> list[str]:
    seconds = f"{run.ended - run.started:.0f}" if run.ended else ""
    return [run.name, run.application, run.job, run.cause, local_minute(run.started), seconds, run.image, run.outcome]
