"""Newer version tables: a file of a later release, accepted by its SHA-256 and kept in the home directory.

A table says which versions belong together, nothing else. Where programs are published and how they are verified stays
with this program, and so does what a new minor version needs. A wrong table could therefore only select other releases
of the same publishers, and a digest from the page that offers the table is enough to trust it: there is no signing key
that could be lost or stolen.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

import yaml

from core.api.home.versions import NewerVersion
from core.machines.artifacts.table import Removal, VersionTable, version_table
from core.model.schema.versions import minor_of, version_order
from core.store.keys import read_private, write_private
from core.support.errors import Refusal

FILE = "versions.yaml"
MAX_BYTES = 1_000_000

_VERSION = re.compile(r"[0-9]+(\.[0-9]+)+(-[0-9a-z]+)?")


def effective_table(home: Path) -> VersionTable:
    """The built-in table, with the newer versions of the home directory's.

    Raises:
        Refusal: the home directory's table is damaged.
    """
    content = read_private(home / FILE)
    if content is None:
        return version_table()
    try:
        return _merged(version_table(), read_update(content, version_table()))
    except Refusal as refusal:
        fix = "delete this file: the built-in table is used without it"
        raise Refusal(refusal.what, where=str(home / FILE), fix=fix) from None


def accept_update(home: Path, content: bytes, digest: str) -> None:
    """Keep a table in the home directory if it has the SHA-256 that the user was told.

    Raises:
        Refusal: it has another one, or none was named.
    """
    if not digest:
        raise Refusal("this table is not verified", fix="add --sha256 with the digest that its publisher states")
    if hashlib.sha256(content).hexdigest() != digest.lower():
        raise Refusal("the table does not have this SHA-256", fix="download it again, and compare the digest's source")
    write_private(home / FILE, content)


def list_newer(known: VersionTable, content: bytes) -> list[NewerVersion]:
    """What a table would bring.

    Raises:
        Refusal: it is damaged, or older than the known one.
    """
    update = read_update(content, known)
    changes = [
        NewerVersion(minor, name, known.minors[minor][name], version)
        for minor, row in update.minors.items()
        for name, version in row.items()
        if version != known.minors[minor][name]
    ]
    for change in changes:
        if version_order(change.after) < version_order(change.before):
            what = f"this table is older: {change.component} {change.after} for Kubernetes {change.minor}"
            raise Refusal(f"{what}, and {change.before} is known")
    return changes


def read_update(content: bytes, known: VersionTable) -> VersionTable:
    """The rows of a table for the minor versions that this program supports, and their removals.

    Raises:
        Refusal: it is no version table, or incomplete.
    """
    if len(content) > MAX_BYTES:
        raise Refusal("this is no version table: it is too long")
    try:
        found = yaml.safe_load(content)
    except (yaml.YAMLError, UnicodeDecodeError, RecursionError) as error:
        raise Refusal(f"this is no version table: {str(error).splitlines()[0]}") from None
    listed = found.get("kubernetes") if isinstance(found, dict) else None
    if not isinstance(listed, dict):
        raise Refusal("this is no version table: it has no `kubernetes`")
    rows = {minor: _row(minor, row, known.minors[minor]) for minor, row in listed.items() if minor in known.minors}
    return replace(known, minors=rows, removals=dict(_removals(found.get("removals"), rows)))


def _row(minor: str, row: Any, known: Mapping[str, str]) -> dict[str, str]:
    if not isinstance(row, dict) or not known.keys() <= row.keys():
        raise Refusal(f"the table is incomplete: Kubernetes {minor} needs {', '.join(known)}")
    for name in known:
        if not isinstance(row[name], str) or not _VERSION.fullmatch(row[name]):
            raise Refusal(f"the table has no valid version of {name} for Kubernetes {minor}: {row[name]!r}")
    if minor_of(row["kubernetes"]) != minor:
        raise Refusal(f"the table has Kubernetes {row['kubernetes']} for {minor}")
    return {name: row[name] for name in known}


def _removals(found: Any, rows: Mapping[str, object]) -> Iterator[tuple[str, tuple[Removal, ...]]]:
    """The removals of the rows' minors; a table without them is accepted."""
    for minor, listed in found.items() if isinstance(found, dict) else ():
        if minor in rows:
            try:
                yield minor, tuple(Removal(str(one["what"]), str(one["source"])) for one in listed)
            except (TypeError, KeyError):
                raise Refusal(f"the table's removals for Kubernetes {minor} are not valid") from None


def _merged(known: VersionTable, update: VersionTable) -> VersionTable:
    """The newest version of each component in both tables: a later program may have a newer table built in."""
    minors = {
        minor: {
            name: max(version, update.minors.get(minor, row)[name], key=version_order) for name, version in row.items()
        }
        for minor, row in known.minors.items()
    }
    return replace(known, minors=minors, removals={**known.removals, **update.removals})
