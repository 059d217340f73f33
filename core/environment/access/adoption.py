"""Keeps the credentials of a machine's data when the machine is taken over."""

from __future__ import annotations

from dataclasses import dataclass

from core.catalogue import expand_applications
from core.engine.step import Report
from core.machines.ssh.connections import Connections
from core.store.documents import parse_stored
from core.store.keys import keys_directory
from core.store.store import Store
from core.store.vault import Vault
from core.support.errors import Trouble
from core.workloads.docker.engine import open_engine


@dataclass(frozen=True, slots=True)
class Adoption:
    """The volumes of a Docker host stay, and only the containers that are about to go know their passwords."""

    store: Store
    environment: str
    connections: Connections

    async def __call__(self, previous_environment: str, machine: str, report: Report) -> None:
        from core.workloads.passwords.adoption import adopt_credentials

        text = self.store.environments.require(self.environment).document
        hosts = expand_applications(parse_stored(text, self.environment)).hosts() if text else ()
        vault = Vault(keys_directory(self.store.home, self.environment) / "secrets")
        for host in (host for host in hosts if host.machine == machine):
            if any(application.writable_claims for application in host.applications):
                try:
                    async with open_engine(await self.connections.get(machine)) as engine:
                        await adopt_credentials(engine, previous_environment, host, vault, report)
                except Trouble as trouble:
                    report(f"the passwords of the containers on {machine} cannot be read: {trouble}", "warning")
