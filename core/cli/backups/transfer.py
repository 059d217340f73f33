"""`gondolier export` and `gondolier import`: an environment moved to another home, or backed up."""

from __future__ import annotations

import os
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import click

from core.cli.output import say
from core.cli.prompts import ask_hidden, at_terminal
from core.cli.running import WRONG_USAGE, run, stop
from core.support.errors import Refusal

if TYPE_CHECKING:
    from core.api.home.reports import Level
    from core.backend import Backend

PASSPHRASE = "GONDOLIER_PASSPHRASE"

passphrase_option = click.option(
    "--passphrase-file",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help=f"Read the passphrase from this file; or set {PASSPHRASE}.",
)


@click.command(name="export")
@click.argument("environment")
@click.argument("file", type=click.Path(dir_okay=False, path_type=Path))
@passphrase_option
def export_(environment: str, file: Path, passphrase_file: Path | None) -> None:
    """Export ENVIRONMENT with its keys to a new FILE, encrypted with a passphrase."""

    async def work(backend: Backend) -> str:
        return await backend.transfer.export(environment, file, partial(read_passphrase, passphrase_file, new=True))

    say(run(work))


@click.command(name="import")
@click.argument("file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@passphrase_option
def import_(file: Path, passphrase_file: Path | None) -> None:
    """Import the environment in FILE, written by `gondolier export`, and operate it from here."""

    async def work(backend: Backend) -> str:
        return await backend.transfer.import_(file, partial(read_passphrase, passphrase_file, new=False), tell)

    say(run(work))


def tell(text: str, level: Level = "info") -> None:
    """Print a line of progress."""
    say(text if level == "info" else f"{level}: {text}", err=True)


async def read_passphrase(file: Path | None, *, new: bool, asking: bool = True) -> str:
    """The passphrase from the file, the variable or the terminal, which asks for a new one twice."""
    from core.api.local.secrets import read_secret
    from core.model.schema.secret import SecretReference

    if file is not None:
        return read_secret(SecretReference(file=str(file.absolute())))
    if PASSPHRASE in os.environ:
        return read_secret(SecretReference(env=PASSPHRASE))
    if not asking:
        stop(WRONG_USAGE, f"a backup needs a passphrase: use --passphrase-file, or set {PASSPHRASE}")
    if not at_terminal():
        stop(WRONG_USAGE, f"no terminal to ask for the passphrase: use --passphrase-file, or set {PASSPHRASE}")
    typed = await ask_hidden("Passphrase: ")
    if not typed:
        raise Refusal("no passphrase was typed", fix="try again")
    if new and typed != await ask_hidden("The same passphrase again: "):
        raise Refusal("the two passphrases are not the same", fix="try again")
    return typed
