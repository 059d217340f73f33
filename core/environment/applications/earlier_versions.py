"""Chooses the versions that a roll-back leads to, and writes the document that has them; nothing is stored."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from core.actions.declared import ROLLBACK
from core.api.home.runs import DeployedVersion
from core.catalogue.kept_images import expand_as_deployed
from core.model.attachments.images import source_of
from core.model.catalogue.applications import with_application
from core.model.document import DocumentError, dump, parse
from core.model.earlier_versions import (
    applications_of,
    files_of,
    is_same_version,
    sharing_changes,
    with_names,
    with_version,
)
from core.model.environment import Environment
from core.model.ports.connections import ApplicationHost, Unit, application_hosts, deployment_unit
from core.store.documents import parse_stored
from core.store.store import Store
from core.support.errors import Refusal
from core.workloads.versions.records import Target, Version, VersionRecord, same_images

_INSTALLING = ("deploy", "restore")
"""The runs that bring all applications to their document."""


def rolled_back(store: Store, deployed: Environment, place: str, action: str) -> tuple[Environment, dict[Unit, Target]]:
    """The document after a roll-back of "COMPONENT" or "HOST/APPLICATION", and where each unit goes.

    Raises:
        Refusal: there is no earlier version, or it does not fit the rest of the document.
    """
    histories = [_History(record, deployed, action == ROLLBACK) for record in _records(store, deployed, place)]
    if not (targets := _unfinished(histories) or _changed_last(histories)):
        fix = f"`gondolier rollback {deployed.name}/{place} --list` shows those that are recorded"
        if any(current and current.previous for current in (history.record.current for history in histories)):
            fix = "the recorded ones differ only in secrets or addresses, which a roll-back reads anew"
        raise Refusal("there is no earlier version", where=place, fix=fix)
    document = _with_targets(store, deployed, targets)
    for unit, path in sharing_changes(deployed, document).items():
        if unit not in targets:
            history = unit and _History(VersionRecord(store, deployed.name, unit), deployed, action == ROLLBACK)
            targets |= _joining(history, path, document.attachments[path], place)
    return _checked(_with_targets(store, deployed, targets), place), targets


def _records(store: Store, deployed: Environment, place: str) -> list[VersionRecord]:
    component, _, application = place.partition("/")
    units = (
        unit for unit in _units(application_hosts(deployed)[component]) if application in ("", unit[1] or application)
    )
    return [VersionRecord(store, deployed.name, unit) for unit in units]


def _with_targets(store: Store, document: Environment, targets: Mapping[Unit, Target]) -> Environment:
    for unit, target in targets.items():
        document = _with_target(VersionRecord(store, document.name, unit), document, target.version)
    return document


def _with_target(record: VersionRecord, document: Environment, version: Version) -> Environment:
    """The document with this version. It names the image if the catalogue would give another one now."""
    unit = record.unit
    document = with_version(document, _document_of(record, version, document), unit)
    expanded = applications_of(expand_as_deployed(record.store, document), unit)
    for declared, whole in zip(applications_of(document, unit), expanded, strict=True):
        image = version.images.get(declared.name, whole.image)
        if whole.image != image and not (declared.image or source_of(declared)):
            document = with_application(document, unit[0], declared.model_copy(update={"image": image}))
    return document


def _document_of(record: VersionRecord, version: Version, present: Environment) -> Environment:
    """The document that declares a version, with the names that its unit has in the `present` one."""
    text = record.store.deployments.numbered(record.environment, version.run).document
    earlier = parse_stored(text, record.environment)
    return with_names(earlier, version.declared_as, present, record.unit) if version.declared_as else earlier


def _joining(history: _History | None, path: str, digest: str, place: str) -> dict[Unit, Target]:
    """A document has one content for a file, so an application that shares it must go back too."""
    if history and (target := history.unfinished() or history.earlier()):
        unit = history.record.unit
        if files_of(_document_of(history.record, target.version, history.deployed), unit).get(path) == digest:
            return {unit: target}
    what = f"`{path}` had other content then, and other parts of the document use it as it is now"
    raise Refusal(what, where=place, fix="change the document yourself, and deploy it")


def _units(host: ApplicationHost) -> list[Unit]:
    return list(dict.fromkeys(deployment_unit(host, application) for application in host.applications))


def _unfinished(histories: list[_History]) -> dict[Unit, Target]:
    return {history.record.unit: target for history in histories if (target := history.unfinished())}


def _changed_last(histories: list[_History]) -> dict[Unit, Target]:
    """Applications that got their versions together go back together."""
    targets = {history.record.unit: (history.last_run, history.earlier()) for history in histories}
    last = max((run for run, target in targets.values() if target), default=0)
    return {unit: target for unit, (run, target) in targets.items() if target and run == last}


def _checked(document: Environment, place: str) -> Environment:
    try:
        return parse(dump(document), document.name)
    except DocumentError as error:
        what = f"the earlier version does not fit the document: {'; '.join(map(str, error.problems))}"
        raise Refusal(what, where=place, fix="change the document yourself, and deploy it") from None


@dataclass(frozen=True, slots=True)
class _History:
    """The versions of one unit, beside the `deployed` document."""

    record: VersionRecord
    deployed: Environment
    with_data: bool

    @property
    def last_run(self) -> int:
        return current.run if (current := self.record.current) else 0

    def unfinished(self) -> Target | None:
        """The end of what was left half done: a roll-back, a failed deployment, or data that has not gone back yet."""
        if (current := self.record.current) is None:
            return None
        if not self._is_in_force():
            if version := self.record.returns_to:
                return self._target(version)
            if self._differs(current):
                return self._target(current)
        target = self._target(current)
        return target if target.takes_data and not self._differs(current) else None

    def earlier(self) -> Target | None:
        """The last version before the current one that was declared differently."""
        return next((self._target(version) for version in self._predecessors() if self._differs(version)), None)

    def _predecessors(self) -> Iterator[Version]:
        by_number, current = {version.number: version for version in self.record.versions}, self.record.current
        while current and (current := by_number.get(current.previous)):
            yield current

    def _target(self, version: Version) -> Target:
        copy, current = self.record.kept_copy, self.record.current
        jobs = self._version_jobs() if current and not same_images(current.images, version.images) else ()
        if not (self.with_data and copy and current and copy.written_by(version.images)):
            return Target(version, False, jobs)
        is_offered = version == current and copy.offered_with == current.number
        return Target(version, is_offered or not copy.written_by(current.images), jobs)

    def _version_jobs(self) -> tuple[str, ...]:
        applications = applications_of(self.deployed, self.record.unit)
        return tuple(job.name for application in applications for job in application.jobs if job.before_version)

    def _is_in_force(self) -> bool:
        """Whether a run has succeeded with what the document declares now, since the current version came."""
        runs = self.record.store.deployments.list(self.deployed.name)
        later = (run for run in runs if run.number >= self.last_run and run.action in _INSTALLING)
        run = next((run for run in later if run.state == "succeeded"), None)
        return run is not None and is_same_version(
            self.deployed, parse_stored(run.document, self.deployed.name), self.record.unit
        )

    def _differs(self, version: Version) -> bool:
        document, unit = _document_of(self.record, version, self.deployed), self.record.unit
        return bool(applications_of(document, unit)) and not is_same_version(self.deployed, document, unit)


def as_running(store: Store, deployed: Environment, place: str) -> Environment:
    """The document with the versions that run at "COMPONENT" or "HOST/APPLICATION", in place of failed ones."""
    histories = [_History(record, deployed, with_data=False) for record in _records(store, deployed, place)]
    return _with_targets(store, deployed, _unfinished(histories))


def refuse_unfinished(store: Store, deployed: Environment, place: str) -> None:
    """Raises `Refusal` while a version is on trial there: more of it must not start."""
    if any(record.trial for record in _records(store, deployed, place)):
        fix = f"first `gondolier deploy {deployed.name}`, or `gondolier rollback {deployed.name}/{place}`"
        raise Refusal("its last change of version is not finished", where=place, fix=fix)


def deployed_versions(store: Store, environment: str, host: ApplicationHost) -> list[DeployedVersion]:
    """The recorded versions of a pod, or of a Docker host's applications, newest first."""
    records = (VersionRecord(store, environment, unit) for unit in _units(host))
    return sorted((each for record in records for each in _described(record)), key=lambda each: -each.since)


def _described(record: VersionRecord) -> Iterator[DeployedVersion]:
    versions, copy = record.versions, record.kept_copy
    earlier = (each for each in reversed(versions) if copy and copy.written_by(each.images) and each.since < copy.time)
    copied = next(earlier, None)
    for each in versions:
        time = copy.time if copy and each is copied else None
        yield DeployedVersion(
            record.unit[1], each.number, each.images, each.since, each.by, each.run, each is versions[-1], time
        )
