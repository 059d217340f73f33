"""The credentials that belong with a backup's volumes; no other key of the backup is read here."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import replace
from pathlib import PurePosixPath

from core.catalogue import expand_applications
from core.environment.applications.variables import value_sources
from core.environment.backups.exporting import ROWS
from core.environment.backups.importing import UnlockedExport
from core.environment.backups.volume_index import Volume, saved_volumes
from core.environment.backups.volumes.passwords import RestoredPasswords, VaultOfBackup
from core.environment.backups.volumes.restore_request import VolumeRestore
from core.environment.context import EnvironmentContext
from core.model.databases import database_of
from core.model.ports.connections import ApplicationHost, Unit, application_hosts, deployment_unit, scope_id
from core.model.schema.container import Application, HostPathVolume
from core.model.schema.declaration import Declaration
from core.model.schema.env_values import GeneratedValue, SharedValue
from core.store.documents import parse_stored
from core.store.transfer import read_rows
from core.store.vault import ChangedVault
from core.support.errors import Refusal, Trouble, Unknown
from core.workloads.credentials import Credential, no_documents
from core.workloads.passwords.declared import Declared
from core.workloads.tenant import SOLE_TENANT
from core.workloads.variables import Resolver, Value, ValueSources
from core.workloads.versions.records import VersionRecord

User = tuple[ApplicationHost, Application]


def declared_users(declaration: Declaration, volume: Volume, *, writing: bool = False) -> list[User]:
    """The applications of a document that mount a volume, or only those that may write to it."""

    def mounts(application: Application) -> bool:
        if volume.kind != "host-path":
            return _claim_name(volume) in (application.writable_claims if writing else application.claims)
        mounted = (each for each in application.volumes.values() if isinstance(each, HostPathVolume))
        paths = (each.path for each in mounted if not (writing and each.read_only))
        return any(PurePosixPath(path).is_relative_to(volume.directory) for path in paths)

    nearby = (user for user in _applications(declaration) if scope_id(user[0]) == volume.component)
    return [(host, application) for host, application in nearby if mounts(application)]


def _claim_name(volume: Volume) -> str:
    """Its name in a document, which has only the claims of one namespace."""
    return volume.name.removeprefix(f"{SOLE_TENANT.namespace}/")


class RestoredCredentials:
    """What the credentials of an environment become in a restore; nothing changes until `write`."""

    def __init__(self, context: EnvironmentContext, restore: VolumeRestore) -> None:
        self._before = value_sources(context)
        self._vault, self._saved = ChangedVault(self._before.vault), VaultOfBackup(restore.backup)
        self._document = _document_of(restore.backup)
        self.warnings: list[str] = []
        sources = {volume.member: volume for volume in saved_volumes(restore.backup)}
        for target, member in restore.members.items():
            self._carry(sources[member], target)
        self._passwords = [self._passwords_of(sources[member], target) for target, member in restore.members.items()]
        self.losses = [loss for passwords in self._passwords for loss in passwords.losses()]
        self.warnings += [warning for passwords in self._passwords for warning in passwords.warnings()]
        self._unfit_copies = self._copies_with_other_credentials(context)
        self.warnings += [
            f"no roll-back of {'/'.join(filter(None, record.unit))} takes its copy now: that needs other credentials"
            for record in self._unfit_copies
        ]

    def write(self) -> None:
        for passwords in self._passwords:
            passwords.write(self._before.vault)
        for record in self._unfit_copies:
            record.set_kept_copy(None)
        self._vault.write()

    def _passwords_of(self, source: Volume, target: Volume) -> RestoredPasswords:
        def writers(sources: ValueSources, volume: Volume) -> list[Declared]:
            return [Declared(sources, *user) for user in declared_users(sources.declaration, volume, writing=True)]

        former = writers(ValueSources(self._document, lambda _: (), self._saved), source) if self._document else []
        return RestoredPasswords(source, target, former, writers(replace(self._before, vault=self._vault), target))

    def _copies_with_other_credentials(self, context: EnvironmentContext) -> list[VersionRecord]:
        """The records of copies whose data needs a generated value that is replaced, and that no step can set there."""
        units = []
        for user in (user for passwords in self._passwords for user in passwords.present):
            database, before = database_of(user.application), replace(user, sources=self._before).values()
            settable = database.variables if database and database.engine.dialect else ()
            names = (name for name in _generated(user.application) if name not in settable)
            units += [user.unit for name in names if before.get(name) != user.values().get(name)]
        records = (VersionRecord(context.store, context.name, unit) for unit in dict.fromkeys(units))
        return [record for record in records if record.kept_copy]

    def changed_units(self) -> list[Unit]:
        """The pods and containers that get another value, also those that share another application's.

        Raises:
            Refusal: one of them could not be started again, because a secret of the document is missing.
        """
        after = replace(self._before, vault=self._vault)
        everybody = _applications(after.declaration)
        changed = (user for user in everybody if _shared(self._before, user) != _shared(after, user))
        units = list(dict.fromkeys(deployment_unit(*user) for user in changed))
        for host, application in (user for user in everybody if deployment_unit(*user) in units):
            with suppress(Unknown):
                Resolver(after, host, generate=False).of(application)
        return units

    def _carry(self, source: Volume, target: Volume) -> None:
        used = self._used_with(source)
        stored = self._saved.of_claim(source.component, _claim_name(source)) if source.kind != "host-path" else {}
        of_data = {variable: text for values in used.values() for variable, text in values.items()} | stored
        if target.kind != "host-path" and "/" not in _claim_name(target):
            for variable, text in of_data.items():
                self._vault.replace_for_claim(target.component, _claim_name(target), variable, text)
        users = declared_users(self._before.declaration, target, writing=True)
        for host, application in users:
            # An application's own value decides between its claims, and counts for one that it shares.
            values = of_data | used.get((host.name, application.name), {})
            for variable in values.keys() & _generated(application):
                self._vault.replace(host.name, application.name, variable, values[variable])
        self.warnings += _mismatches(target, users, of_data)

    def _used_with(self, source: Volume) -> dict[tuple[str, str], dict[str, str]]:
        """The generated values that the volume's applications had, by component and application."""
        if (document := self._document) is None:
            return {}
        return {
            (host.name, application.name): {
                variable: secret.text
                for variable in _generated(application)
                if (secret := Credential(self._saved, document, no_documents, host, application, variable).find())
            }
            for host, application in declared_users(document, source, writing=True)
        }


