"""The one list of files and scheduled backups, and the choice of the backup that a user means."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, replace

from core.api.home.prompts import GivenPassphrase, Passphrase
from core.environment.backups.importing import UnlockedExport
from core.environment.backups.listing import ListedBackup, list_backups
from core.environment.backups.opening import reopen_backup, unlock_checked
from core.environment.backups.scheduled.finding import Entry, entries_by_home, entries_by_passphrase, own_passphrase
from core.environment.backups.scheduled.folder import (
    Series,
    all_series,
    names_scheduled_backup,
    parse_name,
    series_of,
    with_login,
)
from core.environment.backups.verification import verify_backup
from core.store.buckets.path import Location, is_directory
from core.store.export_file import FORMAT, WRONG_PASSPHRASE, verify_checksum
from core.store.store import Store
from core.support.errors import NotFound, Refusal, Trouble
from core.support.times import local_time


class Passphrases:
    """The passphrases for one command, which asks at most once, and only if it has to."""

    def __init__(self, store: Store, ask: Passphrase | None) -> None:
        self._store, self._ask = store, ask
        self._answer: str | None = None

    async def asked(self) -> str:
        """The user's; "" if there is none."""
        if self._answer is None:
            self._answer = await self._ask() if self._ask else ""
        return self._answer

    async def of_scheduled(self, environment: str) -> str:
        """The one that the user has given, or else the deployed document's, or else the one that is asked for."""
        own = "" if isinstance(self._ask, GivenPassphrase) else own_passphrase(self._store, environment)
        return own or await self.asked()

    async def of(self, backup: ListedBackup) -> str:
        return await (
            self.of_scheduled(backup.label.environment) if backup.scheduled and backup.label else self.asked()
        )


async def list_all(store: Store, places: Sequence[Location], passphrases: Passphrases) -> list[ListedBackup]:
    """The named backups, and those in the named directories; the newest first."""
    listed = [backup for place in places for backup in await _listed_at(store, with_login(store, place), passphrases)]
    unique = {backup.path: backup for backup in listed}
    return sorted(unique.values(), key=lambda backup: -backup.label.time if backup.label else 0)


async def _listed_at(store: Store, place: Location, passphrases: Passphrases) -> list[ListedBackup]:
    try:
        if await asyncio.to_thread(names_scheduled_backup, place):
            return await _named(store, place, passphrases)
        environments = await asyncio.to_thread(lambda: all_series(place) if is_directory(place) else [])
    except Trouble as trouble:
        return [ListedBackup(place, problem=str(trouble).removeprefix(f"{place}: "))]
    return [*await asyncio.to_thread(list_backups, [place]), *await _scheduled(store, environments, passphrases)]


async def _named(store: Store, name: Location, passphrases: Passphrases) -> list[ListedBackup]:
    environment, _ = parse_name(name.name) or ("", 0)
    listed = await _scheduled(store, await asyncio.to_thread(series_of, name.parent, environment), passphrases)
    named = [backup for backup in listed if backup.path == name] or [each for each in listed if each.label is None]
    return named[:1] or [ListedBackup(name, problem="there is no such backup")]


async def _scheduled(store: Store, environments: Sequence[Series], passphrases: Passphrases) -> list[ListedBackup]:
    """A wrong passphrase is a problem only if nothing could be listed: environments need not share theirs."""
    listed = [backup for series in environments for backup in await _of_series(store, series, passphrases)]
    if any(backup.label for backup in listed):
        return [replace(each, problem="", hidden=True) if each.problem == WRONG_PASSPHRASE else each for each in listed]
    return listed


async def _of_series(store: Store, series: Series, passphrases: Passphrases) -> list[ListedBackup]:
    unread = ListedBackup(series.keys_folder, scheduled=True)
    try:
        entries = await asyncio.to_thread(entries_by_home, store, series)
    except Trouble as trouble:
        return [replace(unread, problem=str(trouble))]
    if entries is None and not (passphrase := await passphrases.of_scheduled(series.environment)):
        return [replace(unread, hidden=True)]
    try:
        entries = await asyncio.to_thread(entries_by_passphrase, series, passphrase) if entries is None else entries
    except Trouble as trouble:
        return [replace(unread, problem=trouble.what if trouble.what == WRONG_PASSPHRASE else str(trouble))]
    return [*map(listed_entry, entries)]


