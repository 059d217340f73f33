"""Keeps the bucket's small part up to date, during and after runs, and deletes those that no backup needs."""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import asynccontextmanager, suppress

from core.agent.backups.parts import Part
from core.engine.step import Change, Report, Step
from core.engine.witness import Show, Verdict, Witness
from core.environment.backups.named_secrets import lacking
from core.environment.backups.scheduled.folder import Series, SmallPart, bucket_of, deployed_document, series_of
from core.environment.backups.scheduled.layers import prune_layers
from core.environment.backups.scheduled.reading import Repositories, passwords_at, passwords_in, read_at
from core.environment.backups.scheduled.repositories import backups_of, generate_password, password_file
from core.environment.backups.scheduled.small_part import (
    essential_content,
    is_settled,
    last_written,
    present_content,
    record_failure,
    write_small_part,
)
from core.environment.backups.scheduled.unlocking import newest_small_part
from core.model.environment import Environment
from core.model.phases import Phase
from core.store.keys import keys_directory, write_private
from core.store.secrets import read_secret
from core.store.store import Store
from core.support.errors import Refusal, Trouble

_IN_PROGRESS_SECONDS = 86400
"""For this long after its successor, a small part stays for a backup that machines may still be writing."""
_RETRY_SECONDS = 60


async def keep_small_part(store: Store, environment: str, report: Report, *, prune: bool = False) -> None:
    """Write a small part if the bucket's newest lacks something; then, or with `prune`, delete the unneeded ones.

    A failure is a warning, and a condition while a small part is due. The caller has made sure that this home owns the
    machines.
    """
    if (declared := deployed_document(store, environment)) is None:
        return
    try:
        written = await asyncio.to_thread(_write_if_due, store, declared)
    except (Trouble, OSError) as trouble:
        report(_failure(store, declared, trouble), "warning")
        return
    if written:
        report(f"the keys and records that scheduled backups need are in {written.file}")
        for text in lacking(store, environment):
            report(f"a restore on another computer also needs {text}")
    try:
        await asyncio.to_thread(_prune, store, declared) if written or prune else None
    except (Trouble, OSError) as trouble:
        report(f"older keys stay in the bucket, even if no backup needs them: {trouble}", "warning")


def _is_due(store: Store, declared: Environment) -> bool:
    written = last_written(store, declared.name)
    has_settled = is_settled(store, declared.name) and not written.settled
    return has_settled or bool(written.failure) or not written.content.has_all_of(present_content(store, declared))


def _write_if_due(store: Store, declared: Environment) -> SmallPart | None:
    series = _own_series(store, declared)
    is_newest = [part.file.name for part in series.small_parts[-1:]] == [last_written(store, declared.name).name]
    if is_newest and not _is_due(store, declared):
        return None
    # Recorded first, because only the bucket may show that one is due.
    record_failure(store, declared.name, "writing them was interrupted")
    return _write(store, declared)


def _write(store: Store, declared: Environment) -> SmallPart:
    provide_passwords(store, declared)
    return write_small_part(store, declared, _own_series(store, declared))


def _failure(store: Store, declared: Environment, trouble: Exception) -> str:
    """Record a failure if a small part is due, and return the warning."""
    if not _is_due(store, declared):
        return f"the bucket of scheduled backups cannot be checked: {trouble}"
    record_failure(store, declared.name, str(trouble))
    return f"the bucket lacks the present keys and records, without which backups may not be restorable: {trouble}"


def _own_series(store: Store, declared: Environment) -> Series:
    folder, identity = bucket_of(backups_of(declared)), store.environments.require(declared.name).id
    own = (series for series in series_of(folder, declared.name) if series.identity == identity)
    return next(own, Series(folder, declared.name, identity, ()))


def provide_passwords(store: Store, declared: Environment) -> None:
    """Give each component its repository's password: the one that the bucket has, or else a new one.

    A repository outlives its environment, and a home that comes from an old backup lacks the later passwords.
    """
    keys = keys_directory(store.home, declared.name)
    components = [component.name for component in (*declared.clusters(), *declared.hosts())]
    if all(password_file(keys, component).exists() for component in components):
        return
    for component, password in passwords_in_bucket(declared).items():
        if not password_file(keys, component).exists():
            write_private(password_file(keys, component), password.encode())
    for component in components:
        generate_password(keys, component)


def passwords_in_bucket(declared: Environment) -> dict[str, str]:
    """The passwords of the environments that have had this name and this passphrase, by component."""
    backups, passwords = backups_of(declared), dict[str, str]()
    for series in series_of(bucket_of(backups), declared.name):
        with suppress(Refusal):
            passwords = {**passwords_in(newest_small_part(series, read_secret(backups.passphrase)).keys), **passwords}
    return passwords


def _prune(store: Store, declared: Environment) -> None:
    series, now = _own_series(store, declared), time.time()
    if unneeded_small_parts(series, (), now):
        passwords = passwords_at(keys_directory(store.home, declared.name))
        unneeded = unneeded_small_parts(series, Repositories(series, passwords, declared.bundle).parts(), now)
        for part in unneeded:
            part.file.unlink()
        prune_layers(series, [part for part in series.small_parts if part not in unneeded])


def unneeded_small_parts(series: Series, parts: Sequence[Part], now: float) -> list[SmallPart]:
    """All but the recent ones, and for each backup the one that was in force and the next."""
    needed = {*series.since(now - _IN_PROGRESS_SECONDS)}
    for moment in {read_at(parts, part.time) for part in parts}:
        needed.update(series.since(moment)[:2])
    return [part for part in series.small_parts if part not in needed]


class KeysFirst:
    """Implements `Witness` around another one: new keys go to the bucket before a step brings them to a machine.

    So a run that is killed leaves no backup without its keys. Nothing is written before a machine has the service.
    """

    def __init__(self, store: Store, environment: str, inner: Witness) -> None:
        self._store, self._environment, self._inner = store, environment, inner
        self._turn, self._retry_at = asyncio.Lock(), 0.0

    @asynccontextmanager
    async def watching(self, report: Report, show: Show) -> AsyncIterator[None]:
        self._report, self._declared = report, deployed_document(self._store, self._environment)
        await self._attempt(provide_passwords)
        async with self._inner.watching(report, show):
            yield

    def look(self) -> None:
        self._inner.look()

    @asynccontextmanager
    async def applying(self, step: Step, changes: Sequence[Change]) -> AsyncIterator[None]:
        await self._catch_up(step)
        async with self._inner.applying(step, changes):
            yield
        # A step may generate a credential and hand it to an application in one go.
        await self._catch_up(step)

    async def conclude(self, impatient: asyncio.Event) -> Verdict:
        return await self._inner.conclude(impatient)

    async def _catch_up(self, step: Step) -> None:
        if self._declared is None:
            return
        async with self._turn:
            written = last_written(self._store, self._environment)
            if not (written.name or step.phase is Phase.BACKUP_AGENT):
                return
            if not written.content.has_essentials_of(essential_content(self._store, self._declared)):
                await self._attempt(_write)

    async def _attempt(self, work: Callable[[Store, Environment], object]) -> None:
        """A store that is away must not hold up every step."""
        if self._declared is None or time.monotonic() < self._retry_at:
            return
        try:
            await asyncio.to_thread(work, self._store, self._declared)
        except (Trouble, OSError) as trouble:
            self._retry_at = time.monotonic() + _RETRY_SECONDS
            self._report(_failure(self._store, self._declared, trouble), "warning")
