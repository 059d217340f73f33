"""Runs on a Docker host as a service: restarts the containers whose liveness probe fails, as kubelets do.

Docker only marks a container as unhealthy (`handleProbeResult` in moby's daemon/health.go). What is asked stands in a
label of each container, so that this needs no configuration.
"""

from __future__ import annotations

import asyncio
import json
from collections.abc import Awaitable, Callable

from core.agent.common.docker import SOCKET, Docker
from core.agent.common.probe import Answer, Request, ask
from core.agent.common.records import JSON
from core.agent.common.threads import in_thread

LABEL = "gondolier.io/liveness"
_PAUSE = 2.0
"""Seconds between two looks for containers that are new."""

Probe = Callable[[Request], Awaitable[Answer]]
Log = Callable[[str], None]


class Liveness:
    """Asks the containers of the engine behind a socket; `probe` asks a port of theirs."""

    def __init__(self, socket: str, probe: Probe, log: Log) -> None:
        self._socket = socket
        self._probe = probe
        self._log = log
        self._tasks: dict[str, asyncio.Task[None]] = {}

    async def run(self) -> None:
        """Watch every container that has a probe, until this is cancelled."""
        try:
            while True:
                await self._look()
                await asyncio.sleep(_PAUSE)
        finally:
            for task in self._tasks.values():
                task.cancel()

    async def _look(self) -> None:
        try:
            rows = json.loads(await self._ask("GET", "/containers/json"))
        except OSError as error:
            self._log(f"the engine does not answer: {error}")
            return
        self._tasks = {id: task for id, task in self._tasks.items() if not task.done()}
        for row in rows:
            if LABEL in row["Labels"] and row["Id"] not in self._tasks:
                self._tasks[row["Id"]] = asyncio.create_task(self._watch(row["Id"]))

    async def _watch(self, container: str) -> None:
        """Probe a container each time it has started, and restart it after enough failures in a row."""
        started, failures = "", 0
        while shown := await self._shown(container):
            probe = json.loads(shown["Config"]["Labels"][LABEL])
            if shown["State"]["StartedAt"] != started:
                started, failures = shown["State"]["StartedAt"], 0
                await asyncio.sleep(probe["delay"])
            reason = await self._failing(shown, probe)
            failures = failures + 1 if reason else 0
            if failures >= probe["failures"]:
                self._log(f"{shown['Name'][1:]} is restarted: its liveness probe failed {failures} times: {reason}")
                await self._restart(container)
            await asyncio.sleep(probe["period"])

    async def _restart(self, container: str) -> None:
        try:
            await self._ask("POST", f"/containers/{container}/restart")
        except OSError as error:
            self._log(f"it could not be restarted, its probe goes on: {error}")

    async def _shown(self, container: str) -> JSON:
        """The container as it is now, empty where it does not run any more: the next look finds it if it comes back."""
        try:
            shown: JSON = json.loads(await self._ask("GET", f"/containers/{container}/json"))
        except OSError:
            return {}
        return shown if shown["State"]["Running"] else {}

    async def _failing(self, shown: JSON, probe: JSON) -> str:
        """Why the probe fails, empty where it succeeds."""
        try:
            return await (self._command(shown["Id"], probe) if probe["kind"] == "command" else self._port(shown, probe))
        except TimeoutError:
            return f"no answer within {probe['timeout']} s"
        except OSError as error:
            return str(error)

    async def _port(self, shown: JSON, probe: JSON) -> str:
        networks = shown["NetworkSettings"]["Networks"].values()
        address = next((each["IPAddress"] for each in networks if each["IPAddress"]), "")
        answer = await self._probe(Request(address, probe["port"], probe.get("path"), timeout=probe["timeout"]))
        return "" if answer.passes_probe else answer.text

    async def _command(self, container: str, probe: JSON) -> str:
        wanted = {"Cmd": probe["command"], "AttachStdout": True, "AttachStderr": True}
        run = json.loads(await self._ask("POST", f"/containers/{container}/exec", wanted))["Id"]
        starting = asyncio.ensure_future(self._ask("POST", f"/exec/{run}/start", {"Tty": False}, probe["timeout"] + 1))
        # The socket's timeout would not end a command that keeps printing.
        if not (await asyncio.wait([starting], timeout=probe["timeout"]))[0]:
            starting.cancel()
            raise TimeoutError
        starting.result()
        code = json.loads(await self._ask("GET", f"/exec/{run}/json"))["ExitCode"]
        return f"status {code}" if code else ""

    async def _ask(self, method: str, path: str, body: JSON | bytes = b"", timeout: float | None = None) -> bytes:
        return await in_thread(lambda: Docker(self._socket, timeout).request(method, path, body))


def main() -> None:
    asyncio.run(Liveness(SOCKET, lambda request: in_thread(lambda: ask([request])[0]), print).run())
