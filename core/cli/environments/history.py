"""`gondolier history`."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict
from typing import TYPE_CHECKING, Any

import click

from core.api.status import DeploymentStatus, ReportLine, strip_name
from core.cli.arguments import (
    completing,
    environment_argument,
)
from core.cli.output import columns, print_data, say
from core.cli.running import json_option, print_json, run
from core.support.times import local_time

if TYPE_CHECKING:
    from core.api.backend import BackendApi
    from core.api.home.runs import RunRecord

_complete_number = completing(lambda index, environment, _: index.deployments(environment))


@click.command()
@environment_argument
@click.argument("number", type=int, required=False, shell_complete=_complete_number)
@json_option
def history(environment: str, number: int | None, as_json: bool) -> None:
    """List the deployments of ENVIRONMENT, or show the document and report of deployment NUMBER."""

    async def work(backend: BackendApi) -> tuple[RunRecord | None, Sequence[DeploymentStatus], bool]:
        record = None if number is None else await backend.runs.record(environment, number)
        return record, await backend.runs.list(environment), (await backend.environments.get(environment)).simulated

    record, runs, simulated = run(work)
    if as_json:
        summaries = {entry.number: asdict(entry) | {"simulated": simulated} for entry in runs}
        print_json([*summaries.values()] if record is None else summaries[record.number] | _details(record))
        return
    if record is None:
        lines = columns([["number", "action", "state", "started", "seconds", "by"], *map(_row, runs)])
    else:
        print_data(f"{record.document.rstrip()}\n\n")
        lines = [_report_line(line) for line in record.lines]
    for line in lines:
        say(line)


def _details(record: RunRecord) -> dict[str, Any]:
    keys = ("time", "component", "level", "text")
    report = [{key: getattr(line, key) for key in keys} for line in record.lines]
    return {"document": record.document, "report": report, "costs": [*map(asdict, record.costs)]}


def _row(entry: DeploymentStatus) -> list[str]:
    seconds = f"{entry.ended - entry.started:.0f}" if entry.ended else ""
    return [str(entry.number), entry.action, entry.state, local_time(entry.started), seconds, entry.owner]


def _report_line(line: ReportLine) -> str:
    return f"{local_time(line.time)}  {line.component:<14} {strip_name(line.component, line.text)}"
