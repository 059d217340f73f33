"""The checks of a Docker host: its engine, containers, published ports, disks and backups."""

from __future__ import annotations

from collections.abc import Iterator

from core.agent.alerts.alerts import WatchedMachine
from core.agent.alerts.backups import backup_faults
from core.agent.alerts.disks import disk_faults
from core.agent.alerts.ledger import Ledger
from core.agent.alerts.ports import port_faults
from core.agent.alerts.settings import AlertSettings, Targets
from core.agent.alerts.window import Fault
from core.agent.backups.settings import STATUS
from core.agent.backups.status import decode_status
from core.agent.common.docker import APPLICATION, HOST, Docker
from core.agent.common.records import JSON


class DockerHost:
    """Implements `Site`; `engine` is the path of Docker's socket."""

    def __init__(self, settings: AlertSettings, machine: WatchedMachine, engine: str) -> None:
        self._settings, self._machine, self._engine = settings, machine, Docker(engine, timeout=10)

    def is_mine(self) -> bool:
        return True

    def share(self, ledger: Ledger) -> Ledger:
        return ledger

    def faults(self, targets: Targets) -> list[Fault]:
        disks = disk_faults(self._settings.node, self._machine.disks(targets.paths), targets)
        backups = self._backup_faults() if targets.savers else ()
        return [*self._container_faults(targets), *port_faults(self._machine, targets), *disks, *backups]

    def _backup_faults(self) -> Iterator[Fault]:
        return backup_faults(self._settings.node, decode_status(self._machine.read(STATUS)), self._machine.now())

    def _container_faults(self, targets: Targets) -> Iterator[Fault]:
        try:
            rows = self._engine.get("/containers/json?all=1")
        except OSError as error:
            yield Fault("engine", "degraded", f"the Docker engine does not answer: {error}", hides="container ")
            return
        rows = [row for row in rows if row["Labels"].get(HOST) == self._settings.component]
        for name in targets.applications:
            states = [_state(row) for row in rows if row["Labels"].get(APPLICATION) == name]
            if "running" not in states:
                yield Fault(f"container {name}", "down", f"{name}: {states[0] if states else 'no container'}")


def _state(row: JSON) -> str:
    """The list has a container's health only in its text (`State.String` in moby's container/state.go)."""
    return "unhealthy" if row["State"] == "running" and "(unhealthy)" in row["Status"] else str(row["State"])
