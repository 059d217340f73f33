"""The step that gives a database's passwords to a version that the run has not replaced.

A bad version goes back, a snapshot has old Secrets, and a roll-back changes one application; the password stays new.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from core.engine.step import Change, Report
from core.workloads.passwords.declared import Declared, Server
from core.workloads.passwords.runtime import Runtime


@dataclass(frozen=True, slots=True)
class InClient:
    """Probe and apply of the secrets in which a `client` has the passwords of these `servers`."""

    runtime: Runtime
    client: Declared
    servers: Sequence[Server]

    async def probe(self) -> Sequence[Change]:
        names = ", ".join(await self._outdated())
        return [Change("restart", f"the running version of {self.client.title}", after=f"new {names}")] if names else []

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        names = await self._outdated()
        await self.runtime.renew(self.client, names, report)
        report(f"{self.client.title} keeps its version, and has the document's {', '.join(names)}")

    async def _outdated(self) -> list[str]:
        """Only passwords that their databases have got count."""
        passwords = [login.password for server in self.servers if not server.is_changing for login in server.logins()]
        return await self.runtime.outdated(self.client, passwords) if passwords and self.runtime.exists() else []
