"""Servers: creates, recovers and replaces them, and waits until deleted ones are gone."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Awaitable, Callable, Mapping
from typing import Any

from core.engine.step import Report
from core.providers.openstack.client.calls import Calls
from core.providers.openstack.client.errors import Conflict, NotFound
from core.providers.openstack.compute.boot_volumes import Volumes
from core.providers.openstack.objects.listing import list_building, list_servers, server_row
from core.providers.openstack.objects.names import IDENTITY, Marks
from core.providers.openstack.objects.ownership import UNREACHABLE, get_owned, unreachable_error
from core.providers.openstack.objects.records import Server
from core.support.backoff import Backoff
from core.support.errors import Refusal, Transient, Trouble
from core.support.shared_requests import SharedRequest

MAX_ATTEMPTS = 3
"""Servers created in succession for a machine before its fault counts as permanent."""

DELETION_TIMEOUT = 180.0
"""Seconds until a deleted server must be gone."""

STATES: Mapping[str, str] = {
    "ACTIVE": "running",
    "PASSWORD": "running",
    "MIGRATING": "running",
    "VERIFY_RESIZE": "running",
    "SHUTOFF": "stopped",
    "PAUSED": "stopped",
    "SUSPENDED": "stopped",
    "RESCUE": "stopped",
    "SHELVED": "stopped",
    "SHELVED_OFFLOADED": "stopped",
    "ERROR": "error",
    "DELETED": "gone",
    "SOFT_DELETED": "gone",
}
"""The status of `CloudMachine` for each status of Nova; any other is a transition and counts as "building".

Source: docs.openstack.org, Compute API guide, "Server Concepts"."""

_RECOVERY_CALLS: Mapping[str, tuple[str, str]] = {
    "ERROR": ("reboot_server", "rebooted, as it has run before"),
    "SHUTOFF": ("start_server", "started"),
    "PAUSED": ("unpause_server", "unpaused"),
    "SUSPENDED": ("resume_server", "resumed"),
    "RESCUE": ("unrescue_server", "taken out of rescue"),
    "SHELVED": ("unshelve_server", "unshelved"),
    "SHELVED_OFFLOADED": ("unshelve_server", "unshelved"),
}
"""The SDK's call that gets a server running again, by status, with a description for the report."""

SOFT_DELETED = "SOFT_DELETED"
"""Nova's status of a deleted server that can still be restored; it keeps its ports and volumes.

Source: `soft_delete_instance` in nova/compute/manager.py."""

_NO_HOST = "No valid host"
_MIN_POLL_INTERVAL, _MAX_POLL_INTERVAL = 0.5, 3.0
_CHEAP_CHECKS = 20
"""The number of cheap status checks after which a server in creation is queried by its id."""

_STATUS_CHANGE_TIMEOUT = 60.0
"""Seconds in which a server's status should change after a call."""

_COLOURS = re.compile(r"\x1b?\[\d[\d;:]*m")
"""Colour escape sequences, of which Nova removes only the escape character.

Source: nova/api/openstack/compute/console_output.py.
"""

CreateServer = Callable[[int], Awaitable[Server]]


def state(server: Server) -> str:
    """The server's status for `CloudMachine`, or "gone"."""
    return STATES.get(server.status, "building")


def current_server(machine: str, servers: list[Server]) -> Server | None:
    """The machine's server of the newest generation, None if there is none.

    Raises:
        Refusal: there are several servers of that generation.
    """
    alive = [server for server in servers if state(server) != "gone"]
    if len(alive) > 1 and alive[0].generation == alive[1].generation:
        ids = ", ".join(server.id for server in alive)
        fix = f"take the metadata `{IDENTITY}` off all but one, which makes those yours"
        raise Refusal(f"{len(alive)} servers are marked as {machine}: {ids}", where=machine, fix=fix)
    return alive[0] if alive else None


def require_reachable(servers: list[Server]) -> None:
    """Raises `Transient` if the Nova cell of one of these servers does not answer."""
    if unreachable := [server.id for server in servers if server.status == UNREACHABLE]:
        raise unreachable_error(*unreachable)


def _broken_server(machine: str, server: Server) -> Refusal:
    """The error for a failed server that has run: it has a node's data, so that only the user may discard it."""
    message = (
        f"server {server.name} has run before and is now {server.status}: {server.fault or 'the cloud gave no reason'}"
    )
    fix = "have it repaired, or its disk saved; a deployment replaces the machine only once this server is gone"
    return Refusal(message, where=machine, fix=fix)


def _polling_pauses() -> Backoff:
    return Backoff(_MIN_POLL_INTERVAL, _MAX_POLL_INTERVAL, 1.4)


