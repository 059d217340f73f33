"""The record of a pod's or container's versions in the home: which, since when, by whom, and their data's copy."""

from __future__ import annotations

import hashlib
import time
from collections.abc import Mapping
from typing import Any

import msgspec

from core.model.ports.connections import Unit
from core.store.store import Store
from core.support.decodable import decodable

KEPT_VERSIONS = 20

_VERSIONS, _TRIAL, _REQUEST = "deployed-versions", "version-on-trial", "roll-back"
_KEPT_COPY, _TAKING_BACK = "kept-copy", "taking-back"
_NEW_PINS, _DATA_REQUEST = "new-pins", "roll-back-data"


def same_images(first: Mapping[str, str], second: Mapping[str, str]) -> bool:
    return sorted(first.values()) == sorted(second.values())


class Version(msgspec.Struct, frozen=True):
    """A version; the document of the deployment with the number `run` declares it.

    `images` are by application, and `since` is in seconds since the epoch. A roll-back leads to the `previous` number.
    `pins` are the digests that its tags stand for, by image. Before a rename, it was `declared_as` another unit.
    """

    digest: str
    images: dict[str, str]
    run: int
    since: float
    by: str
    number: int = 0
    previous: int = 0
    was_watched: bool = False
    pins: dict[str, str] = {}
    declared_as: tuple[str, str] | None = None


class Copy(msgspec.Struct, frozen=True):
    """The data that the version with these `images` had in its `claims` at a `time`.

    While the version with the number `offered_with` is the current one, a roll-back takes back only this data.
    """

    images: dict[str, str]
    claims: tuple[str, ...]
    place: int
    time: float
    offered_with: int = 0

    @property
    def stamp(self) -> str:
        return f"{self.time:.6f}"

    def written_by(self, images: Mapping[str, str]) -> bool:
        """Whether a version with these images has written the data, whatever its applications were called."""
        return same_images(self.images, images)


class Trial(msgspec.Struct, frozen=True):
    """A version that has not passed yet, and the `copy` that was made for it.

    With `has_fallback`, the one before is worth going back to. With `keeps_older_copy`, its own is not kept afterwards.
    """

    version: Version
    has_fallback: bool
    keeps_older_copy: bool = False
    has_started: bool = False
    copy: Copy | None = None


class Target(msgspec.Struct, frozen=True):
    """The version that a roll-back leads to, whether it takes the kept copy, and the `jobs` that have run since."""

    version: Version
    takes_data: bool
    jobs: tuple[str, ...] = ()


