"""Reaches the requested machines, after the jump hosts that lead to them."""

from __future__ import annotations

from core.backend.init.destinations import Contact, trusted_contacts
from core.backend.init.interview import Interview
from core.backend.init.logins import Logins
from core.backend.init.requested_machines import RequestedMachines, jump_hosts_of


async def reach(interview: Interview, logins: Logins, machines: RequestedMachines) -> dict[str, Contact]:
    """Trust each machine's host key. Raises `Refusal` unless that worked for all, and each login to a jump host."""
    if jump_hosts := {
        label: jump_host for label, jump_host in jump_hosts_of(machines).items() if not logins.knows(label)
    }:
        await interview.each(await reach(interview, logins, jump_hosts), logins.open_jump_host)
        interview.stop_after_errors()
    through = {label: logins.jump_host(label) for label in jump_hosts_of(machines)}
    return await trusted_contacts(interview, machines, through)