class Servers:
    """Creates, recovers and deletes servers; `pause` waits between two checks."""

    def __init__(self, calls: Calls, marks: Marks, pause: Callable[[float], Awaitable[None]] = asyncio.sleep) -> None:
        self._calls = calls
        self._marks = marks
        self._all = SharedRequest(lambda: list_servers(calls, marks))
        self._building = SharedRequest(lambda: list_building(calls, marks))
        self._volumes = Volumes(calls, marks, pause)
        self._pause = pause

    async def ensure_running(
        self, machine: str, existing: list[Server], first: int, create: CreateServer, report: Report
    ) -> Server:
        """The machine's running server; `create` creates one of a given generation, starting with `first`.

        Raises:
            Refusal: the cloud has no capacity, or there are several servers for the machine.
            Trouble: several new servers failed in succession; the message has the last fault.
        """
        server = current_server(machine, existing)
        for old in existing:
            replaced = server is not None and old.generation < server.generation and state(old) != "gone"
            # Otherwise it would hold the machine's port for hours.
            if replaced or old.status == SOFT_DELETED:
                await self.delete(old, report)
        candidate = server or await create(first)
        for attempt in range(1, MAX_ATTEMPTS + 1):
            candidate = await self._recover(machine, await self.wait_until_settled(candidate), report)
            if state(candidate) == "running":
                return candidate
            if candidate.launched:
                raise _broken_server(machine, candidate)
            await self._discard_failed(machine, candidate, report)
            if attempt < MAX_ATTEMPTS:
                candidate = await create(candidate.generation + 1)
        raise Trouble(
            f"{MAX_ATTEMPTS} new servers failed in succession; last fault: {candidate.fault or 'none given'}",
            where=machine,
            fix="ask the cloud's operator, or choose another flavor, image or zone",
        )

    async def restart(self, machine: str, server: Server, report: Report) -> None:
        """Hard-reboot an active server, or recover one in any other state.

        A hard reboot is like a power cycle (docs.openstack.org, Compute API guide, "Server Concepts").
        """
        require_reachable([server])
        if server.status != "ACTIVE":
            await self._recover(machine, server, report)
            return
        report(f"rebooting server {server.name}")
        await self._calls.execute(
            lambda cloud: cloud.compute.reboot_server(get_owned(cloud, self._marks, "server", server.id), "HARD")
        )

    async def wait_until_settled(self, server: Server) -> Server:
        """The server after its current transition; the caller limits the time."""
        pauses, polls = _polling_pauses(), 0
        while state(server) == "building":
            require_reachable([server])
            await self._pause(pauses.take())
            polls += 1
            # If the cloud ignores the status filter, the server would be listed as building for ever.
            if server.id not in await self._building.answer() or polls % _CHEAP_CHECKS == 0:
                server = await self.refresh(server)
        return server

    async def refresh(self, server: Server) -> Server:
        """The server's current state.

        Raises:
            Transient: it was deleted in the meantime.
        """
        current = await self._find(server)
        if current is None or state(current) == "gone":
            raise Transient(f"server {server.name} was deleted in the meantime", where=server.machine)
        return current

    async def delete(self, server: Server, report: Report) -> None:
        """Delete a server and wait until it is gone.

        Raises:
            Transient: the deletion failed or takes too long.
        """
        report(f"deleting server {server.name}")
        await self._volumes.mark(server)
        await self._request_deletion(server)
        waited, pauses = 0.0, _polling_pauses()
        while waited < DELETION_TIMEOUT:
            current = await self._find(server)
            if current is None:
                await self._volumes.ensure_deleted(server, report)
                return
            if current.status == SOFT_DELETED:
                report(f"server {server.name} is only soft-deleted: deleting it permanently")
                await self._request_deletion(server, force=True)
            if state(current) == "error" and state(server) != "error":
                raise Transient(f"server {server.name} was not deleted: {current.fault or 'no reason given'}")
            wait = pauses.take()
            await self._pause(wait)
            waited += wait
        raise Transient(f"server {server.name} is still there {DELETION_TIMEOUT:.0f} s after its deletion was accepted")

    async def console(self, server: Server, lines: int = 40) -> str:
        """The last lines of the server's console."""
        answer: Any = await self._calls.query(
            lambda cloud: cloud.compute.get_server_console_output(server.id, length=lines)
        )
        return _COLOURS.sub("", str(answer.get("output", "") if isinstance(answer, Mapping) else answer))

    async def _request_deletion(self, server: Server, *, force: bool = False) -> None:
        def delete(cloud: Any) -> None:
            owned = get_owned(cloud, self._marks, "server", server.id)
            cloud.compute.delete_server(owned, ignore_missing=True, force=force)

        try:
            await self._calls.execute(delete)
        except (NotFound, Conflict):
            # Conflict: Nova is running another task on it; the caller checks whether it disappears.
            return

    async def _find(self, server: Server) -> Server | None:
        """The server's current state, None if it is gone; concurrent callers share a listing."""
        for listed in await self._all.answer():
            if listed.id == server.id:
                return None if listed.status == "DELETED" else listed
        try:
            current = await self._calls.query(
                lambda cloud: server_row(get_owned(cloud, self._marks, "server", server.id))
            )
        except NotFound:
            return None
        return None if current.status == "DELETED" else current

    async def _recover(self, machine: str, server: Server, report: Report) -> Server:
        recovery = _RECOVERY_CALLS.get(server.status)
        if recovery is None or (server.status == "ERROR" and not server.launched):
            return server
        call, action = recovery
        reason = f" ({server.fault})" if server.fault else ""
        report(f"server {server.name} is {server.status}{reason}: it is {action}", "warning" if reason else "info")
        kind = ("HARD",) if call == "reboot_server" else ()
        try:
            await self._calls.execute(
                lambda cloud: getattr(cloud.compute, call)(get_owned(cloud, self._marks, "server", server.id), *kind)
            )
        except Conflict as conflict:
            raise Transient(conflict.what, where=machine) from conflict
        return await self._wait_for_change(server)

    async def _wait_for_change(self, server: Server) -> Server:
        """The server after its status has changed, which can take a while after a call."""
        waited, pauses, before = 0.0, _polling_pauses(), server.status
        while server.status == before and waited < _STATUS_CHANGE_TIMEOUT:
            wait = pauses.take()
            await self._pause(wait)
            waited += wait
            server = await self.refresh(server)
        return await self.wait_until_settled(server)

    async def _discard_failed(self, machine: str, server: Server, report: Report) -> None:
        fault = server.fault or "the cloud gave no reason"
        report(f"new server {server.name} failed: {fault}", "warning")
        await self.delete(server, report)
        if _NO_HOST in fault:
            raise Refusal(
                f"the cloud has no capacity for it: {fault}",
                where=machine,
                fix="choose a smaller flavor or another zone, or ask the cloud's operator for capacity",
            )
