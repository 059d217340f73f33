"""Writes converted settings and the theme into the user's configuration directory."""

from __future__ import annotations

import shutil
from pathlib import Path

import tomlkit

from core.api.local.settings import replace_text
from core.cli.k9s.conversion import Conversion
from core.cli.k9s.merging import Merge, merged
from core.model.parsing.encoding import decode_text
from core.model.parsing.toml import parse_toml
from core.support.errors import Trouble


def write_settings(file: Path, conversion: Conversion) -> Merge:
    """Merge into the file; if that updates commands, a copy of it stays beside it.

    Raises:
        Trouble: the file is invalid or cannot be written; it is then as it was.
    """
    try:
        data = file.read_bytes() if file.exists() else b""
        parse_toml(data)
        merge = merged(decode_text(data), conversion)
        _write_theme(file.parent / "themes", conversion, merge)
        if merge.replaced:
            shutil.copy(file, file.with_name(f"{file.name}.bak"))
        if merge.added or merge.replaced:
            replace_text(file, merge.text)
    except OSError as error:
        raise Trouble(f"the settings cannot be written: {error.strerror}", where=error.filename or str(file)) from error
    except ValueError as error:
        raise Trouble(f"the settings cannot be read: {error}", where=str(file), fix="correct the file") from None
    return merge


def _write_theme(folder: Path, conversion: Conversion, merge: Merge) -> None:
    if not conversion.theme:
        return
    file, text = folder / f"{conversion.theme['name']}.toml", tomlkit.dumps(conversion.theme)
    if not file.exists():
        replace_text(file, text)
        merge.added.append(f"themes/{file.name}")
    elif file.read_bytes() != text.encode():
        merge.kept.append(f"themes/{file.name}")
