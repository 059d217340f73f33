"""Finds out whether the schema of a chart's values makes Helm read a file or a URL.

Helm follows such references while it renders (helm/helm, pkg/chart/common/util/jsonschema.go).
"""

from __future__ import annotations

import io
import json
import re
import zlib
from pathlib import Path
from typing import IO, Any

from core.support.tar import tarfile

_BUILT_IN = re.compile(r"https?://json-schema\.org/(draft-0[467]/|draft/(2019-09|2020-12)/)?schema#?")
"""The dialects that Helm knows without loading them."""

_MOST_BYTES, _MOST_LEVELS = 32 << 20, 8
"""The limits of size and nesting. Anything larger or deeper is not examined, and counts as referring outside."""


def refers_outside(archive: Path) -> bool:
    """Whether a schema of the chart or of a dependency may refer to anything but itself."""
    try:
        with archive.open("rb") as file:
            return _archive_refers_outside(file, 0)
    except (tarfile.TarError, zlib.error, EOFError, OSError, ValueError, RecursionError):
        return True


def _archive_refers_outside(file: IO[bytes], level: int) -> bool:
    size = 0
    with tarfile.open(fileobj=file, mode="r|gz") as archive:
        for member in archive:
            size += member.size
            if size > _MOST_BYTES >> level or level > _MOST_LEVELS:
                return True
            if member.name.endswith((".tgz", "values.schema.json")) and _member_refers_outside(archive, member, level):
                return True
    return False


def _member_refers_outside(archive: Any, member: Any, level: int) -> bool:
    if not member.isfile():
        return True
    content = archive.extractfile(member).read()
    if member.name.endswith(".tgz"):
        return _archive_refers_outside(io.BytesIO(content), level + 1)
    fields: list[tuple[str, Any]] = []
    json.loads(content, object_pairs_hook=fields.extend)
    return any(_is_outside(key, value) for key, value in fields if isinstance(value, str))


def _is_outside(key: str, value: str) -> bool:
    if key == "$schema":
        return not _BUILT_IN.fullmatch(value)
    return key in ("$ref", "$dynamicRef", "$recursiveRef") and not value.startswith("#")
