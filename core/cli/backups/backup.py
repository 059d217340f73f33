"""`gondolier backup`."""

from __future__ import annotations

from dataclasses import asdict
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import click

from core.cli.arguments import (
    CLUSTER,
    HOST,
    Targets,
    target_argument,
)
from core.cli.backups.locations import LocationType
from core.cli.backups.passphrase import passphrase_option, read_passphrase
from core.cli.output import print_progress
from core.cli.running import json_option, print_result, run

if TYPE_CHECKING:
    from core.api.local.files import Location

volumes_option = click.option(
    "--volumes/--no-volumes",
    default=True,
    help="Save the data of claims, Docker volumes and host paths. That is the default.",
)


@click.command()
@target_argument("ENVIRONMENT[/CLUSTER]", Targets((CLUSTER, HOST), alone=True))
@click.argument("file", type=LocationType(), required=False)
@volumes_option
@passphrase_option
@json_option
def backup(target: str, file: Location | None, volumes: bool, passphrase_file: Path | None, as_json: bool) -> None:
    """Save an environment with its keys and the state of its clusters to a new FILE, encrypted with a passphrase.

    Without a FILE, the machines write a backup to the bucket of the document's `backups` now, with all volumes.
    """
    if file is None:
        if passphrase_file or not volumes:
            raise click.UsageError(
                "--passphrase-file and --no-volumes need a FILE; the document says how the machines save"
            )
        _request(target, as_json=as_json)
        return
    passphrase = partial(read_passphrase, passphrase_file, new=True)
    written = run(
        lambda backend: backend.transfer.backup(target, file, passphrase, print_progress, with_volumes=volumes)
    )
    fields = {"file": str(file), "omitted": written.omitted, "costs": [*map(asdict, written.downtimes)]}
    print_result(written.message, as_json=as_json, environment=target.partition("/")[0], **fields)


def _request(target: str, *, as_json: bool) -> None:
    name = run(lambda backend: backend.transfer.request_backup(target, print_progress))
    print_result(f"the machines have written {name}", as_json=as_json, environment=target.partition("/")[0], file=name)