def listed_entry(entry: Entry) -> ListedBackup:
    return ListedBackup(entry.name, entry.size, FORMAT, entry.label, scheduled=True)


@dataclass(frozen=True, slots=True)
class ChosenBackup:
    """An unlocked backup with its passphrase; `notes` say how it was chosen from a directory."""

    backup: UnlockedExport
    passphrase: str
    notes: tuple[str, ...] = ()


def is_single_file(place: Location) -> bool:
    """Whether a place is neither a directory nor the name of a scheduled backup. It blocks."""
    return not (names_scheduled_backup(place) or is_directory(place))


async def choose_backup(store: Store, place: Location, passphrase: Passphrase) -> ChosenBackup:
    """Unlock a file, a scheduled backup, or the newest complete backup of a directory that passes its verification.

    The passphrase of a file is asked for only if that is complete. Raises as `open_backup` does.
    """
    place, passphrases = with_login(store, place), Passphrases(store, passphrase)
    if await asyncio.to_thread(names_scheduled_backup, place):
        secret = await passphrases.of_scheduled((parse_name(place.name) or ("", 0))[0])
        return ChosenBackup(await asyncio.to_thread(unlock_checked, place, secret), secret)
    if await asyncio.to_thread(is_directory, place):
        return await _newest(place, await list_all(store, [place], passphrases), passphrases)
    export, secret = await asyncio.to_thread(verify_checksum, place), await passphrases.asked()
    return ChosenBackup(await asyncio.to_thread(unlock_checked, export, secret), secret)


async def _newest(directory: Location, listed: Sequence[ListedBackup], passphrases: Passphrases) -> ChosenBackup:
    candidates = restorable_backups(directory, listed)
    skipped = [f"{backup.path} is passed over: {backup.problem}" for backup in listed if backup.problem]
    for candidate in sorted(candidates, key=lambda each: not (each.label and each.label.is_complete)):
        passphrase = await passphrases.of(candidate)
        if problem := await asyncio.to_thread(_lasting_problem, candidate, passphrase):
            skipped.append(f"{candidate.path} is passed over: {problem}")
            continue
        backup = await asyncio.to_thread(reopen_backup, candidate.path, passphrase)
        return ChosenBackup(backup, passphrase, (*skipped, *_choice_notes(candidate, candidates)))
    if skipped:
        raise Refusal(f"no backup there can be restored: {'; '.join(skipped)}", where=str(directory))
    raise NotFound("there is no such file, and no backup in a directory of this name", where=str(directory))


def restorable_backups(directory: Location, listed: Sequence[ListedBackup]) -> list[ListedBackup]:
    """The backups with snapshots or volumes. Raises `Refusal` unless it is clear which of them is meant."""
    if unread := next((each for each in listed if each.problem and (each.scheduled or each.path == directory)), None):
        raise Refusal(unread.problem, where=str(unread.path))
    backups = [each for each in listed if each.label and each.label.is_restorable]
    newest = {each.label.environment: each.path for each in reversed(backups) if each.label}
    hidden = [each.path for each in listed if each.hidden]
    if len(newest) > 1:
        fix = f"name one, such as {' or '.join(map(str, newest.values()))}"
        raise Refusal(f"it has backups of {', '.join(newest)}", where=str(directory), fix=fix)
    if hidden and not any(each.scheduled for each in backups):
        raise Refusal(
            "its scheduled backups need their passphrase", where=str(directory), fix="give it, or name a file"
        )
    return backups


def _lasting_problem(candidate: ListedBackup, passphrase: str) -> str:
    """A store's passing fault or a wrong passphrase must not lead to older data, so a failure is checked again."""
    problem = verify_backup(candidate, passphrase).problem and verify_backup(candidate, passphrase).problem
    if problem == WRONG_PASSPHRASE:
        raise Refusal(problem, where=str(candidate.path), fix="use that of this backup, or name an older one")
    return problem


def _choice_notes(chosen: ListedBackup, candidates: Sequence[ListedBackup]) -> list[str]:
    assert chosen.label is not None
    later = (each for each in candidates[: candidates.index(chosen)] if each.label and not each.label.is_complete)
    notes = [f"{each.path} is passed over: it lacks volumes or a snapshot; name it to restore it" for each in later]
    kind = "complete backup" if chosen.label.is_complete else "backup"
    return [*notes[:1], f"the newest {kind} that can be restored is {chosen.path}, of {local_time(chosen.label.time)}"]
