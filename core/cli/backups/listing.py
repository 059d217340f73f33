"""`gondolier backups`: lists and verifies backups."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from core.agent.common.quantities import size_text
from core.api.team.interface import SNAPSHOT_PREFIX
from core.cli.backups.locations import LocationType
from core.cli.backups.passphrase import passphrase_option, passphrase_source, read_passphrase
from core.cli.backups.rehearsal import print_rehearsal
from core.cli.output import columns, print_progress, say
from core.cli.running import FAILED, json_option, print_json, print_result, run, stop
from core.support.times import local_time

if TYPE_CHECKING:
    from core.api.backend import BackendApi
    from core.api.home.backups import BackupFile
    from core.api.local.files import Location

_HEADER = ("FILE", "ENVIRONMENT", "WRITTEN", "SIZE", "CLUSTERS", "VOLUMES", "STATE", "LACKS")
_MOST_NAMES = 3


@click.command()
@click.argument(
    "places",
    metavar="DIRECTORY|FILE...",
    nargs=-1,
    required=True,
    type=LocationType(exists=True, dir_okay=True, on_server=True),
)
@click.option("--verify", is_flag=True, help="Decrypt each file, and check its snapshots, keys and volumes.")
@click.option("--rehearse", is_flag=True, help="Start the applications on copies of the volumes, beside the live ones.")
@click.option("--fetch", metavar="FILE", type=LocationType(), help="Save one backup of the server to a new file.")
@passphrase_option
@json_option
def backups(
    places: tuple[Location, ...],
    *,
    verify: bool,
    rehearse: bool,
    fetch: Location | None,
    passphrase_file: Path | None,
    as_json: bool,
) -> None:
    """List backups, the newest first; only --verify needs the passphrase of files.

    A directory may be s3://BUCKET/FOLDER; its scheduled backups need their passphrase unless this home has their
    environment. server:ENVIRONMENT has an environment's backups on the server, and server: those of the server itself.
    Exits with 1 if a backup has a problem, or if there is none to verify.
    """
    if rehearse:
        if len(places) != 1 or verify or fetch is not None:
            raise click.UsageError("--rehearse takes one backup or directory, and neither --verify nor --fetch")
        known = passphrase_source(passphrase_file)
        rehearsed = run(lambda backend: backend.transfer.rehearse(places[0], known, print_progress))
        print_rehearsal(rehearsed, as_json=as_json)
        return
    on_server = [place for place in places if str(place).startswith(SNAPSHOT_PREFIX)]
    if fetch is not None:
        if len(places) != 1 or not on_server or verify:
            raise click.UsageError("--fetch takes one server:ENVIRONMENT/NAME, and no --verify")
        new = partial(read_passphrase, passphrase_file, new=True)
        print_result(
            run(lambda backend: backend.team.fetch_backup(places[0], fetch, new)), as_json=as_json, file=str(fetch)
        )
        return
    passphrase = passphrase_source(passphrase_file, optional=not verify)

    async def work(backend: BackendApi) -> Sequence[BackupFile]:
        if on_server:
            _ = backend.team  # Raises `Refusal` if the home is not logged in to a server.
        return await backend.transfer.backups(places, passphrase, verify=verify)

    entries = run(work)
    listed = [backup for backup in entries if backup.problem or not backup.hidden]
    for hidden in (backup for backup in entries if backup not in listed):
        environment = hidden.path.name.removesuffix(".keys")
        say(f"scheduled backups of {environment} in {hidden.path.parent} are hidden without their passphrase", err=True)
    if as_json:
        print_json([_as_json(backup, verify) for backup in listed])
    elif listed:
        say("\n".join(columns([_HEADER, *(_row(backup, verify) for backup in listed)])))
    if not entries:
        stop(FAILED if verify else 0, f"there is no backup in {', '.join(map(str, places))}")
    if problems := [f"{backup.path}: {backup.problem}" for backup in listed if backup.problem]:
        stop(FAILED, *problems)


def _row(backup: BackupFile, verify: bool) -> tuple[str, ...]:
    size, state = size_text(backup.size), "failed" if backup.problem else "verified" if verify else "unverified"
    if (label := backup.label) is None:
        return str(backup.path), "?", "?", size, "?", "?", state, "?"
    timestamp = local_time(label.time)
    return (
        str(backup.path),
        label.environment,
        timestamp,
        size,
        ",".join(label.clusters) or "-",
        str(label.volumes),
        state,
        _lacks(label.omitted),
    )


def _lacks(names: Sequence[str] | None) -> str:
    if names is None:
        return "?"
    more = f" and {len(names) - _MOST_NAMES} more" if names[_MOST_NAMES:] else ""
    return ", ".join(names[:_MOST_NAMES]) + more or "-"


def _as_json(backup: BackupFile, verify: bool) -> dict[str, Any]:
    label = backup.label
    return {
        "file": str(backup.path),
        "size": backup.size,
        "format": backup.format,
        "environment": label and label.environment,
        "time": label and label.time,
        "clusters": label and label.clusters,
        "volumes": label and label.volumes,
        "omitted": label and label.omitted,
        "scheduled": backup.scheduled,
        "verified": verify and not backup.problem,
        "problem": backup.problem,
    }