class VersionRecord:
    """The versions of one unit, oldest first."""

    def __init__(self, store: Store, environment: str, unit: Unit) -> None:
        self.store, self.environment, self.unit = store, environment, unit

    @property
    def versions(self) -> list[Version]:
        return msgspec.convert(self._read(_VERSIONS) or [], decodable(list[Version]))

    @property
    def current(self) -> Version | None:
        """The last version that was installed without failing."""
        return next(reversed(self.versions), None)

    @property
    def trial(self) -> Trial | None:
        return msgspec.convert(self._read(_TRIAL), decodable(Trial | None))

    @property
    def has_worked(self) -> bool:
        """Whether the current version is known to have become ready."""
        if (current := self.current) is None:
            return False
        runs = self.store.deployments.list(self.environment)
        return current.was_watched or any(run.state == "succeeded" and run.number >= current.run for run in runs)

    def new_version(self, digest: str, images: Mapping[str, str]) -> Version:
        """The version that the active run installs."""
        return Version(digest, dict(images), self._run_number(), time.time(), self.store.caller)

    def _run_number(self) -> int:
        return run.number if (run := self.store.deployments.latest(self.environment)) else 0

    @property
    def new_pins(self) -> dict[str, str]:
        """The digests of the tags that the active run ships, or an interrupted one. Those of a failed one are void."""
        stored = self._read(_NEW_PINS)
        return stored["pins"] if stored and (stored["run"] == self._run_number() or self.trial) else {}

    def pin(self, image: str, digest: str) -> None:
        """Note the digest of a tag, for the current version if that has the tag."""
        versions = self.versions
        if versions and image in versions[-1].images.values() and self.returns_to is None:
            pinned = msgspec.structs.replace(versions[-1], pins=versions[-1].pins | {image: digest})
            self._write(_VERSIONS, [*versions[:-1], pinned])
        else:
            self._write(_NEW_PINS, {"run": self._run_number(), "pins": self.new_pins | {image: digest}})

    def note_unrecorded(self, digest: str, images: Mapping[str, str]) -> None:
        """Begin the record with the version that an earlier release has installed, as of its last success."""
        if self.versions:
            return
        succeeded = (run for run in self.store.deployments.list(self.environment) if run.state == "succeeded")
        if run := next(succeeded, None):
            self.accept(Version(digest, dict(images), run.number, run.started, run.owner))

    def inherit(self, former: VersionRecord) -> None:
        """Go on with the versions and the copy that the unit had under its former name."""
        with self.store.transaction():
            self._write(_VERSIONS, former._for_heir())
            self.set_kept_copy(former.kept_copy)
            self.set_trial(None)

    def has_inherited(self, former: VersionRecord) -> bool:
        return [each.since for each in self.versions] == [each.since for each in former.versions]

    def _for_heir(self) -> list[Version]:
        return [msgspec.structs.replace(each, declared_as=each.declared_as or self.unit) for each in self.versions]

    def set_trial(self, trial: Trial | None) -> None:
        self._write(_TRIAL, trial)

    def accept(self, version: Version) -> None:
        """Make a version the current one, and end the trial."""
        versions = self.versions
        last = versions[-1].number if versions else 0
        if not versions or versions[-1].digest != version.digest:
            previous = target.previous if (target := self.returns_to) else last
            versions.append(msgspec.structs.replace(version, number=last + 1, previous=previous))
        with self.store.transaction():
            self._write(_VERSIONS, versions[-KEPT_VERSIONS:])
            self._write(_REQUEST, None)
            self._write(_DATA_REQUEST, None)
            self.set_trial(None)

    @property
    def returns_to(self) -> Version | None:
        """The version to which an unfinished roll-back leads, as long as the document is the one that it wrote."""
        request = self._request(_REQUEST)
        return next((version for version in self.versions if request and version.number == request["to"]), None)

    @property
    def requested_copy(self) -> Copy | None:
        """The copy that an unfinished roll-back has yet to take, unless a restore has brought other data since."""
        request = self._request(_DATA_REQUEST)
        copy = self.kept_copy if request else None
        return copy if copy and copy.stamp == request["stamp"] and not self._is_restored(request["since"]) else None

    def request_roll_back(self, target: Target, document: str) -> None:
        """Store all that a later run needs to finish the roll-back which deploys this document."""
        copy, request = self.kept_copy if target.takes_data else None, {"document": _digest(document)}
        self._write(_DATA_REQUEST, copy and request | {"stamp": copy.stamp, "since": time.time()})
        if self.current != target.version:
            self._write(_REQUEST, request | {"to": target.version.number})

    def _request(self, key: str) -> Any:
        request = self._read(key)
        document = self.store.environments.require(self.environment).document if request else ""
        return request if request and request["document"] == _digest(document or "") else None

    def _is_restored(self, since: float) -> bool:
        runs = self.store.deployments.list(self.environment)
        return any(run.started > since and run.action.startswith("restore") for run in runs)

    @property
    def kept_copy(self) -> Copy | None:
        """The copy that a roll-back may take."""
        return msgspec.convert(self._read(_KEPT_COPY), decodable(Copy | None))

    def set_kept_copy(self, copy: Copy | None) -> None:
        self._write(_KEPT_COPY, copy)

    def offer_kept_copy(self) -> None:
        """Note that the current version runs on data that a later one has changed, if the copy is its own."""
        copy, current = self.kept_copy, self.current
        if copy and current and copy.written_by(current.images):
            self.set_kept_copy(msgspec.structs.replace(copy, offered_with=current.number))

    @property
    def half_taken_copy(self) -> Copy | None:
        """The copy that an interrupted run was taking back, unless a restore has brought other data since."""
        if not (intent := self._read(_TAKING_BACK)) or self._is_restored(intent["since"]):
            return None
        return msgspec.convert(intent["copy"], decodable(Copy))

    def begin_taking_back(self, copy: Copy | None) -> None:
        self._write(_TAKING_BACK, copy and {"copy": copy, "since": time.time()})

    def end_taking_back(self, copy: Copy) -> None:
        """Forget a copy that is used up."""
        with self.store.transaction():
            if (kept := self.kept_copy) and kept.stamp == copy.stamp:
                self.set_kept_copy(None)
            if (trial := self.trial) and trial.copy == copy:
                self.set_trial(msgspec.structs.replace(trial, copy=None, has_started=False))
            self.begin_taking_back(None)

    def _read(self, key: str) -> Any:
        return self.store.values.get(self.environment, *self._place(key))

    def _write(self, key: str, value: object) -> None:
        if value:
            self.store.values.set(self.environment, *self._place(key), msgspec.to_builtins(value))
        else:
            self.store.values.delete(self.environment, *self._place(key))

    def _place(self, key: str) -> tuple[str, str]:
        component, application = self.unit
        return component, f"{key}:{application}"


def _digest(document: str) -> str:
    return hashlib.sha256(document.encode()).hexdigest()
