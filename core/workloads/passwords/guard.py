"""The step that precedes all changes of a cluster's or Docker host's applications, and names what they would break."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import product

from core.engine.step import Change, Loss, Report
from core.model.databases import Login, database_of, program_of
from core.model.ports.connections import Unit, scope_id
from core.model.schema.env_values import GeneratedValue
from core.store.vault import MarkedSecret
from core.workloads.passwords.declared import Declared, Server, declared_servers, holding
from core.workloads.passwords.dialects import Answer, client_of
from core.workloads.passwords.runtime import InstalledDatabase, Runtime, given_logins
from core.workloads.variables import NOT_GENERATED, Value, is_file
from core.workloads.versions.data import moment


@dataclass(slots=True)
class Guard:
    """Probe and apply for the `servers` of one scope; `everybody` are all applications of the document.

    `copy_times` has the time of the data that a roll-back brings back, by unit; it is None in a deployment.
    `deployed` are the applications that a roll-back replaces. `expected` are the claims that are known to have existed.
    """

    runtime: Runtime
    scope: str
    servers: Sequence[Server]
    everybody: Sequence[Declared]
    copy_times: Mapping[Unit, float] | None = None
    deployed: Sequence[Declared] = ()
    expected: frozenset[str] = frozenset()
    _losses: list[Loss] = field(default_factory=list)
    _adopted: set[tuple[str, str]] = field(default_factory=set)
    _is_accepted: bool = False

    async def probe(self) -> Sequence[Change]:
        adoptable = await self._adoptable()
        self._adopted = {(declared.title, name) for declared, name, _ in adoptable}
        self._losses = [] if self._is_accepted or not self.runtime.exists() else await self._find_losses()
        notes = [Change("update", f"record of the passwords of {server.title}") for server in self._unrecorded()]
        for declared, name, _ in adoptable:
            notes.append(Change("create", f"{name} of {declared.title}", after="as its data's present user has it"))
        return [*(Change("run", f"check of {loss.name}") for loss in self._losses), *notes]

    async def losses(self) -> Sequence[Loss]:
        return self._losses

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        for declared, name, text in await self._adoptable():
            declared.sources.vault.adopt(declared.host.name, declared.application.name, name, text)
            report(f"{declared.title} keeps the {name} of its data")
        for server in self._unrecorded():
            server.record.settle(server.logins(generate=True))
        self._is_accepted = True

    def _unrecorded(self) -> list[Server]:
        return [server for server in self.servers if not server.database.engine.dialect and server.is_changing]

    async def _find_losses(self) -> list[Loss]:
        losses = [loss for server in self.servers for loss in await self._of_server(server)]
        losses += [loss for server in self.servers for loss in await self._set_by_hand(server)]
        if self.copy_times is not None:
            losses += [loss for server in self.servers for loss in self._of_earlier_clients(server, self.deployed)]
            return [*losses, *(loss for server in self.servers for loss in self._of_copy(server, self.copy_times))]
        installed = await self.runtime.installed()
        losses += await self._deleted_by_others(installed)
        return [*losses, *await self._left_behind(installed), *await self._inherited(installed)]

    async def _of_server(self, server: Server) -> list[Loss]:
        data = server.database.data
        if not server.is_changing or not (is_file(data) or data in await self.runtime.claims()):
            return []
        shell = await self.runtime.shell(server)
        present = await given_logins(server, shell) if shell else []
        present = [login for login in present if (server.title, login.variable) not in self._adopted]
        return [*self._unchangeable(server, present), *self._forgotten(server, present)]

    async def _set_by_hand(self, server: Server) -> list[Loss]:
        """A password that no run has put there may have replaced a leaked one, or be the one that clients use."""
        settled = server.record.settled
        is_explained = settled is not None and (settled.state != "in force" or server.is_changing)
        if is_explained or not server.database.engine.dialect or (shell := await self.runtime.shell(server)) is None:
            return []
        client = client_of(server.database, shell)
        denied = [login for login in server.logins() if await client.check(login) is Answer.DENIED]
        present = await given_logins(server, shell) if denied else []
        working = {login.account for login in present if await client.check(login) is Answer.ACCEPTED}
        return [
            self.runtime.loss(
                server.database.data,
                login.variable,
                f"the password that user {login.user} has in {server.title} is not the document's, and would be "
                f"replaced: to keep it, put it into {login.variable}",
            )
            for login in denied
            if login.account not in working
        ]

    def _unchangeable(self, server: Server, present: Sequence[Login]) -> Iterator[Loss]:
        record, engine = server.record, server.database.engine
        before = settled.marks if (settled := record.settled) else record.marks_of(present)
        now = record.marks_of(server.logins())
        declared = {name.removesuffix("_FILE") for name in server.database.variables}
        for name in (name for name in before if not engine.dialect and name in declared):
            if before[name] != now.get(name):
                text = (
                    f"the password in the data of {server.title} stays, since {engine.title} reads {name} only "
                    "into an empty folder: put the former one back, or first change it there yourself"
                )
                yield self.runtime.loss(server.database.data, name, text)

    def _forgotten(self, server: Server, present: Sequence[Login]) -> Iterator[Loss]:
        """Secrets of the document that still have a password that is about to end."""
        staying = {login.password for each in declared_servers(server.sources) for login in each.logins()}
        for login in (login for login in present if login.password not in staying):
            if holders := ", ".join(self._holders(login.password)):
                text = f"the password that {server.title} has now ends, but is still in {holders}: change it there too"
                yield self.runtime.loss(server.database.data, login.variable, text)

    def _holders(self, password: str) -> Iterator[str]:
        for client in self.everybody:
            yield from (f"{name} of {client.title}" for name in holding(_credentials(client), [password]))

    def _of_earlier_clients(self, server: Server, deployed: Sequence[Declared]) -> Iterator[Loss]:
        """An earlier version may have the password as a text, or from another file, where the present one has it."""
        for login, present in product(server.logins(), deployed):
            earlier = next((_credentials(each) for each in self.everybody if each.title == present.title), {})
            names = earlier.keys() & holding(_credentials(present), [login.password])
            if lacking := ", ".join(sorted(names.difference(holding(earlier, [login.password])))):
                text = f"the password of {server.title} is not in {lacking} of the earlier version of {present.title}"
                yield self.runtime.loss(server.database.data, login.variable, text)

    def _of_copy(self, server: Server, times: Mapping[Unit, float]) -> Iterator[Loss]:
        settled, engine = server.record.settled, server.database.engine
        if settled and not engine.dialect and settled.changed > times.get(server.unit, settled.changed):
            text = f"the password in the copy of {server.title} may be that from before {moment(settled.changed)}"
            yield self.runtime.loss(server.database.data, "copy", f"{text}, and {engine.title} keeps it")

    async def _deleted_by_others(self, installed: Sequence[InstalledDatabase]) -> list[Loss]:
        """Claims that the run would create again, so that an application without its data would look well."""
        known = self.expected.union(*(each.claims for each in installed))
        needed = known & {claim for each in self._nearby() for claim in each.application.created_claims}
        text = "{} was deleted, and would start empty; afterwards, `gondolier restore --volume` brings a backup's data"
        return [
            self.runtime.loss(claim, "deleted", text.format(claim))
            for claim in sorted(needed - await self.runtime.claims() if needed else ())
            if not await self.runtime.has_inherited(claim)
        ]

    async def _left_behind(self, installed: Sequence[InstalledDatabase]) -> list[Loss]:
        """Claims that stay while their application, perhaps under another name, goes on without their data."""
        used = {claim for each in self._nearby() for claim in each.application.claims}
        dropping = [(each, claim) for each in installed for claim in sorted(each.claims - used)]
        existing = await self.runtime.claims() if dropping else set()
        return [
            self._starts_empty(successor, claim)
            for former, claim in dropping
            for successor in self._successors(former, installed)
            if claim in existing and not (successor.application.writable_claims - former.claims) & existing
        ]

    def _successors(self, former: InstalledDatabase, installed: Sequence[InstalledDatabase]) -> list[Declared]:
        running = {(each.unit, each.name) for each in installed}
        same = [each for each in self.everybody if (each.unit, each.application.name) == (former.unit, former.name)]
        new = (each for each in self._nearby() if (each.unit, each.application.name) not in running)
        return same or [each for each in new if _is_like(each, former)][:1]

    def _starts_empty(self, successor: Declared, claim: str) -> Loss:
        text = (
            f"{successor.title} goes on without the data in {claim}, which stays unused; to keep it, mount that claim"
        )
        return self.runtime.loss(claim, "unused", text)

    async def _inherited(self, installed: Sequence[InstalledDatabase]) -> list[Loss]:
        """New generated values for data that was made with others; a database with a dialect has its own step."""
        losses, used = [], {claim for each in installed for claim in each.claims}
        for each in self._nearby():
            database, claims = database_of(each.application), sorted(each.application.writable_claims - used)
            if claims and not (database and database.engine.dialect) and (new := ", ".join(_ungenerated(each))):
                text = (
                    f"the password of the data that {each.title} inherits is unknown here, and {new} is generated anew"
                )
                fix = "give the former one as a `secret`"
                inherited = [claim for claim in claims if await self.runtime.has_inherited(claim)]
                losses += [self.runtime.loss(claim, "password", f"{text}: {fix}") for claim in inherited]
        return losses

    async def _adoptable(self) -> list[tuple[Declared, str, str]]:
        """The generated variables that this home lacks, with the values that their data's present users have."""
        lacking = [(each, names) for each in self._nearby() if (names := _ungenerated(each))]
        installed, adoptable = await self.runtime.installed() if lacking and self.runtime.exists() else (), []
        for declared, names in lacking:
            users = [each for each in installed if each.claims & declared.application.writable_claims]
            namesakes = [each for each in users if (each.unit, each.name) == (declared.unit, declared.application.name)]
            values = await self.runtime.secrets((namesakes or users)[0]) if users else {}
            adoptable += [(declared, name, values[name]) for name in names if values.get(name)]
        return adoptable

    def _nearby(self) -> list[Declared]:
        return [each for each in self.everybody if scope_id(each.host) == self.scope]


def _ungenerated(declared: Declared) -> list[str]:
    """The generated variables of an application with claims that have no value yet."""
    names = [name for name, value in declared.application.env.items() if isinstance(value, GeneratedValue)]
    values = declared.values() if names and declared.application.writable_claims else {}
    return [name for name in names if values.get(name) is NOT_GENERATED]


def _credentials(client: Declared) -> dict[str, Value]:
    """Its secrets, and the texts that look like a login; a weak password may also be the name of something."""
    return {
        name: value
        for name, value in client.values().items()
        if isinstance(value, MarkedSecret) or re.search("(?i)pass|pwd|url|uri|dsn", name)
    }


def _is_like(declared: Declared, former: InstalledDatabase) -> bool:
    application = declared.application
    return bool(application.writable_claims) and program_of(application.image) == program_of(former.image)
