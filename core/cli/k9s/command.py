"""`gondolier k9s`: prints the user's configuration of k9s as settings, or merges it into them."""

from __future__ import annotations

import os
import sys
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

import click

from core.cli.output import print_data, say
from core.cli.running import FAILED, json_option, print_json, stop
from core.support.errors import Trouble

if TYPE_CHECKING:
    from core.cli.k9s.conversion import Conversion
    from core.cli.k9s.merging import Merge


@click.command("k9s")
@click.argument("directory", type=click.Path(exists=True, file_okay=False, path_type=Path), required=False)
@click.option("--write", is_flag=True, help="Merge into the settings, with k9s' keymap, read-only mode and skin.")
@json_option
def k9s(directory: Path | None, write: bool, as_json: bool) -> None:
    """Convert your k9s plug-ins, hotkeys, aliases, views and skin to settings, and name what is left out.

    Without --write, it only prints them. DIRECTORY has k9s' configuration; by default, it is read where k9s reads it.
    """
    from core.api.local.settings import settings_file
    from core.cli.k9s.writing import write_settings

    try:
        conversion, file = _convert(directory), settings_file()
        redirected = _is_output(file)
        merge = write_settings(file, conversion) if write or redirected else None
    except Trouble as trouble:
        stop(FAILED, str(trouble))
    if as_json and not redirected:
        print_json(_record(conversion, merge))
    elif merge is None:
        _print(conversion)
    else:
        _report(conversion, merge, file, err=redirected)


def _convert(directory: Path | None) -> Conversion:
    from core.cli.k9s.conversion import convert
    from core.cli.k9s.files import Folders

    folders = Folders.within(directory) if directory else Folders.usual()
    conversion = convert(folders)
    if conversion.tables or conversion.read_only or conversion.theme or (folders.config / "config.yaml").exists():
        return conversion
    if conversion.left_out:
        stop(FAILED, *map(str, conversion.left_out), f"nothing in {folders.config} could be converted")
    stop(FAILED, f"there is no configuration of k9s in {folders.config}")


def _is_output(file: Path) -> bool:
    """Whether standard output goes into this file, as with `>>`; appended tables could clash with its own."""
    with suppress(OSError, ValueError):
        return os.path.samestat(os.fstat(sys.stdout.fileno()), file.stat())
    return False


def _print(conversion: Conversion) -> None:
    """Print only tables: at the end of another file, other settings would become fields of its last table."""
    from core.cli.k9s.merging import as_toml

    for omission in conversion.left_out:
        say(f"# {' '.join(str(omission).split())}")
    print_data(as_toml(conversion.tables))
    further = ['keymap = "k9s"']
    further += [f"read_only for {', '.join(conversion.read_only)}"] if conversion.read_only else []
    further += [f"the theme {conversion.theme['name']}"] if conversion.theme else []
    say(f"`gondolier k9s --write` merges this into your settings, with {' and '.join(further)}", err=True)


def _report(conversion: Conversion, merge: Merge, file: Path, *, err: bool) -> None:
    lines = [
        *(f"added {name}" for name in merge.added),
        *(f"updated {name}" for name in merge.replaced),
        *(f"{name} is left out: your settings have their own" for name in merge.kept),
        *map(str, conversion.left_out),
    ]
    counts = f"{len(merge.added)} added, {len(merge.replaced)} updated"
    lines.append(f"{file}: {counts}, {len(merge.kept) + len(conversion.left_out)} left out")
    lines += [f"the former settings are in {file.name}.bak"] if merge.replaced else []
    say("\n".join(lines), err=err)


def _record(conversion: Conversion, merge: Merge | None) -> dict[str, object]:
    left_out = [{"name": part.name, "file": str(part.file), "reason": part.reason} for part in conversion.left_out]
    record = {"settings": conversion.tables, "read_only": conversion.read_only, "theme": conversion.theme or None}
    written = merge and {"added": merge.added, "updated": merge.replaced, "kept": merge.kept}
    return {**record, "left_out": left_out, "written": written}
