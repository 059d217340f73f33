"""A generated credential belongs to the data that it opens: it follows a claim to whichever application has it.

A database takes its password from a variable only when it creates its files.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass

from core.model.ports.connections import ApplicationHost, application_hosts, scope_id
from core.model.schema.container import Application
from core.model.schema.declaration import Declaration
from core.model.schema.docker_host import DockerStandaloneHost
from core.model.schema.env_values import GeneratedValue
from core.store.vault import MarkedSecret, Vault

PreviousDocuments = Callable[[], Iterable[Declaration]]
"""The expanded documents of former deployments, the most likely to describe the data first."""


@dataclass(frozen=True, slots=True)
class Credential:
    """One generated variable of an application."""

    vault: Vault
    declaration: Declaration
    former: PreviousDocuments
    holder: ApplicationHost
    application: Application
    variable: str

    def find(self) -> MarkedSecret | None:
        """The credential of the application's data, or else its own; None if there is none yet."""
        own = self.vault.find(self.holder.name, self.application.name, self.variable)
        of_data = [secret for claim in self._claims() if (secret := self._of_claim(claim))]
        return own if own in of_data or not of_data else of_data[0]

    def make(self, desired: GeneratedValue) -> MarkedSecret:
        """The credential, generated if there is none, and stored for the application's claims."""
        secret = self.find() or self.vault.make(self.holder.name, self.application.name, self.variable, desired)
        for claim in self._claims():
            self.vault.keep_for_claim(scope_id(self.holder), claim, self.variable, secret)
        return secret

    def _claims(self) -> list[str]:
        """Its writable claims, without those for which another application generates a variable of the same name."""
        scope = scope_id(self.holder)
        return [
            claim
            for claim in sorted(self.application.writable_claims)
            if sum(scope_id(holder) == scope for holder, _ in self._users(self.declaration, claim)) <= 1
        ]

    def _of_claim(self, claim: str) -> MarkedSecret | None:
        stored = self.vault.find_for_claim(scope_id(self.holder), claim, self.variable)
        return stored or next(filter(None, self._of_former_users(claim)), None)

    def _of_former_users(self, claim: str) -> Iterator[MarkedSecret | None]:
        """For a claim that was deployed before credentials were stored for claims, or whose host had another name."""
        for document in self.former():
            for holder, application in self._users(document, claim):
                if self._is_same_place(holder):
                    yield self.vault.find_for_claim(scope_id(holder), claim, self.variable)
                    yield self.vault.find(holder.name, application.name, self.variable)

    def _is_same_place(self, former: ApplicationHost) -> bool:
        if isinstance(former, DockerStandaloneHost) and former.name not in application_hosts(self.declaration):
            return isinstance(self.holder, DockerStandaloneHost)
        return scope_id(former) == scope_id(self.holder)

    def _users(self, document: Declaration, claim: str) -> Iterator[tuple[ApplicationHost, Application]]:
        for holder in application_hosts(document).values():
            for application in holder.applications:
                generates = isinstance(application.env.get(self.variable), GeneratedValue)
                if generates and claim in application.writable_claims:
                    yield holder, application
