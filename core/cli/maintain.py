"""`gondolier maintain`: regular care, made for cron and systemd's timers."""

from __future__ import annotations

from typing import TYPE_CHECKING

import click

from core.cli.output import printer
from core.cli.running import json_option, run_here

if TYPE_CHECKING:
    from core.api.printer import Printer
    from core.backend import Backend
    from core.backend.outcome import Outcome


@click.command()
@click.argument("environment")
@click.option("--keep", default=14, show_default=True, type=click.IntRange(1), help="Snapshots of etcd to keep.")
@click.option("--days", default=60, show_default=True, type=click.IntRange(1), help="Delete snapshots older than this.")
@json_option
def maintain(environment: str, keep: int, days: int, as_json: bool) -> None:
    """Renew ENVIRONMENT's certificates if they end soon, save and look after etcd, and check all conditions.

    Made for a timer: it asks nothing, and exits with 0 only when all is well.
    """

    async def work(backend: Backend, out: Printer) -> Outcome:
        from core.environment.maintenance import Keep

        backend.records.ask = None
        return await backend.maintenance.maintain(environment, out, Keep(keep, days))

    run_here(work, printer(as_json=as_json))
