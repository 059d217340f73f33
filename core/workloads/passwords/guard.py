"""The step that precedes all changes of a cluster's or Docker host's applications, and names what they would break."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from core.engine.consent import LEFT_BEHIND, PASSWORD
from core.engine.step import Change, Loss, Report
from core.model.databases import Login, database_of, program_of
from core.model.ports.connections import Unit, scope_id
from core.model.schema.env_values import GeneratedValue
from core.store.vault import MarkedSecret
from core.workloads.passwords.declared import Declared, Server, holding
from core.workloads.passwords.runtime import Installed, Runtime, given_logins
from core.workloads.variables import NOT_GENERATED, is_file
from core.workloads.versions.data import moment


@dataclass(slots=True)
class Guard:
    """Probe and apply for the `servers` of one scope; `everybody` are all applications of the document.

    `copy_times` has the time of the data that a roll-back brings back, by unit; it is None in a deployment.
    """

    runtime: Runtime
    scope: str
    servers: Sequence[Server]
    everybody: Sequence[Declared]
    copy_times: Mapping[Unit, float] | None = None
    _losses: list[Loss] = field(default_factory=list)
    _is_accepted: bool = False

    async def probe(self) -> Sequence[Change]:
        self._losses = [] if self._is_accepted or not self.runtime.exists() else await self._find_losses()
        notes = [Change("update", f"record of the passwords of {server.title}") for server in self._unrecorded()]
        return [*(Change("run", f"check of {loss.name}") for loss in self._losses), *notes]

    async def losses(self) -> Sequence[Loss]:
        return self._losses

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        for server in self._unrecorded():
            server.record.settle(server.logins(generate=True))
        self._is_accepted = True

    def _unrecorded(self) -> list[Server]:
        return [server for server in self.servers if not server.database.engine.dialect and server.is_changing]

    async def _find_losses(self) -> list[Loss]:
        losses = [loss for server in self.servers for loss in await self._of_server(server)]
        if self.copy_times is not None:
            return [*losses, *(loss for server in self.servers for loss in self._of_copy(server, self.copy_times))]
        installed = await self.runtime.installed()
        return [*losses, *await self._left_behind(installed), *await self._inherited(installed)]

    async def _of_server(self, server: Server) -> list[Loss]:
        data = server.database.data
        if not server.is_changing or not (is_file(data) or data in await self.runtime.claims()):
            return []
        shell = await self.runtime.shell(server)
        present = await given_logins(server, shell) if shell else []
        return [*self._unchangeable(server, present), *self._forgotten(server, present)]

    def _unchangeable(self, server: Server, present: Sequence[Login]) -> Iterator[Loss]:
        record, engine = server.record, server.database.engine
        before = settled.marks if (settled := record.settled) else record.marks_of(present)
        now = record.marks_of(server.logins())
        declared = {name.removesuffix("_FILE") for name in server.database.variables}
        for name in (name for name in before if not engine.dialect and name in declared):
            if before[name] != now.get(name):
                text = (
                    f"{PASSWORD} in the data of {server.title} stays as it is, since {engine.title} reads {name} only "
                    "into an empty folder: put the former one back, or first change it there yourself"
                )
                yield self.runtime.loss(server.database.data, name, text)

    def _forgotten(self, server: Server, present: Sequence[Login]) -> Iterator[Loss]:
        """Secrets of the document that still have a password that is about to end."""
        servers = (Server(each.sources, each.host, each.application, database) for each in self.everybody
                   if (database := database_of(each.application)))  # fmt: skip
        staying = {login.password for each in servers for login in each.logins()}
        for login in (login for login in present if login.password not in staying):
            if holders := ", ".join(self._holders(login.password)):
                text = f"{PASSWORD} that {server.title} has now ends, but is still in {holders}: change it there too"
                yield self.runtime.loss(server.database.data, login.variable, text)

    def _holders(self, password: str) -> Iterator[str]:
        for client in self.everybody:
            secrets = {name: value for name, value in client.values().items() if isinstance(value, MarkedSecret)}
            yield from (f"{name} of {client.title}" for name in holding(secrets, [password]))

    def _of_copy(self, server: Server, times: Mapping[Unit, float]) -> Iterator[Loss]:
        settled, engine = server.record.settled, server.database.engine
        if settled and not engine.dialect and settled.changed > times.get(server.unit, settled.changed):
            text = f"{PASSWORD} in the copy of {server.title} is that from before {moment(settled.changed)}"
            yield self.runtime.loss(server.database.data, "copy", f"{text}, and {engine.title} keeps it")

    async def _left_behind(self, installed: Sequence[Installed]) -> list[Loss]:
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

    def _successors(self, former: Installed, installed: Sequence[Installed]) -> list[Declared]:
        running = {(each.unit, each.name) for each in installed}
        same = [each for each in self.everybody if (each.unit, each.application.name) == (former.unit, former.name)]
        new = (each for each in self._nearby() if (each.unit, each.application.name) not in running)
        return same or [each for each in new if _is_like(each, former)][:1]

    def _starts_empty(self, successor: Declared, claim: str) -> Loss:
        """Only where that looks like a database does it need consent in every environment."""
        variables = successor.application.env
        is_database = any("PASS" in name or isinstance(variables[name], GeneratedValue) for name in variables)
        text = (
            f"{successor.title} goes on without the data in {claim}, which stays unused; to keep it, mount that claim"
        )
        return self.runtime.loss(claim, "unused", f"{LEFT_BEHIND}: {text}" if is_database else text)

    async def _inherited(self, installed: Sequence[Installed]) -> list[Loss]:
        """New generated values for data that was made with others; a database with a dialect has its own step."""
        losses, used = [], {claim for each in installed for claim in each.claims}
        for each in self._nearby():
            database, claims = database_of(each.application), sorted(each.application.writable_claims - used)
            if not claims or (database and database.engine.dialect):
                continue
            values = each.values()
            generated = (name for name, value in each.application.env.items() if isinstance(value, GeneratedValue))
            if new := ", ".join(name for name in generated if values.get(name) is NOT_GENERATED):
                text = f"{PASSWORD} of the data that {each.title} inherits is unknown here, and {new} is generated anew"
                fix = "give the former one as a `secret`"
                inherited = [claim for claim in claims if await self.runtime.has_inherited(claim)]
                losses += [self.runtime.loss(claim, "password", f"{text}: {fix}") for claim in inherited]
        return losses

    def _nearby(self) -> list[Declared]:
        return [each for each in self.everybody if scope_id(each.host) == self.scope]


def _is_like(declared: Declared, former: Installed) -> bool:
    application = declared.application
    return bool(application.writable_claims) and program_of(application.image) == program_of(former.image)