def _document_of(backup: UnlockedExport) -> Declaration | None:
    """None if this version or its catalogue cannot read it; the credentials of claims are found without it."""
    with suppress(Trouble):
        if text := read_rows(backup.read(ROWS))["environments"][0]["document"]:
            return expand_applications(parse_stored(text, backup.environment))
    return None


def _generated(application: Application) -> list[str]:
    return [name for name, value in application.env.items() if isinstance(value, GeneratedValue)]


def _applications(declaration: Declaration) -> list[User]:
    return [(host, each) for host in application_hosts(declaration).values() for each in host.applications]


def _shared(sources: ValueSources, user: User) -> dict[str, Value]:
    """The values of an application's variables that are generated, or taken from another application."""
    (host, application), values = user, dict[str, Value]()
    for name, value in application.env.items():
        if isinstance(value, GeneratedValue | SharedValue):
            with suppress(Unknown, Refusal):
                values[name] = Resolver(sources, host, generate=False).value(application, name)
    return values


def _mismatches(target: Volume, users: list[User], of_data: Mapping[str, str]) -> Iterator[str]:
    generated = {variable for _, application in users for variable in _generated(application)}
    if missing := ", ".join(sorted(generated - of_data.keys())):
        yield f"the backup has no {missing} for this data: the users of {target.title} keep theirs, which may not fit"
    if unused := ", ".join(sorted(of_data.keys() - generated if users else ())):
        yield f"the data was made with a generated {unused}, which no user of {target.title} generates"
