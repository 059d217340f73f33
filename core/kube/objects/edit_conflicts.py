"""Merges concurrent edits of an object, ignoring the fields that the server sets."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from core.model.parsing.three_way_merge import merge

_SERVER_METADATA = ("resourceVersion", "generation", "managedFields", "creationTimestamp")
"""The metadata fields that the server sets; like the status, they are never edits of a user."""


def merge_edits(base: dict[str, Any], ours: dict[str, Any], theirs: dict[str, Any]) -> dict[str, Any] | None:
    """`theirs` with the changes of `ours`, None if both changed the same field differently."""
    outcome = merge(_with_server_fields(base, theirs), _with_server_fields(ours, theirs), theirs)
    merged: dict[str, Any] = outcome.data
    return None if outcome.collisions else merged


def align_server_fields(
    base: dict[str, Any], ours: dict[str, Any], theirs: dict[str, Any]
) -> tuple[dict[str, Any], dict[str, Any]]:
    """`base` and `ours` with the server's fields from `theirs`, so that only edits of users differ.

    An edited status is kept, because some kinds use the status for ordinary data.
    """
    names = ("status",) if ours.get("status") == base.get("status") else ()
    return _with_server_fields(base, theirs, names), _with_server_fields(ours, theirs, names)


def _with_server_fields(
    side: dict[str, Any], theirs: dict[str, Any], names: Sequence[str] = ("status",)
) -> dict[str, Any]:
    """One side with the current values of the fields that the server sets."""
    metadata = _copy_fields(side.get("metadata", {}), theirs.get("metadata", {}), _SERVER_METADATA)
    return _copy_fields(side | {"metadata": metadata}, theirs, names)


def _copy_fields(manifest: dict[str, Any], source: dict[str, Any], names: Sequence[str]) -> dict[str, Any]:
    """An object with these fields copied from another one, in their original order."""
    copied = {key: source.get(key) if key in names else value for key, value in manifest.items()}
    copied |= {key: source[key] for key in names if key in source}
    return {key: value for key, value in copied.items() if key not in names or key in source}
