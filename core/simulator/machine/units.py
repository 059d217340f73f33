"""A machine's units: systemd's operations on services, with their dependencies and order."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Sequence
from typing import TYPE_CHECKING

import msgspec

from core.simulator.machine.service import Service
from core.simulator.machine.unit_files import FOLDERS
from core.simulator.machine.unit_state import UnitState, UnitStatus

if TYPE_CHECKING:
    from core.simulator.machine.machine import Machine

_ETC = FOLDERS[0]
_TARGETS = ("sysinit.target", "basic.target", "multi-user.target")
"""The targets that a boot reaches, in this order."""


class Units:
    """All units of a machine. Names may be given without ".service".

    Operations return systemctl's error messages, none on success.
    """

    def __init__(self, machine: Machine, save: Callable[[], None]) -> None:
        self._machine = machine
        self._save = save
        self._services: dict[str, Service] = {}

    def service(self, name: str) -> Service:
        """A unit, even if it has no file."""
        name = full_name(name)
        if name not in self._services:
            self._services[name] = Service(self._machine, name)
        return self._services[name]

    def status(self, name: str) -> UnitStatus:
        """A unit as systemctl shows it."""
        service = self.service(name)
        return service.status(self.enabled(service.name))

    def is_active(self, name: str) -> bool:
        """Whether a unit is active."""
        return self.service(name).active

    def names(self) -> list[str]:
        """The names of all units that have a file or a state."""
        files = {name for folder in FOLDERS for name in self._machine.files.listing(folder) if "." in name}
        return sorted({name for name in (*files, *self._services) if name.endswith(".service")})

    def enabled(self, name: str) -> str:
        """systemd's UnitFileState, from the links in the targets' directories; "static" if WantedBy= is missing."""
        definition = self.service(name).definition
        if definition.load == "masked":
            return "masked"
        if not definition.path:
            return ""
        if self._links(full_name(name)):
            return "enabled"
        return "disabled" if definition.wanted_by else "static"

    async def start(self, *names: str) -> list[str]:
        """Start units and those that they require or want, in order."""
        missing = [f"Failed to start {name}: Unit {name} {_reason(self, name)}." for name in self._missing(names)]
        existing = [name for name in map(full_name, names) if name not in self._missing(names)]
        outcomes = await self._run(self._closure(existing))
        return missing + [
            _job_failed(self.service(name), outcomes[name]) for name in existing if outcomes[name] != "done"
        ]

    async def stop(self, *names: str) -> list[str]:
        """Stop units, after those that require them."""
        for name in self._with_dependents(names):
            await self.service(name).stop()
        return [
            f"Failed to stop {name}: Unit {name} not loaded."
            for name in map(full_name, names)
            if self.service(name).definition.load == "not-found"
        ]

    async def restart(self, *names: str) -> list[str]:
        """Restart units and the running ones that require them."""
        affected = [*self._with_dependents(names)]
        to_restart = [name for name in affected if self.service(name).active or name in map(full_name, names)]
        missing = self._missing(names)
        for name in affected:
            if name not in missing:
                self.service(name).restarting = True
                await self.service(name).stop()
        messages = await self.start(*names)
        await self.start(*(name for name in to_restart if name not in map(full_name, names)))
        return [message.replace("Failed to start", "Failed to restart") for message in messages]

    async def reload(self, *names: str) -> list[str]:
        """Make units read their configuration again."""
        messages = [await self.service(name).reload() for name in names]
        return [message for message in messages if message]

    async def reload_or_restart(self, *names: str) -> list[str]:
        """Reload running units that support it, and restart the others."""
        messages: list[str] = []
        for name in names:
            service = self.service(name)
            can_reload = service.active and service.definition.all("Service", "ExecReload")
            messages += await (self.reload if can_reload else self.restart)(name)
        return messages

    def enable(self, *names: str) -> list[str]:
        """Link units into the targets that want them; returns systemctl's output."""
        messages = []
        for name in map(full_name, names):
            definition = self.service(name).definition
            if definition.load in ("not-found", "masked"):
                masked = definition.load == "masked"
                reason = f"{definition.path} is masked" if masked else f"{name} does not exist"
                messages.append(f"Failed to enable unit: Unit file {reason}.")
                continue
            for target in definition.wanted_by:
                link = f"{_ETC}/{target}.wants/{name}"
                if not self._machine.files.entry(link, follow=False):
                    self._machine.files.link(link, definition.path)
                    messages.append(f"Created symlink {link} -> {definition.path}.")
        return messages

    def disable(self, *names: str) -> list[str]:
        """Remove the links that `enable` created; returns systemctl's output."""
        messages = []
        for name in map(full_name, names):
            if not self.service(name).definition.path and not self._links(name):
                messages.append(f"Failed to disable unit: Unit file {name} does not exist.")
            for link in self._links(name):
                self._machine.files.remove(link)
                messages.append(f'Removed "{link}".')
        return messages

    def daemon_reload(self) -> None:
        """Read all unit files again."""
        for service in self._services.values():
            service.reload_definition()

    def reset_failed(self, *names: str) -> None:
        """Make failed units inactive and reset their start counters."""
        for name in names or tuple(self._services):
            self.service(name).reset_failed()

    async def boot(self) -> None:
        """Start the enabled units."""
        self._services = {name: Service(self._machine, name) for name in self._services}
        for target in _TARGETS:
            names = self._machine.files.listing(f"{_ETC}/{target}.wants")
            await self._run(self._closure([name for name in names if not self._missing([name])]))

    async def resume(self) -> None:
        """Start the programs again after the simulator was stopped."""
        running = [name for name, service in self._services.items() if service.state.active != "inactive"]
        order = self._ordered(running)
        await self._run_each(order, self._resume_one)

    async def shut_down(self, *, orderly: bool) -> None:
        """End all units in reverse order: stop them if `orderly`, otherwise kill them."""
        for name in reversed(self._ordered(list(self._services))):
            service = self._services[name]
            await (service.stop() if orderly else service.kill())

    def changed(self) -> None:
        """Store the state of the units, because one of them changed."""
        self._save()

    def dump(self) -> bytes:
        """The states of all units."""
        return msgspec.json.encode({name: service.state for name, service in self._services.items()})

    def load(self, stored: bytes) -> None:
        """Restore the stored states."""
        for name, state in msgspec.json.decode(stored, type=dict[str, UnitState]).items():
            self._services[name] = Service(self._machine, name, state)

    async def _resume_one(self, name: str) -> str:
        service = self.service(name)
        if service.active:
            await service.resume()
        elif service.state.active in ("activating", "deactivating"):
            service.state.active = "inactive"
            await service.start()
        return "done"

    def _reached(self, name: str) -> bool:
        service = self.service(name)
        return service.active or (service.definition.type == "oneshot" and service.state.result == "success")

    def _missing(self, names: Iterable[str]) -> list[str]:
        return [name for name in map(full_name, names) if self.service(name).definition.load in ("not-found", "masked")]

    def _links(self, name: str) -> list[str]:
        folders = [folder for folder in self._machine.files.listing(_ETC) if folder.endswith((".wants", ".requires"))]
        links = [f"{_ETC}/{folder}/{name}" for folder in folders]
        return [link for link in links if self._machine.files.entry(link, follow=False)]

    def _closure(self, names: Sequence[str]) -> list[str]:
        """The units and, recursively, those with a file that they require or want, in start order."""
        closure: dict[str, None] = {}
        pending = list(names)
        while pending:
            name = pending.pop()
            if name in closure:
                continue
            closure[name] = None
            definition = self.service(name).definition
            needed = [
                dependency
                for dependency in (*definition.requires, *definition.wants)
                if dependency.endswith(".service")
            ]
            pending += [dependency for dependency in needed if not self._missing([dependency])]
        return self._ordered(list(closure))

    def _ordered(self, names: Sequence[str]) -> list[str]:
        """Sort units by their After= and Before=. A cycle is broken where it is found."""
        predecessors = self._predecessors(names)
        order: dict[str, None] = {}

        def visit(name: str, path: tuple[str, ...]) -> None:
            for before in predecessors[name]:
                if before not in path and before not in order:
                    visit(before, (*path, name))
            order[name] = None

        for name in names:
            if name not in order:
                visit(name, ())
        return list(order)

    def _predecessors(self, names: Sequence[str]) -> dict[str, list[str]]:
        selected = set(names)
        predecessors = {
            name: [earlier for earlier in self.service(name).definition.after if earlier in selected] for name in names
        }
        for name in names:
            for later in self.service(name).definition.before:
                if later in selected:
                    predecessors[later].append(name)
        return predecessors

    async def _run(self, order: Sequence[str]) -> dict[str, str]:
        """Start units; returns the result of each one: "done", "failed" or "dependency"."""
        return await self._run_each(order, self._start_one)

    async def _run_each(self, order: Sequence[str], act: Callable[[str], Awaitable[str]]) -> dict[str, str]:
        """Call `act` for all units concurrently, but for each unit only after its predecessors."""
        predecessors = self._predecessors(order)
        finished: dict[str, asyncio.Event] = {name: asyncio.Event() for name in order}
        position = {name: number for number, name in enumerate(order)}

        async def run_unit(name: str) -> str:
            try:
                for before in predecessors[name]:
                    # In a broken cycle, a predecessor may come later.
                    if position[before] < position[name]:
                        await finished[before].wait()
                return await act(name)
            finally:
                finished[name].set()

        return dict(zip(order, await asyncio.gather(*(run_unit(name) for name in order)), strict=True))

    async def _start_one(self, name: str) -> str:
        service = self.service(name)
        required = (dependency for dependency in service.definition.requires if dependency.endswith(".service"))
        if not service.active and not all(self._reached(dependency) for dependency in required):
            text = f"Dependency failed for {name}.\n{name}: Job {name}/start failed with result 'dependency'."
            self._machine.journal.append(name, text, source="systemd", pid=1)
            return "dependency"
        return "done" if await service.start() else "failed"

    def _with_dependents(self, names: Iterable[str]) -> list[str]:
        """Units and the running ones that require them, the dependents first."""
        ordered: dict[str, None] = {}
        for name in map(full_name, names):
            for dependent, service in list(self._services.items()):
                if name in service.definition.requires and service.state.active in ("active", "activating"):
                    ordered.update(dict.fromkeys(self._with_dependents([dependent])))
            ordered[name] = None
        return list(ordered)


def full_name(name: str) -> str:
    """A unit's name with its suffix; ".service" by default."""
    return name if "." in name.rpartition("/")[2] else f"{name}.service"


def _reason(units: Units, name: str) -> str:
    return "is masked" if units.service(name).definition.load == "masked" else "not found"


def _job_failed(service: Service, outcome: str) -> str:
    name = service.name
    if service.state.result == "timeout":
        reason = "a timeout was exceeded"
    elif outcome == "dependency":
        return f"A dependency job for {name} failed. See 'journalctl -xe' for details."
    elif service.state.result == "resources":
        reason = "of unavailable resources or another system error"
    else:
        reason = "the control process exited with error code"
    hint = f'See "systemctl status {name}" and "journalctl -xeu {name}" for details.'
    return f"Job for {name} failed because {reason}.\n{hint}"
