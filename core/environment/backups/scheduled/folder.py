"""What scheduled backups put into a folder, by name, and the login to a document's bucket. It needs no passphrase."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path

from core.cluster.spec.trusted_authorities import read_authorities
from core.model.environment import Environment
from core.model.schema.duties import Backups
from core.store.buckets.client import StoreLogin, demanded_region
from core.store.buckets.path import BucketPath, Location, files_in, folders_in, location
from core.store.documents import parse_stored
from core.store.secrets import read_secret
from core.store.store import Store
from core.store.surroundings import surroundings, use_copies
from core.support.errors import Trouble

_KEYS, _REPOSITORIES = ".keys", ".restic"
_BACKUP = re.compile(r"(?P<environment>.+)-(?P<time>\d{8}T\d{6}Z)")
_SMALL_PART = re.compile(r"(?P<time>\d{8}T\d{6}\.\d{6}Z)-(?P<identity>[\w-]+)\.export")
_SECONDS, _MICROSECONDS = "%Y%m%dT%H%M%SZ", "%Y%m%dT%H%M%S.%fZ"


@dataclass(frozen=True, slots=True)
class SmallPart:
    """An export of the environment with the id `identity`, which is in force from `time` until the next one."""

    file: Location
    time: float
    identity: str


@dataclass(frozen=True, slots=True)
class Series:
    """The scheduled backups of one environment in a folder, with its small parts, the oldest first."""

    folder: Location
    environment: str
    identity: str
    small_parts: tuple[SmallPart, ...]

    @property
    def keys_folder(self) -> Location:
        return self.folder / f"{self.environment}{_KEYS}"

    def repository(self, component: str) -> Location:
        return self.folder / f"{self.environment}{_REPOSITORIES}" / component

    def name_at(self, time: float) -> Location:
        """The name of a backup, at which there is no file."""
        return self.folder / f"{self.environment}-{datetime.fromtimestamp(time, UTC):{_SECONDS}}"

    def next_small_part(self, now: float) -> SmallPart:
        """It follows the others, whatever the clocks said when those were written."""
        time = max([now, *(part.time + 0.001 for part in self.small_parts)])
        name = f"{datetime.fromtimestamp(time, UTC):{_MICROSECONDS}}-{self.identity}.export"
        return SmallPart(self.keys_folder / name, time, self.identity)

    def since(self, time: float) -> Sequence[SmallPart]:
        """The small part that was in force at a time, or else the first, and all later ones."""
        return self.small_parts[max(0, sum(part.time <= time for part in self.small_parts) - 1) :]


def parse_name(name: str) -> tuple[str, int] | None:
    """The environment and the time in the name of a scheduled backup; None for any other name."""
    match = _BACKUP.fullmatch(name)
    time = _parse_time(match["time"], _SECONDS) if match else None
    return (match["environment"], int(time)) if match and time is not None else None


def names_scheduled_backup(place: Location) -> bool:
    """Whether a place stands for a scheduled backup. A file or a local directory of such a name does not."""
    return parse_name(place.name) is not None and not place.exists()


def _parse_time(text: str, pattern: str) -> float | None:
    with suppress(ValueError):
        return datetime.strptime(text, pattern).replace(tzinfo=UTC).timestamp()
    return None


def all_series(folder: Location) -> list[Series]:
    """The series of all environments in a folder."""
    names = [inner.name.removesuffix(_KEYS) for inner in folders_in(folder) if inner.name.endswith(_KEYS)]
    return [series for name in names for series in series_of(folder, name)]


def series_of(folder: Location, environment: str) -> list[Series]:
    """The series of each environment that has had this name, the latest first."""
    parts = [*_small_parts(folder / f"{environment}{_KEYS}")]
    return [
        Series(folder, environment, identity, tuple(part for part in parts if part.identity == identity))
        for identity in dict.fromkeys(part.identity for part in reversed(parts))
    ]


def _small_parts(keys: Location) -> Iterator[SmallPart]:
    for file in files_if_any(keys):
        if (match := _SMALL_PART.fullmatch(file.name)) and (time := _parse_time(match["time"], _MICROSECONDS)):
            yield SmallPart(file, time, match["identity"])


def files_if_any(directory: Location) -> list[Location]:
    """The files in a directory, which need not exist."""
    return [] if isinstance(directory, Path) and not directory.is_dir() else files_in(directory)


def deployed_document(store: Store, environment: str) -> Environment | None:
    """The deployed document of an environment of this home, if it has scheduled backups."""
    record = store.environments.get(environment)
    # Most documents need not be parsed for this.
    if record is None or "backups" not in (record.document or ""):
        return None
    declared = parse_stored(record.document or "", environment)
    return declared if declared.backups else None


def bucket_of(backups: Backups) -> BucketPath:
    """A document's folder with its login. Raises `Refusal` if a secret or the authority cannot be read."""
    authority = read_authorities(backups.ca, "the store").decode() if backups.ca else ""
    key_id, key = (read_secret(secret).strip() for secret in (backups.access_key_id, backups.secret_access_key))
    folder = location(backups.bucket)
    assert isinstance(folder, BucketPath), "the document was checked"
    return replace(folder, login=StoreLogin(backups.store_url, backups.region or "", authority, key_id, key))


def with_login(store: Store, place: Location) -> Location:
    """The place with the login of a deployed document in whose folder it is; else the AWS settings apply.

    They also apply if they name another endpoint, or if that document's secrets cannot be read. On a server, no
    environment uses another one's document.
    """
    if not isinstance(place, BucketPath) or place.login or not surroundings().is_own:
        return place
    for record in store.environments.list():
        with suppress(Trouble):
            declared = deployed_document(store, record.name)
            if declared and declared.backups and _contains(declared.backups, place):
                use_copies(store.home, record.name)
                return replace(place, login=bucket_of(declared.backups).login)
    return place


def _contains(backups: Backups, place: BucketPath) -> bool:
    endpoint = os.environ.get("AWS_ENDPOINT_URL", "").rstrip("/")
    return f"{place}/".startswith(f"{backups.bucket}/") and endpoint in ("", backups.store_url)


def other_region(backups: Backups) -> str:
    """The region that the bucket demands in place of the document's, or "". It blocks, and raises as `request` does."""
    folder = bucket_of(backups)
    assert folder.login is not None
    return demanded_region(folder.bucket, f"{folder.key}/".lstrip("/"), folder.login)
