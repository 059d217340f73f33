"""What the steps of passwords need of the place where applications run."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Protocol

from core.engine.step import Loss, Report
from core.model.databases import Login
from core.model.ports.connections import Unit
from core.workloads.passwords.declared import Declared, Server
from core.workloads.passwords.dialects import Shell


@dataclass(frozen=True, slots=True)
class InstalledDatabase:
    """An application as a cluster or Docker host has it, with the `claims` that it may write to."""

    unit: Unit
    name: str
    image: str
    claims: frozenset[str]
    is_stopped: bool


class Runtime(Protocol):
    """A cluster or a Docker host; only `exists` and `loss` may be called before it exists."""

    @property
    def name(self) -> str: ...

    def exists(self) -> bool: ...

    def loss(self, data: str, aspect: str, text: str) -> Loss:
        """A loss about a claim or a host path. Its name differs from that of the data's own loss."""
        ...

    async def installed(self) -> Sequence[InstalledDatabase]: ...

    async def secrets(self, installed: InstalledDatabase) -> Mapping[str, str]:
        """At least the secret variables of an application, whether it runs or not."""
        ...

    async def claims(self) -> set[str]:
        """The claims that exist."""
        ...

    async def has_inherited(self, claim: str) -> bool:
        """Whether a claim that no application uses has, or would get, the data of an earlier installation."""
        ...

    async def shell(self, declared: Declared) -> Shell | None:
        """The application's container, if it runs; it may be of any version."""
        ...

    async def outdated(self, client: Declared, passwords: Sequence[str]) -> list[str]:
        """The secrets in which the document has one of the passwords, while the running version has not."""
        ...

    async def renew(self, client: Declared, names: Sequence[str], report: Report) -> None:
        """Restart the running version with these of the document's secrets, and nothing else changed."""
        ...


async def given_logins(server: Server, shell: Shell) -> list[Login]:
    """The logins that a running container was started with."""
    variables = {name: await _output(shell, "printenv", name) for name in server.database.variables}
    paths = [path for name, path in variables.items() if name.endswith("_FILE") and path]
    files: Mapping[str, str] = {path: await _output(shell, "cat", path) for path in paths}
    return server.database.logins({**variables, **files})


async def _output(shell: Shell, *command: str) -> str:
    result = await shell.run(command, b"")
    return "" if result.status else result.stdout.decode(errors="surrogateescape").removesuffix("\n")
