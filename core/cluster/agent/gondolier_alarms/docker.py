"""The checks of a Docker host: its engine, containers, published ports, disks and backups."""

from __future__ import annotations

import http.client
import json
import socket
from collections.abc import Iterator
from contextlib import closing

from ..gondolier_backup.settings import STATUS
from ..gondolier_backup.status import decode_status
from .alerts import Machine
from .backups import backup_faults
from .disks import disk_faults
from .ledger import Ledger
from .ports import port_faults
from .settings import JSON, Settings, Targets
from .window import Fault

HOST, APPLICATION = "gondolier.io/host", "gondolier.io/application"
_TIMEOUT = 10


class DockerHost:
    """Implements `Site`; `engine` is the path of Docker's socket."""

    def __init__(self, settings: Settings, machine: Machine, engine: str) -> None:
        self._settings, self._machine, self._engine = settings, machine, engine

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
            rows = [row for row in self._containers() if row["Labels"].get(HOST) == self._settings.component]
        except (OSError, ValueError, http.client.HTTPException) as error:
            yield Fault("engine", "degraded", f"the Docker engine does not answer: {error}", hides="container ")
            return
        for name in targets.applications:
            states = [_state(row) for row in rows if row["Labels"].get(APPLICATION) == name]
            if "running" not in states:
                yield Fault(f"container {name}", "down", f"{name}: {states[0] if states else 'no container'}")

    def _containers(self) -> list[JSON]:
        with closing(connection := http.client.HTTPConnection("docker")):
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(_TIMEOUT)
            connection.sock.connect(self._engine)
            connection.request("GET", "/containers/json?all=1")
            if (answer := connection.getresponse()).status != 200:
                raise OSError(f"HTTP {answer.status}")
            return list(json.load(answer))


def _state(row: JSON) -> str:
    """The list has a container's health only in its text (`State.String` in moby's container/state.go)."""
    return "unhealthy" if row["State"] == "running" and "(unhealthy)" in row["Status"] else str(row["State"])
