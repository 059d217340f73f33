"""Reads the parts that machines have written, with a restic on this computer. All functions here block."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from functools import lru_cache
from pathlib import Path

from core.agent.backups.parts import Part, backup_at, backup_times
from core.agent.backups.restic import Restic, ResticError
from core.agent.backups.settings import Repository
from core.environment.backups.scheduled.folder import Series, files_if_any
from core.environment.backups.scheduled.local_restic import local_restic
from core.environment.backups.scheduled.repositories import password_file
from core.store.buckets.client import configured_login, demanded_region
from core.store.buckets.path import Location
from core.support.errors import Trouble

Passwords = Mapping[str, str]
"""The password of each component's repository."""


def passwords_in(keys: Mapping[str, bytes]) -> dict[str, str]:
    """The passwords among an environment's private files."""
    return {
        Path(name).stem: content.decode()
        for name, content in keys.items()
        if Path(name) == password_file(Path(), Path(name).stem)
    }


def passwords_at(keys_directory: Path) -> dict[str, str]:
    """The passwords that a home has."""
    pattern = password_file(keys_directory, "*")
    return {file.stem: file.read_bytes().decode() for file in sorted(pattern.parent.glob(pattern.name))}


@dataclass(frozen=True, slots=True)
class Repositories:
    """The repositories of a series whose passwords are known; `bundle` is where restic may come from."""

    series: Series
    passwords: Passwords
    bundle: str | None = None

    def parts(self) -> list[Part]:
        """The complete parts of the series. Raises `Trouble` if a repository cannot be read."""
        parts = (part for component in self.passwords for part in self._parts_of(component))
        return [part for part in parts if part.identity == self.series.identity]

    def _parts_of(self, component: str) -> Sequence[Part]:
        place = self.series.repository(component)
        snapshots = tuple(file.name for file in files_if_any(place / "snapshots"))
        return _parts(place, self.passwords[component], self.bundle, snapshots) if snapshots else ()

    @contextmanager
    def restic(self, component: str) -> Iterator[Restic]:
        """restic for a component's repository; its errors in the block become a `Trouble`."""
        with _restic(self.series.repository(component), self.passwords[component], self.bundle) as restic:
            yield restic


@lru_cache(maxsize=32)
def _parts(place: Location, password: str, bundle: str | None, snapshots: tuple[str, ...]) -> Sequence[Part]:
    """The console asks again and again. A snapshot's name is its hash, so the same names mean the same parts."""
    with _restic(place, password, bundle) as restic:
        return restic.parts()


@contextmanager
def _restic(place: Location, password: str, bundle: str | None) -> Iterator[Restic]:
    try:
        yield Restic(_repository(place, password), _program(bundle))
    except ResticError as error:
        raise Trouble(f"the repository {place} cannot be read: {error}") from error


@lru_cache(maxsize=4)
def _program(bundle: str | None) -> str:
    return local_restic(bundle)


def _repository(place: Location, password: str) -> Repository:
    """It is read where it was found, which need not be where the machines have written it."""
    if isinstance(place, Path):
        return Repository(f"local:{place.absolute()}", password)
    login = place.login or configured_login(place)
    variables = {
        "AWS_ACCESS_KEY_ID": login.access_key_id,
        "AWS_SECRET_ACCESS_KEY": login.secret_access_key,
        "AWS_SESSION_TOKEN": login.token,
        "AWS_DEFAULT_REGION": login.region and (demanded_region(place.bucket, f"{place.key}/", login) or login.region),
    }
    url = f"s3:{login.endpoint.rstrip('/')}/{place.bucket}/{place.key}"
    return Repository(url, password, {name: value for name, value in variables.items() if value}, login.ca)


def parts_at(parts: Sequence[Part], components: Sequence[str], time: int) -> list[Part]:
    """What the backup of a time has of these components."""
    return backup_at([part for part in parts if part.component in components], time)


def read_at(parts: Sequence[Part], time: int) -> float:
    """When the machines began to read the backup of a time: later than that if they were off or busy."""
    return min((part.read for part in parts if part.time == time), default=time)


def times_of(parts: Sequence[Part]) -> list[int]:
    """The times of the backups, the newest first."""
    return sorted(backup_times(parts), reverse=True)
