"""What an environment's documents reach on a server: the secrets that were sent for it, and what it was granted."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from ipaddress import ip_address, ip_network

from core.model.base import dotted_path
from core.model.contradiction import Contradiction
from core.model.deliveries import Delivery, deliveries
from core.model.needs import Kind, Need, needs
from core.model.schema.declaration import Declaration
from core.server.access.callers import matches
from core.server.settings import Grant
from core.server.settings_file import SettingsFile
from core.store.home import expand_path
from core.store.surroundings import Surroundings
from core.support.errors import Refusal


def _in_paths(path: str, granted: Iterable[str]) -> bool:
    """With links and `..` resolved, so that neither leads out of a granted directory."""
    resolved = os.path.realpath(expand_path(path))
    return any(expand_path(resolved).is_relative_to(os.path.realpath(expand_path(root))) for root in granted)


def _in_networks(host: str, granted: Iterable[str]) -> bool:
    """A name must match a pattern: what it resolves to is its owner's choice, and may change after any check."""
    for entry in granted:
        with suppress(ValueError):
            if ip_address(host) in ip_network(entry, strict=False):
                return True
    return matches((entry.lower() for entry in granted), host.lower())


_RULES: dict[Kind, tuple[str, Callable[[str, Grant], bool]]] = {
    "file": ("paths", lambda name, grant: _in_paths(name, grant.paths)),
    "path": ("paths", lambda name, grant: _in_paths(name, grant.paths)),
    "env": ("variables", lambda name, grant: matches(grant.variables, name)),
    "host": ("networks", lambda name, grant: _in_networks(name, grant.networks)),
    "cloud": ("clouds", lambda name, grant: matches(grant.clouds, name)),
    "context": ("contexts", lambda name, grant: matches(grant.contexts, name)),
    "nspawn": ("nspawn", lambda _, grant: grant.nspawn),
    "ssh_config": ("ssh_config", lambda _, grant: grant.ssh_config),
    "agent": ("agent", lambda _, grant: grant.agent),
}
"""For each kind of need, the setting that grants it, and the test."""


class Confinement(Surroundings):
    """The surroundings of one environment; `read` returns the content of a secret that was sent, by its name."""

    is_own = False
    computer = "the server"

    def __init__(self, environment: str, settings: SettingsFile, read: Callable[[str], bytes | None]) -> None:
        self._environment = environment
        self._settings = settings
        self._read = read

    def is_granted(self, kind: Kind, name: str = "") -> bool:
        grants = (grant for grant in self._settings.current.grants if matches(grant.environments, self._environment))
        return any(_RULES[kind][1](name, grant) for grant in grants)

    def contradictions(self, document: Declaration) -> Iterator[Contradiction]:
        """What the document names of the server's own without a grant; secrets are not checked here."""
        if document.name != self._environment:
            yield Contradiction(("environment",), document.name, f"{self._environment}, as in the request")
        for need in needs(document):
            if not need.secret and not self.is_granted(need.kind, need.name):
                yield _ungranted(need)

    def admit(self, document: Declaration) -> None:
        if mistakes := list(self.contradictions(document)):
            fields = ", ".join(f"{dotted_path(mistake.path)}: {mistake.found}" for mistake in mistakes)
            raise Refusal(f"its document may not use this on the server: {fields}", where=document.name, fix=_FIX)

    def sent_file(self, path: str) -> bytes | None:
        return self._sent("file", path)

    def variable(self, name: str) -> bytes | None:
        return self._sent("env", name) or (super().variable(name) if self.is_granted("env", name) else None)

    def agent_socket(self) -> str:
        return super().agent_socket() if self.is_granted("agent") or self.is_granted("ssh_config") else ""

    def _sent(self, kind: Kind, name: str) -> bytes | None:
        content = self._read(f"{kind}:{name}")
        if content is None and not self.is_granted(kind, name):
            fix = f"`gondolier send {self._environment} {kind}:{name}` on the computer that has it"
            raise Refusal(f"{name} was not sent to the server", fix=fix)
        return content


class BlindConfinement(Confinement):
    """The confinement of a plan for somebody who may not deploy; `is_allowed` says where it may send a secret."""

    is_blind = True

    def __init__(
        self,
        environment: str,
        settings: SettingsFile,
        read: Callable[[str], bytes | None],
        is_allowed: Callable[[Delivery], bool],
    ) -> None:
        super().__init__(environment, settings, read)
        self._is_allowed = is_allowed

    def admit(self, document: Declaration) -> None:
        super().admit(document)
        if fields := [dotted_path(sent.field) for sent in deliveries(document) if not self._is_allowed(sent)]:
            what = f"its plan would send a secret where the deployed document does not: {', '.join(fields)}"
            raise Refusal(what, where=document.name, fix="let somebody who may deploy make this plan")


_FIX = "an administrator can grant it in `server.grants`"


def _ungranted(need: Need) -> Contradiction:
    setting = _RULES[need.kind][0]
    allowed = f"on a server, what an administrator has granted with `{setting}` in `server.grants`"
    return Contradiction(need.field, f'"{need.name}"' if need.name else need.kind, allowed)
