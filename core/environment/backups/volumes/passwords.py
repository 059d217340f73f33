"""The operator's own secrets beside a backup's volume: which of them the data was made with, and what follows."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from core.engine.step import Loss
from core.environment.backups.exporting import KEYS
from core.environment.backups.importing import UnlockedExport
from core.environment.backups.volume_index import Volume
from core.model.databases import Login, database_of
from core.model.host_data import is_within
from core.model.schema.env_values import SecretValue
from core.model.schema.secret import SecretReference
from core.store.secrets import secret_text
from core.store.surroundings import copy_name
from core.store.vault import MarkedSecret, SavedVault, Vault
from core.support.errors import Refusal
from core.workloads.passwords.declared import Declared, Server

_LAST_PASSWORDS = 4
"""Those of two accounts, before and after a change: the backup may have been written in the middle of one."""


class VaultOfBackup(SavedVault):
    """Its secrets are the backup's copies of those that the document named."""

    def __init__(self, backup: UnlockedExport) -> None:
        super().__init__(backup.keys)
        self._backup = backup

    def read(self, reference: SecretReference) -> MarkedSecret:
        return self.mark_secret(secret_text(self._copy(reference), "the backup"))

    def read_file(self, reference: SecretReference) -> MarkedSecret:
        return self.mark_secret(self._copy(reference).decode(errors="surrogateescape"))

    def _copy(self, reference: SecretReference) -> bytes:
        member = KEYS + copy_name(f"file:{reference.file}" if reference.env is None else f"env:{reference.env}")
        if member not in self._backup.members:
            raise Refusal("the backup lacks this secret")
        return self._backup.read(member)


@dataclass(frozen=True, slots=True)
class RestoredPasswords:
    """The applications that wrote the `source` in the backup's time, and those that will write the `target`."""

    source: Volume
    target: Volume
    former: Sequence[Declared]
    present: Sequence[Declared]

    @property
    def servers(self) -> list[Server]:
        return list(_servers(self.present, self.target))

    def losses(self) -> Iterator[Loss]:
        """The passwords that the data keeps, while the document has others."""
        for server in (each for each in self.servers if not each.database.engine.dialect):
            for login in self._differing(server.logins()):
                text = (
                    f"the password in the backup's data is not the {login.variable} of {server.title}, and "
                    f"{server.database.engine.title} keeps it: first deploy the one of that time"
                )
                yield Loss(self.target.loss_kind, f"{self.target.path}:{login.variable}", text)

    def warnings(self) -> Iterator[str]:
        for server in (each for each in self.servers if not each.is_readable):
            yield f"the passwords of {server.title} cannot be read here, so only the next deployment checks them"
        former = {name: text for each in self.former for name, text in each.texts().items()}
        for user in (each for each in self.present if not database_of(each.application)):
            own = (name for name, value in user.application.env.items() if isinstance(value, SecretValue))
            texts, names = user.texts(), (*own, *user.application.secret_files)
            if differing := ", ".join(name for name in names if former.get(name, texts.get(name)) != texts.get(name)):
                yield f"the data was written with another {differing} than {user.title} has, and may need that one"

    def write(self, vault: Vault) -> None:
        """Record that the databases have other data, and keep the passwords with which that lets Gondolier in."""
        for server in self.servers:
            record = replace(server.record, vault=vault)
            if server.database.needs_former_password:
                known = (password for each in self._former_servers for password in each.record.known[:_LAST_PASSWORDS])
                record.remember([*(login.password for login in self._former_logins), *known])
            if server.database.engine.dialect:
                record.doubt(even_if_waived=True)
            elif server.is_readable:
                record.settle(server.logins())

    def _differing(self, logins: Sequence[Login]) -> Iterator[Login]:
        """A secret file may have been edited since it was deployed, so the backup's record comes first."""
        for record in (server.record for server in self._former_servers):
            marks = settled.marks if (settled := record.settled) else record.marks_of(self._former_logins)
            present = record.marks_of(logins)
            yield from (
                each for each in logins if marks.get(each.account, present[each.account]) != present[each.account]
            )

    @property
    def _former_servers(self) -> list[Server]:
        return list(_servers(self.former, self.source))

    @property
    def _former_logins(self) -> list[Login]:
        return [login for server in self._former_servers for login in server.logins()]


def _servers(users: Sequence[Declared], volume: Volume) -> Iterator[Server]:
    """Those of the users that have their accounts in this volume."""
    for user in users:
        if database := database_of(user.application):
            data = database.data
            if is_within(data, volume.directory) if volume.kind == "host-path" else volume.name.split("/")[-1] == data:
                yield Server(user.sources, user.host, user.application, database)
