"""`gondolier export` and `gondolier import`: an environment moved to another home, or backed up."""

from __future__ import annotations

from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import click

from core.cli.arguments import (
    environment_argument,
)
from core.cli.backups.locations import LocationType
from core.cli.backups.passphrase import passphrase_option, read_passphrase
from core.cli.output import print_progress
from core.cli.running import json_option, print_result, run

if TYPE_CHECKING:
    from core.api.backend import BackendApi
    from core.api.local.files import Location


@click.command(name="export")
@environment_argument
@click.argument("file", type=LocationType())
@passphrase_option
@json_option
def export_(environment: str, file: Location, passphrase_file: Path | None, as_json: bool) -> None:
    """Export ENVIRONMENT with its keys to a new FILE, encrypted with a passphrase."""

    async def work(backend: BackendApi) -> str:
        return await backend.transfer.export(environment, file, partial(read_passphrase, passphrase_file, new=True))

    print_result(run(work), as_json=as_json, environment=environment, file=str(file))


@click.command(name="import")
@click.argument("file", type=LocationType(exists=True, dir_okay=True))
@passphrase_option
@json_option
def import_(file: Location, passphrase_file: Path | None, as_json: bool) -> None:
    """Import the environment in FILE, written by `gondolier export`, and operate it from here.

    Of s3://BUCKET/FOLDER with scheduled backups, the newest document and keys are taken, and no data changes.
    """

    async def work(backend: BackendApi) -> str:
        return await backend.transfer.import_(
            file, partial(read_passphrase, passphrase_file, new=False), print_progress
        )

    print_result(run(work), as_json=as_json, file=str(file))
