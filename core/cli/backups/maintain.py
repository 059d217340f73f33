"""`gondolier maintain`: regular maintenance, for cron and systemd timers."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

import click

from core.api.home.maintenance import Destination, Retention
from core.cli.arguments import (
    environment_argument,
)
from core.cli.backups.backup import volumes_option
from core.cli.backups.locations import LocationType
from core.cli.backups.passphrase import passphrase_option, read_passphrase
from core.cli.running import run_foreground, run_options

if TYPE_CHECKING:
    from core.api.backend import BackendApi
    from core.api.home.foreground import Outcome
    from core.api.home.printer import Printer
    from core.api.local.files import Location


@click.command()
@environment_argument
@click.option("--keep", default=14, show_default=True, type=click.IntRange(1), help="Snapshots and backups to keep.")
@click.option("--days", default=60, show_default=True, type=click.IntRange(1), help="Delete those older than this.")
@click.option(
    "--to",
    metavar="DIRECTORY",
    type=LocationType(dir_okay=True),
    help="Write a backup there, or to s3://BUCKET/FOLDER.",
)
@volumes_option
@passphrase_option
@run_options
def maintain(
    environment: str,
    *,
    keep: int,
    days: int,
    to: Location | None,
    volumes: bool,
    passphrase_file: Path | None,
    as_json: bool,
) -> None:
    """Renew ENVIRONMENT's certificates if they expire soon, snapshot and defragment etcd, and check all conditions.

    Made for a timer: it asks nothing, and exits with 0 only when all is well.
    """
    if to is None and passphrase_file:
        raise click.UsageError("--passphrase-file is for a backup: name its directory with --to")

    async def work(backend: BackendApi, out: Printer) -> Outcome:
        destination = None
        if to is not None:
            passphrase = await read_passphrase(passphrase_file, new=True, interactive=False)
            destination = Destination(to, passphrase, volumes)
        return await backend.maintenance.maintain(environment, out, Retention(keep, days), destination)

    run_foreground(work, as_json=as_json)
