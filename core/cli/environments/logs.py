"""`gondolier logs`."""

from __future__ import annotations

from contextlib import aclosing
from typing import TYPE_CHECKING

import click

from core.cli.arguments import HOST, POD, Targets, period, target_argument
from core.cli.output import print_data, print_json_line
from core.cli.running import json_option, run, split_target

if TYPE_CHECKING:
    from core.api.backend import BackendApi
    from core.api.logs import LogRecord

_ALL = -1
"""kubectl's value of `--tail` for all lines."""


@click.command()
@target_argument("ENVIRONMENT/COMPONENT[/APPLICATION]", Targets((POD, HOST), parts=True))
@click.option("-f", "--follow", is_flag=True, help="Follow new lines until Ctrl-C.")
@click.option(
    "--tail",
    metavar="N",
    type=click.IntRange(_ALL, 10**9),
    default=_ALL,
    help="Begin with the last N lines of each container; by default with all.",
)
@click.option("--since", metavar="PERIOD", callback=period, help="Only lines that are newer: 90s, 10m, 1h30m, 7d.")
@json_option
def logs(target: str, follow: bool, tail: int, since: float | None, as_json: bool) -> None:
    """Print the log lines of a pod's replicas or of a Docker host's containers, oldest first."""
    environment, place = split_target(target)

    async def work(backend: BackendApi) -> None:
        log = backend.applications.logs(environment, place, follow, since=since, tail=None if tail == _ALL else tail)
        async with aclosing(log) as records:
            async for record in records:
                if as_json:
                    print_json_line(_as_json(record))
                else:
                    print_data(f"{log_line(record)}\n")

    run(work)


def log_line(record: LogRecord) -> str:
    """A line of a log after its source's name, or an event of the source."""
    if record.kind == "line":
        return f"{_source(record)}  {record.text}"
    restart = f"restarted ({record.text})" if record.text else "restarted"
    event = {"restarted": restart, "lost": record.text, "back": "is back", "deleted": "deleted"}[record.kind]
    return f"── {_source(record)}: {event} ──"


def _source(record: LogRecord) -> str:
    return "/".join(filter(None, (record.source.pod, record.source.container))) or "connection"


def _as_json(record: LogRecord) -> dict[str, object]:
    return {"time": record.time / 1e9 or None, "source": _source(record), "kind": record.kind, "text": record.text}
