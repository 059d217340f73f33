"""Lists and opens the scheduled backups in a folder. All functions here block."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass

from core.agent.backups.parts import Part
from core.environment.backups.importing import UnlockedExport
from core.environment.backups.scheduled.backup import (
    ScheduledBackup,
    document_in,
    label_of,
    later_keys,
    saving_components,
)
from core.environment.backups.scheduled.folder import Series, SmallPart, deployed_document, parse_name, series_of
from core.environment.backups.scheduled.reading import (
    Repositories,
    parts_at,
    passwords_at,
    passwords_in,
    read_at,
    times_of,
)
from core.environment.backups.scheduled.unlocking import first_unlocked, newest_small_part
from core.model.environment import Environment
from core.store.buckets.path import Location
from core.store.documents import parse_stored
from core.store.export_file import WRONG_PASSPHRASE, Label
from core.store.keys import keys_directory
from core.store.secrets import read_secret
from core.store.store import Store
from core.store.surroundings import COPIES, use_copies
from core.support.errors import NotFound, Refusal, Trouble
from core.support.times import local_time


@dataclass(frozen=True, slots=True)
class Entry:
    """A scheduled backup in a list; `size` is that of its data, much of which it shares with others."""

    name: Location
    size: int
    label: Label


def own_passphrase(store: Store, environment: str) -> str:
    """The passphrase of an environment's deployed document; "" if there is none, or it cannot be read."""
    with suppress(Trouble):
        if (declared := deployed_document(store, environment)) and declared.backups:
            use_copies(store.home, environment)
            return read_secret(declared.backups.passphrase)
    return ""


def entries_by_home(store: Store, series: Series) -> list[Entry] | None:
    """The backups of a series, read with the home's passwords; None if the home does not have its environment."""
    record, passwords = store.environments.get(series.environment), _home_passwords(store, series)
    if record is None or record.id != series.identity or not (record.document and passwords):
        return None
    return _entries(series, passwords, parse_stored(record.document, record.name))


def _home_passwords(store: Store, series: Series) -> dict[str, str]:
    return passwords_at(keys_directory(store.home, series.environment))


def entries_by_passphrase(series: Series, passphrase: str) -> list[Entry]:
    """The backups of a series. Raises `Refusal` if the passphrase is wrong."""
    newest = newest_small_part(series, passphrase)
    return _entries(series, passwords_in(newest.keys), document_in(newest))


def _entries(series: Series, passwords: dict[str, str], declared: Environment) -> list[Entry]:
    parts, entries = Repositories(series, passwords, declared.bundle).parts(), []
    for moment in times_of(parts):
        # A component that was removed is in no backup after its last part.
        components = {*saving_components(declared), *(part.component for part in parts if part.time >= moment)}
        chosen = parts_at(parts, sorted(components), moment)
        label = label_of(series, declared, moment, [part for part in parts if part.component in components])
        entries.append(Entry(series.name_at(moment), sum(map(_size, chosen)), label))
    return entries


def _size(part: Part) -> int:
    return sum(volume.size for volume in part.volumes) + (part.etcd.size if part.etcd else 0)


def open_scheduled(name: Location, passphrase: str) -> ScheduledBackup:
    """The backup of this name.

    Raises:
        NotFound: there is none.
        Refusal: the passphrase is wrong, or its small part is damaged.
        Trouble: the store or a repository cannot be read.
    """
    environment, moment = parse_name(name.name) or ("", 0)
    refusals = []
    for series in series_of(name.parent, environment):
        try:
            if backup := _open_in(series, moment, passphrase):
                return backup
        except Refusal as refusal:
            if refusal.what != WRONG_PASSPHRASE:
                raise
            refusals.append(refusal)
    fix = f"`gondolier backups {name.parent}` lists them"
    raise next(iter(refusals), NotFound("there is no such backup", where=str(name), fix=fix))


def _open_in(series: Series, moment: int, passphrase: str) -> ScheduledBackup | None:
    _, known = first_unlocked(series.since(moment)[:1], passphrase) or (None, newest_small_part(series, passphrase))
    newest = first_unlocked(series.small_parts[-1:], passphrase)
    passwords = passwords_in(known.keys) | (passwords_in(newest[1].keys) if newest else {})
    repositories = Repositories(series, passwords, document_in(known).bundle)
    if moment not in times_of(parts := repositories.parts()):
        return None
    return _assembled(repositories, parts, moment, passphrase)


def _assembled(repositories: Repositories, parts: Sequence[Part], moment: int, passphrase: str) -> ScheduledBackup:
    series = repositories.series
    candidates = series.since(read_at(parts, moment))
    if (unlocked := first_unlocked(candidates, passphrase)) is None:
        raise Refusal(WRONG_PASSPHRASE, fix="use the present one of the document's `backups`")
    chosen, small_part = unlocked
    added = _added_keys(small_part, series.since(chosen.time)[1:], passphrase)
    backup = ScheduledBackup(small_part, added, repositories, parts, moment)
    if chosen != candidates[0]:
        cause = "those of its own time have another passphrase, or are damaged"
        backup.notes = [*backup.notes, f"the backup gets the document and keys of {local_time(chosen.time)}: {cause}"]
    return backup


def _added_keys(small_part: UnlockedExport, later: Sequence[SmallPart], passphrase: str) -> dict[str, bytes]:
    """Keys from the next small part, and the operator's secrets from the newest, as a home would have them."""
    added: dict[str, bytes] = {}
    if following := first_unlocked(later[:1], passphrase):
        clusters = [cluster.name for cluster in document_in(small_part).clusters()]
        added |= later_keys(small_part.keys, following[1].keys, clusters)
    if newest := first_unlocked(later[-1:], passphrase):
        added |= {name: content for name, content in newest[1].keys.items() if name.startswith(COPIES)}
    return added
