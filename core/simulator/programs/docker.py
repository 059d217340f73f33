"""dockerd: serves the API of the host's engine on its socket and restarts its containers."""

from __future__ import annotations

import asyncio
import json
import shutil
from pathlib import Path
from typing import TYPE_CHECKING, Any

from core.simulator.docker.settings import settings_error
from core.simulator.machine.program import Context, ProgramFailed, program
from core.support.unix_sockets import socket_directory

if TYPE_CHECKING:
    from core.simulator.docker.engine import Engine
    from core.simulator.docker.web.server import EngineServer
    from core.simulator.machine.machine import Machine

SOCKET = "/run/docker.sock"
_SETTINGS = "/etc/docker/daemon.json"


@program("dockerd")
class Dockerd:
    """Ready when it accepts requests. Its containers stop with it, unless live-restore is set."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._machine = context.machine
        self._folder: Path | None = None
        self._server: EngineServer | None = None
        self._started_with: dict[str, Any] = {}

    async def start(self) -> None:
        """Restore the engine's containers and serve its API."""
        from core.simulator.docker.web.server import EngineServer

        self._started_with = self._settings()
        engine = engine_of(self._machine)
        await engine.start_daemon(self._started_with.get("bip", ""))
        # Paths of sockets are limited in length, and the home's path may be too long.
        self._folder = socket_directory("docker.sock")
        self._server = EngineServer(engine, self._folder / "docker.sock")
        await self._server.start()
        self._machine.files.write(SOCKET, b"", 0o660)
        self._machine.ports.sockets[SOCKET] = self._folder / "docker.sock"
        self._context.log("API listen on /run/docker.sock")

    async def stop(self) -> None:
        """Stop serving. The containers are stopped only if the machine stays on."""
        self._machine.ports.sockets.pop(SOCKET, None)
        if self._server is not None:
            await self._server.stop()
        if self._folder is not None:
            shutil.rmtree(self._folder, ignore_errors=True)
        if self._machine.powered:
            self._machine.files.remove(SOCKET)
            if not self._started_with.get("live-restore"):
                await engine_of(self._machine).stop_daemon()

    def _settings(self) -> dict[str, Any]:
        text = self._machine.files.text(_SETTINGS) or "{}"
        try:
            settings: dict[str, Any] = json.loads(text)
        except ValueError as error:
            message = f"unable to configure the Docker daemon with file {_SETTINGS}: {error}"
            raise ProgramFailed(message) from error
        if reason := settings_error(settings):
            raise ProgramFailed(f"failed to start daemon: {reason}")
        return settings


def engine_of(machine: Machine) -> Engine:
    """The machine's engine, created on first use after a boot."""
    from core.simulator.docker.engine import Engine

    engines: dict[str, Engine] = machine.world.shared.setdefault("docker engines", {})
    if machine.id not in engines:
        engines[machine.id] = Engine(machine)
        machine.ports.add_route(engines[machine.id].listener_at)
        machine.spawn(_remove_at_power_off(engines, machine.id), "docker engine")
    return engines[machine.id]


async def _remove_at_power_off(engines: dict[str, Engine], id: str) -> None:
    """Remove the engine and its published ports when the machine is powered off."""
    try:
        await asyncio.Event().wait()
    finally:
        engines.pop(id).lifecycle.published.close_all()
