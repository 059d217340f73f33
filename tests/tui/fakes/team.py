"""A server's tokens, plans, tasks and secrets as data."""

from __future__ import annotations

from collections.abc import AsyncIterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import TypeVar

from core.api.access import Identity, IssuedToken, Permission, Token
from core.api.status import ReportLine
from core.api.team.tasks import StoredPlan, StoredSecret, Task
from core.support.errors import NotFound, Refusal
from tests.tui.fakes.backups import Record

T = TypeVar("T")


@dataclass
class FakeTeam:
    """Implements `ConsoleTeamApi` for the user ada; plans and tasks are by their ids."""

    record: Record
    token_list: list[Token] = field(default_factory=list)
    stored_plans: dict[int, StoredPlan] = field(default_factory=dict)
    stored_tasks: dict[int, Task] = field(default_factory=dict)

    async def tokens(self) -> Sequence[Token]:
        return self.token_list

    async def create_token(
        self, name: str, seconds: float, permissions: Sequence[Permission], *, administrator: bool = False
    ) -> IssuedToken:
        if " " in name:
            raise Refusal(f"{name} is not a valid name")
        identity = Identity(name, "token", administrator, tuple(permissions), seconds)
        self.token_list.append(Token(len(self.token_list) + 1, identity, "ada", 0.0))
        return IssuedToken(self.token_list[-1], "gdl_secret")

    async def revoke(self, name: str) -> str:
        name = name.removeprefix("id:")
        if name not in (tokens := {str(token.id): token for token in self.token_list}):
            raise NotFound(f"there is no token {name}")
        self.token_list.remove(tokens[name])
        return f"token {name} is revoked"

    async def plans(self, environment: str) -> Sequence[StoredPlan]:
        return [replace(plan, steps=()) for plan in self.stored_plans.values()]

    async def plan(self, environment: str, number: int) -> StoredPlan:
        return _numbered(self.stored_plans, number)

    async def approve(self, environment: str, number: int) -> StoredPlan:
        self.stored_plans[number] = replace(_numbered(self.stored_plans, number), approved_by="ada")
        return self.stored_plans[number]

    async def withdraw_approval(self, environment: str, number: int) -> StoredPlan:
        self.stored_plans[number] = replace(_numbered(self.stored_plans, number), approved_by="")
        return self.stored_plans[number]

    async def tasks(self, environment: str) -> Sequence[Task]:
        self.record("tasks", environment)
        return list(self.stored_tasks.values())

    async def report(self, environment: str, number: int) -> AsyncIterator[ReportLine | Task]:
        task = _numbered(self.stored_tasks, number)
        yield ReportLine(1, task.created, "alpha", "info", f"{task.action} has begun")
        yield task

    async def cancel_task(self, environment: str, number: int) -> Task:
        self.stored_tasks[number] = replace(_numbered(self.stored_tasks, number), state="cancelled")
        return self.stored_tasks[number]

    async def secrets(self, environment: str) -> Sequence[StoredSecret]:
        return [StoredSecret("env:TOKEN", "ada", 0.0)]

    async def send_secrets(self, environment: str, names: Sequence[str]) -> Sequence[StoredSecret]:
        self.record("send", environment, *names)
        return await self.secrets(environment)


def _numbered(stored: Mapping[int, T], number: int) -> T:
    if number not in stored:
        raise NotFound(f"there is nothing with the number {number}")
    return stored[number]
