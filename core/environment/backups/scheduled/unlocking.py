"""Opens small parts, of which the older ones may have an earlier passphrase. All functions here block."""

from __future__ import annotations

from collections.abc import Iterable
from functools import lru_cache

from core.environment.backups.importing import UnlockedExport
from core.environment.backups.scheduled.folder import Series, SmallPart
from core.store.export_file import WRONG_PASSPHRASE, ExportFile, verify_checksum
from core.support.errors import Refusal


def unlock_small_part(part: SmallPart, passphrase: str) -> UnlockedExport:
    """Raises `Refusal` if it is damaged, or the passphrase is wrong."""
    try:
        export = verify_checksum(part.file)
        # The name is not authenticated.
        if export.label is None or export.label.id != part.identity:
            raise Refusal("it belongs to another environment than its name says")
        return _unlocked(export, passphrase)
    except Refusal as refusal:
        if refusal.what == WRONG_PASSPHRASE:
            raise Refusal(WRONG_PASSPHRASE, fix="use the one of the document's `backups`") from None
        raise Refusal(f"{part.file}: {refusal.what}", fix=refusal.fix) from refusal


@lru_cache(maxsize=8)
def _unlocked(export: ExportFile, passphrase: str) -> UnlockedExport:
    """Deriving a key takes a third of a second, and many backups share a small part."""
    return UnlockedExport(export, passphrase)


def newest_small_part(series: Series, passphrase: str) -> UnlockedExport:
    """The newest one that is not damaged. Raises `Refusal` if there is none, or the passphrase is wrong."""
    for part in reversed(series.small_parts[1:]):
        try:
            return unlock_small_part(part, passphrase)
        except Refusal as refusal:
            if refusal.what == WRONG_PASSPHRASE:
                raise
    return unlock_small_part(series.small_parts[0], passphrase)


def first_unlocked(parts: Iterable[SmallPart], passphrase: str) -> tuple[SmallPart, UnlockedExport] | None:
    """The first of these that can be opened."""
    for part in parts:
        try:
            return part, unlock_small_part(part, passphrase)
        except Refusal:
            continue
    return None
