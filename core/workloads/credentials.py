"""Generated credentials belong to the data that they protect, and follow a claim to the application that mounts it.

A database reads its password from a variable only when it initializes its data directory.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import islice

from core.model.ports.connections import ApplicationHost, application_hosts, scope_id
from core.model.schema.container import Application
from core.model.schema.declaration import Declaration
from core.model.schema.docker_host import DockerStandaloneHost
from core.model.schema.env_values import GeneratedValue
from core.store.vault import MarkedSecret, Vault

PreviousDocuments = Callable[[Sequence[str]], Iterable[Declaration]]
"""The expanded documents of earlier deployments that have all these names; the one most likely to describe the data
comes first. Each is parsed only when it is asked for, and those that differ only in values are left out."""

_LAST_DOCUMENTS = 3
"""So many documents with an application's name say which claims it had, however long the history is."""


def no_documents(names: Sequence[str]) -> Iterable[Declaration]:
    return ()


@dataclass(frozen=True, slots=True)
class Credential:
    """One generated variable of an application."""

    vault: Vault
    declaration: Declaration
    previous_documents: PreviousDocuments
    host: ApplicationHost
    application: Application
    variable: str

    def find(self) -> MarkedSecret | None:
        """The credential of the application's data, or else its own; None if there is none yet."""
        application_secret = self.vault.find(self.host.name, self.application.name, self.variable)
        claim_secrets = [secret for claim in self._claims() if (secret := self._claim_credential(claim))]
        return application_secret if application_secret in claim_secrets or not claim_secrets else claim_secrets[0]

    def get_or_generate(self, spec: GeneratedValue) -> MarkedSecret:
        """The credential, generated if there is none, and stored for the application's claims."""
        secret = self.find() or self.vault.get_or_generate(self.host.name, self.application.name, self.variable, spec)
        for claim in self._claims():
            self.vault.save_for_claim(scope_id(self.host), claim, self.variable, secret)
        return secret

    def _claims(self) -> list[str]:
        """The application's writable claims, except those for which another one generates the same variable."""
        scope = scope_id(self.host)
        return [
            claim
            for claim in sorted(self.application.writable_claims)
            if sum(scope_id(host) == scope for host, _ in self._claim_users(self.declaration, claim)) <= 1
        ]

    def _claim_credential(self, claim: str) -> MarkedSecret | None:
        stored = self.vault.find_for_claim(scope_id(self.host), claim, self.variable)
        return stored or next(filter(None, self._previous_credentials(claim)), None)

    def _previous_credentials(self, claim: str) -> Iterator[MarkedSecret | None]:
        """Candidates for a claim that predates per-claim credentials, or whose host was renamed."""
        hosts = [(scope,) for scope in self.vault.scopes_with(claim, self.variable)]
        names = (*hosts, *self.vault.holders(self.variable))
        for document in (each for name in names for each in islice(self.previous_documents(name), _LAST_DOCUMENTS)):
            for host, application in self._claim_users(document, claim):
                if self._is_same_scope(host):
                    yield self.vault.find_for_claim(scope_id(host), claim, self.variable)
                    yield self.vault.find(host.name, application.name, self.variable)

    def _is_same_scope(self, previous_host: ApplicationHost) -> bool:
        if isinstance(previous_host, DockerStandaloneHost) and previous_host.name not in application_hosts(
            self.declaration
        ):
            return isinstance(self.host, DockerStandaloneHost)
        return scope_id(previous_host) == scope_id(self.host)

    def _claim_users(self, document: Declaration, claim: str) -> Iterator[tuple[ApplicationHost, Application]]:
        for host in application_hosts(document).values():
            for application in host.applications:
                generates = isinstance(application.env.get(self.variable), GeneratedValue)
                if generates and claim in application.writable_claims:
                    yield host, application
