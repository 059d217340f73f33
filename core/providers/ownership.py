"""Machine ownership: checks a machine's mark before anything else is done, and marks it before anything is changed."""

from __future__ import annotations

import base64
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from core.api.home.ownership import AlreadyOwned
from core.engine.step import Change, Report
from core.machines.facts import gather_host
from core.machines.observed import HostFacts
from core.machines.ssh.connection import Connection
from core.machines.ssh.connections import Connections
from core.machines.ssh.errors import command_error
from core.providers.marks import Mark, describe_owner, desired_mark, is_same_machine, read_mark
from core.support.deadlines import SLOW_ANSWER, Deadline
from core.support.errors import Refusal, Trouble

_CHANGE = Path(__file__).with_name("mark.sh").read_text(encoding="utf-8")
_MARK_CHANGED = 3


@dataclass(frozen=True, slots=True)
class Ownership:
    """Distinguishes the machines of an environment from those of others.

    `own_mark` gives our mark for a machine of a component, `is_known` says whether our records have the machine.
    `taken` are the names that the user typed to take machines over. `remove_workloads` stops and removes what an
    environment runs on a machine.
    """

    own_mark: Callable[[str, str], Mark]
    is_known: Callable[[str], bool]
    remove_workloads: Callable[[str, str, Report], Awaitable[None]]
    taken: frozenset[str] = frozenset()

    def owner(self, component: str, machine: str, facts: HostFacts) -> str:
        """A description of the machine's owner; empty if it is ours or has no owner."""
        return describe_owner(self.own_mark(component, machine), facts, is_recorded=self.is_known(machine))

    async def current_owner(self, connections: Connections, component: str, machine: str) -> str | None:
        """The owner that a recorded machine reports now: empty if it is ours, None if it does not answer."""
        try:
            async with Deadline(SLOW_ANSWER):
                facts = await gather_host(await connections.get(machine))
        except (Trouble, OSError, TimeoutError):
            return None
        return self.owner(component, machine, facts)

    def require_ownership(self, component: str, machine: str, name: str, facts: HostFacts) -> None:
        """Raises `AlreadyOwned` if somebody else owns the machine and the user did not name it to take it over."""
        if name not in self.taken and (owner := self.owner(component, machine, facts)):
            raise AlreadyOwned({name: owner})

    def changes(self, component: str, machine: str, facts: HostFacts) -> Sequence[Change]:
        """The change of the machine's mark that makes it ours."""
        current, desired = read_mark(facts.mark), desired_mark(self.own_mark(component, machine), facts)
        if current == desired:
            return []
        before = facts.mark.decode(errors="replace")
        return [Change("update" if current else "create", f"mark of {machine}", before, desired.text.decode())]

    async def claim(
        self, connection: Connection, component: str, machine: str, facts: HostFacts, report: Report
    ) -> None:
        """Mark the machine as ours; if it is taken over, first remove what somebody else runs there."""
        own_mark = self.own_mark(component, machine)
        desired, observed = desired_mark(own_mark, facts), facts.mark
        if (owner := self.owner(component, machine, facts)) and not is_same_machine(own_mark, facts):
            report(f"taking over {machine} from {owner}: its workloads are removed", "warning")
            previous = read_mark(observed)
            await self.remove_workloads((previous and previous.environment) or own_mark.environment, machine, report)
            observed = b""
        if read_mark(observed) != desired:
            await change_mark(connection, observed, desired.text)


async def change_mark(connection: Connection, observed: bytes, desired: bytes) -> None:
    """Replace a machine's mark, provided it is still the `observed` one.

    Raises:
        Refusal: somebody else changed the mark in the meantime.
        Trouble: the mark cannot be written.
    """
    lines = "".join(f"{base64.b64encode(content).decode()}\n" for content in (observed, desired))
    outcome = await connection.run(_CHANGE, stdin=lines, check=False)
    if outcome.status == _MARK_CHANGED:
        raise Refusal("somebody else has just taken this machine", where=connection.name, fix="check the plan again")
    if outcome.status:
        raise command_error(connection.name, _CHANGE, outcome)
