"""The calls that exist only with a server."""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable, Collection, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from core.api.access import Identity, IssuedToken, Permission, Token
    from core.api.home.foreground import Outcome
    from core.api.home.losses import Consent
    from core.api.home.printer import Printer
    from core.api.home.prompts import Passphrase
    from core.api.status import ReportLine
    from core.api.team.tasks import StoredPlan, StoredSecret, Task
    from core.model.attachments.paths import Attachments
    from core.store.buckets.path import Location

SNAPSHOT_PREFIX = "server:"
"""The prefix of "server:ENVIRONMENT/NAME", which names a snapshot or a backup on the server instead of a file."""

UPLOAD_PREFIX = "upload:"
"""Begins the `file` of a restore point that was sent to the server."""


def is_on_server(file: object) -> bool:
    """Whether the server has the file of a restore point."""
    return str(file).startswith((SNAPSHOT_PREFIX, UPLOAD_PREFIX))


@dataclass(frozen=True, slots=True)
class DocumentFile:
    """The text of a file with the manifests and charts that it names."""

    text: str
    file: str
    attachments: Attachments


@dataclass(frozen=True, slots=True)
class LoginRequest:
    """How to log in: with a `token` of the server or a CI job, else at the identity provider.

    `fingerprint` is that of the server's own certificate, `authority` a file with the CA of another one.
    """

    url: str
    token: str = ""
    fingerprint: str = ""
    authority: Path | None = None
    device: bool = False


class LoginApi(Protocol):
    """The home's login to a server; its methods block, and need no event loop."""

    def log_in(self, request: LoginRequest, tell: Callable[[str], None], trust: Callable[[str], bool]) -> Identity:
        """Replace the login. `tell` shows what to do in a browser, `trust` asks about an unknown fingerprint."""
        ...

    def identity(self) -> tuple[str, Identity]:
        """The server's URL, and who the user is there. Raises `Refusal` without a login."""
        ...

    def server_version(self) -> str:
        """The release of Gondolier that the server runs."""
        ...

    def log_out(self) -> str:
        """End the login; returns a message."""
        ...


class ConsoleTeamApi(Protocol):
    """The server that the home is logged in to.

    Raises (every method):
        LoginRequired: the login has ended. NotAllowed: the caller's roles do not allow it.
    """

    async def tokens(self) -> Sequence[Token]:
        """The tokens and logins that are valid or can be renewed."""
        ...

    async def create_token(
        self, name: str, seconds: float, permissions: Sequence[Permission], *, administrator: bool = False
    ) -> IssuedToken: ...

    async def revoke(self, name: str) -> str:
        """End the token with this id, or all of this name; returns a message."""
        ...

    async def plans(self, environment: str) -> Sequence[StoredPlan]:
        """The stored plans without their steps, newest first."""
        ...

    async def plan(self, environment: str, number: int) -> StoredPlan: ...

    async def approve(self, environment: str, number: int) -> StoredPlan: ...

    async def withdraw_approval(self, environment: str, number: int) -> StoredPlan: ...

    async def tasks(self, environment: str) -> Sequence[Task]:
        """The queue and the earlier tasks, newest first."""
        ...

    def report(self, environment: str, number: int) -> AsyncIterator[ReportLine | Task]:
        """Yield a task's report lines from the beginning, and finally the finished task."""
        ...

    async def cancel_task(self, environment: str, number: int) -> Task: ...

    async def secrets(self, environment: str) -> Sequence[StoredSecret]: ...

    async def send_secrets(self, environment: str, names: Sequence[str]) -> Sequence[StoredSecret]:
        """Replace secrets with the content of this computer's files and variables."""
        ...


class TeamApi(ConsoleTeamApi, Protocol):
    """The console's team interface, plus the calls that only commands and orders make."""

    async def plan_file(
        self, environment: str, document: DocumentFile, take_over: Collection[str] = (), only: Collection[str] = ()
    ) -> StoredPlan:
        """Store the plan of a document; it becomes a draft only if the environment is new."""
        ...

    async def deploy_plan(
        self, environment: str, plan: int | DocumentFile, printer: Printer, consent: Consent
    ) -> Outcome:
        """Deploy a stored plan, or the newest one of a document. Raises `Refusal` if it is stale."""
        ...

    async def emergency_kubeconfig(self, environment: str, cluster: str) -> str:
        """An administrator's kubeconfig that works without the server."""
        ...

    async def move_to_server(self, environment: str, printer: Printer) -> Outcome:
        """Move an environment of this home to the server; repeating it completes an interrupted move."""
        ...

    async def fetch_backup(self, place: Location, file: Location, passphrase: Passphrase) -> str:
        """Save "server:ENVIRONMENT/NAME" to a new file; an environment's backup gets this passphrase."""
        ...

    async def move_home(self, environment: str, printer: Printer) -> Outcome:
        """Move an environment of the server to this home, likewise."""
        ...

    async def follow(self, environment: str, number: int, printer: Printer) -> Outcome:
        """Print a task's report from its beginning, until it ends."""
        ...
