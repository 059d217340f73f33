"""`gondolier restore` and `gondolier recover`."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import click

from core.api.team.interface import is_on_server
from core.cli.arguments import (
    CLUSTER,
    Targets,
    UserPath,
    target_argument,
)
from core.cli.backups.locations import LocationType
from core.cli.backups.passphrase import passphrase_option, passphrase_source
from core.cli.consent import accept_loss_option, with_consent
from core.cli.environments.document_files import NamedDocument, read_document_file
from core.cli.output import say
from core.cli.running import print_result, require_name, run, run_foreground, run_options, stop
from core.support.errors import Refusal

if TYPE_CHECKING:
    from core.api.backend import BackendApi
    from core.api.home.backups import RestorePoint, RestoresApi
    from core.api.home.foreground import Outcome
    from core.api.home.losses import Consent
    from core.api.home.printer import Printer
    from core.api.home.prompts import Passphrase
    from core.api.local.files import Location

    Describe = Callable[[RestoresApi, Collection[str]], Awaitable[Sequence[str]]]


@click.command()
@click.argument("file", type=LocationType(exists=True, dir_okay=True, on_server=True))
@click.option(
    "--document",
    metavar="FILE",
    type=UserPath(exists=True, dir_okay=False, path_type=Path),
    help="Restore onto the machines of this document, such as a new one in place of a lost one.",
)
@click.option("-y", "--yes", is_flag=True, help="Do not ask for the environment's name.")
@click.option("--roll-back", is_flag=True, help="Undo an upgrade: also go back to the versions of that time.")
@click.option("--no-volumes", is_flag=True, help="Leave the data of volumes as it is, even if FILE has some.")
@click.option("--volume", metavar="NAME", help="Restore only this volume, and stop only its users.")
@click.option(
    "--to", "target", metavar="TARGET", help="Where the volume goes: ENVIRONMENT[/COMPONENT[/CLAIM]], or ./FOLDER."
)
@accept_loss_option
@passphrase_option
@run_options
def restore(
    file: Location,
    *,
    document: Path | None,
    yes: bool,
    roll_back: bool,
    no_volumes: bool,
    volume: str | None,
    target: str | None,
    accepted: tuple[str, ...],
    passphrase_file: Path | None,
    as_json: bool,
) -> None:
    """Restore clusters to the state in FILE, or recreate its environment if it is gone.

    FILE is a backup, or a snapshot that this home has taken; server:ENVIRONMENT/NAME is one that the server has.
    Of a directory or s3://BUCKET/FOLDER, the newest complete backup is taken that can be restored.
    With --volume, only that volume comes back, with its generated credentials.
    """
    others = {"--document": document, "--roll-back": roll_back, "--no-volumes": no_volumes}
    _check_volume_options(volume, target, others)
    named, passphrase = document and read_document_file(document), passphrase_source(passphrase_file)
    if volume:
        point = _volume_point(file, passphrase, volume, target or "", as_json=as_json)
    else:
        point = run(lambda backend: backend.restores.restore_point(file, passphrase, with_volumes=not no_volumes))
    for note in point.notes:
        say(note, err=True)
    if named:
        point = _onto(point, named)
    if not yes:
        accepted = _confirm(
            point.environment,
            "restore",
            accepted,
            lambda restores, names: restores.describe_restore(point, names, roll_back=roll_back),
        )

    async def start(backend: BackendApi, out: Printer) -> Outcome:
        return await with_consent(
            accepted, lambda consent: backend.restores.restore(point, out, consent.names, roll_back=roll_back)
        )

    run_foreground(start, as_json=as_json)


def _onto(point: RestorePoint, document: NamedDocument) -> RestorePoint:
    """Save the document as the draft, as `up` does, on the side that restores."""

    async def save(backend: BackendApi) -> str:
        if document.environment != point.environment:
            what = f"the document declares {document.environment}, but the backup is of {point.environment}"
            raise Refusal(what, where=str(document.file), fix=f"write `environment: {point.environment}`")
        if is_on_server(point.file) or not point.paths:
            return await document.save(backend)
        sent = await document.with_files(skip=point.paths)
        return await backend.restores.save_draft(point, document.text, str(document.file), sent.attachments or {})

    for warning in run(save, local=not is_on_server(point.file)).splitlines()[1:]:
        say(warning, err=True)
    return replace(point, onto_draft=True)


def _check_volume_options(volume: str | None, target: str | None, others: Mapping[str, object]) -> None:
    """An empty value, as of an unset variable, must not restore everything, or into the backup's own environment."""
    if "" in (volume, target):
        raise click.UsageError(f"{'--volume' if volume == '' else '--to'} is empty")
    if target and not volume:
        raise click.UsageError("--to needs --volume")
    if volume and (conflicting := [option for option, value in others.items() if value]):
        raise click.UsageError(f"--volume does not go with {conflicting[0]}")


def _volume_point(file: Location, passphrase: Passphrase, name: str, target: str, *, as_json: bool) -> RestorePoint:
    """If the target is a folder, the volume is unpacked there, and the command ends."""
    from core.api.home.backups import VolumeChoice, is_folder
    from core.api.local.files import expand_path

    if not is_folder(target):
        return run(lambda backend: backend.restores.volume_point(file, passphrase, VolumeChoice(name, target)))
    folder = expand_path(target).absolute()
    message = run(lambda backend: backend.restores.extract_volume(file, passphrase, name, folder))
    print_result(message, as_json=as_json, folder=str(folder))
    stop(0)


@click.command()
@target_argument("ENVIRONMENT/CLUSTER", Targets((CLUSTER,)))
@click.option("-y", "--yes", is_flag=True, help="Do not ask for the environment's name.")
@accept_loss_option
@run_options
def recover(target: str, yes: bool, accepted: tuple[str, ...], as_json: bool) -> None:
    """Rebuild a cluster's etcd from its remaining members after it has lost its quorum."""
    environment, _, cluster = target.rstrip("/").partition("/")
    if not yes:
        accepted = _confirm(
            environment,
            "recover",
            accepted,
            lambda restores, names: restores.describe_recovery(environment, cluster, names),
        )

    async def start(backend: BackendApi, out: Printer) -> Outcome:
        return await with_consent(
            accepted, lambda consent: backend.restores.recover(environment, cluster, out, consent.names)
        )

    run_foreground(start, as_json=as_json)


def _confirm(environment: str, action: str, accepted: Collection[str], describe: Describe) -> tuple[str, ...]:
    """Ask for the names of the losses, and then for that of the environment; returns the former."""

    async def described(backend: BackendApi, consent: Consent) -> tuple[Consent, Sequence[str]]:
        return consent, await describe(backend.restores, consent.names)

    consent, consequences = run(lambda backend: with_consent(accepted, partial(described, backend)))
    question = f"Type the environment's name to {action} it ({environment})"
    require_name(environment, question, consequences, "nothing was changed")
    return tuple(consent.names)
