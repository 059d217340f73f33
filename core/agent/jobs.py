"""Runs on a Docker host as a service: starts scheduled jobs, stops those that take too long, and removes old runs.

Each run is a container `APPLICATION.JOB.NUMBER`. Whoever starts one takes the next number after seeing that no run is
going on, and the engine gives a name only once: so a job never runs twice. Gondolier starts its own runs with `Runs`,
too.
"""

from __future__ import annotations

import asyncio
import io
import json
import re
import tarfile
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from datetime import datetime
from pathlib import Path
from typing import Any
from urllib.parse import quote, urlencode

from core.agent.common.cron import parse_schedule
from core.agent.common.docker import APPLICATION, ENVIRONMENT, HOST, SOCKET, Docker, EngineError
from core.agent.common.records import JSON
from core.agent.common.threads import in_thread

JOB, CAUSE, MARK = "gondolier.io/job", "gondolier.io/cause", "gondolier.io/mark"
TIMEOUT, IMAGE, SLOT = "gondolier.io/timeout", "gondolier.io/image", "gondolier.io/scheduled"
"""The labels of a run. `JOB` is "APPLICATION.JOB"; `SLOT` is the time for which it was scheduled."""

COMMANDS, KEPT, LATEST_START = "run", 5, 3600
"""As in `core.workloads.jobs.runs`."""

_INHERITED = ("Image", "Env", "User", "WorkingDir", "Entrypoint", "StopTimeout", "StopSignal")
_ENDED = ("exited", "dead")
_NOT_FOUND, _CONFLICT = 404, 409
_PAUSE = 2.0
_ABANDONED = 20
"""Seconds after which a container that was created and not started counts as left by a killed process."""


class Busy(Exception):
    """The job has a run that has not ended."""


class Runs:
    """The runs in the engine behind a socket. `now` is the machine's time at the last answer, rounded down."""

    def __init__(self, socket: str) -> None:
        # A container has as long to stop as its document says.
        self.socket, self._engine = socket, Docker(socket, timeout=None)

    @property
    def now(self) -> float:
        return self._engine.now

    async def listed(self) -> list[JSON]:
        """The containers of all runs, by their numbers; one that could not be started counts as exited."""
        query = urlencode({"all": 1, "filters": json.dumps({"label": [JOB]})})
        rows = json.loads(await self.ask("GET", f"/containers/json?{query}"))
        rows = sorted((row for row in rows if JOB in row["Labels"] and row["Names"]), key=_number)
        for row in (row for row in rows if row["State"] == "created"):
            if (shown := await self.shown(row["Id"])) and shown["State"].get("Error"):
                row["State"] = "exited"
        return list(rows)

    async def shown(self, name: str) -> JSON | None:
        """The container with this name or id; the engine would also take a name for the start of an id."""
        content = await self._unless_missing("GET", f"/containers/{name}/json")
        shown: JSON | None = json.loads(content) if content else None
        return shown if shown and name in (shown["Id"], shown["Name"][1:]) else None

    async def create(self, launch: JSON, model: JSON, files: bytes) -> tuple[str, str]:
        """Create the next run from a container's configuration, and return its id and name. Raises `Busy`."""
        job = f"{launch['application']}.{launch['job']}"
        rows = [row for row in await self.listed() if row["Labels"][JOB] == job]
        if launch["job"] != COMMANDS and any(map(_is_going_on, rows)):
            raise Busy
        name = f"{job}.{max(map(_number, rows), default=0) + 1}"
        try:
            created = json.loads(await self.ask("POST", f"/containers/create?name={name}", run_body(launch, model)))
        except EngineError as error:
            if error.status == _CONFLICT:
                raise Busy from None
            raise
        if files:
            await self.ask("PUT", f"/containers/{created['Id']}/archive?path=/", files)
        return created["Id"], name

    async def create_beside(self, launch: JSON, live: JSON, paths: Iterable[str]) -> tuple[str, str]:
        """Create the next run from the application's container, with its very image and copies of these files."""
        model = live["Config"] | {"Image": live["Image"], "HostConfig": live["HostConfig"]}
        requests = {path: f"/containers/{live['Id']}/archive?path={quote(path)}" for path in paths}
        archives = {path: await self._unless_missing("GET", request) for path, request in requests.items()}
        return await self.create(launch | {"image": live["Config"]["Image"]}, model, _joined(archives))

    async def start(self, container: str) -> None:
        """Start a run. One whose program cannot be started has ended, with the reason in its state."""
        try:
            await self.ask("POST", f"/containers/{container}/start")
        except EngineError:
            if not ((await self.shown(container) or {}).get("State", {}).get("Error")):
                raise

    async def stop(self, container: str) -> None:
        await self._unless_missing("POST", f"/containers/{container}/stop")

    async def tidy(self) -> None:
        """Stop the runs that are overdue, and remove abandoned and old ones."""
        rows = await self.listed()
        for row in filter(_is_going_on, rows):
            if shown := await self.shown(row["Id"]):
                await self.enforce(shown)
        for row in _oldest(rows):
            await self._remove(row["Id"])

    async def enforce(self, shown: JSON) -> None:
        """Stop a run that is overdue, or remove one that nobody has started."""
        state = shown["State"]
        if state["Running"] and self.now >= moment(state["StartedAt"]) + int(shown["Config"]["Labels"][TIMEOUT]):
            await self.stop(shown["Id"])
        if is_waiting(state) and self.now > moment(shown["Created"]) + _ABANDONED:
            await self._remove(shown["Id"])

    async def _remove(self, container: str) -> None:
        """Without force, so that a run which has started meanwhile stays."""
        try:
            await self.ask("DELETE", f"/containers/{container}?v=1")
        except EngineError as error:
            if error.status not in (_NOT_FOUND, _CONFLICT):
                raise

    async def _unless_missing(self, method: str, path: str) -> bytes:
        try:
            return await self.ask(method, path)
        except EngineError as error:
            if error.status == _NOT_FOUND:
                return b""
            raise

    async def ask(self, method: str, path: str, body: JSON | bytes = b"") -> bytes:
        """The engine's answer. Raises `EngineError` where it refuses, and OSError where it is away."""
        return await in_thread(lambda: self._engine.request(method, path, body))


def run_body(launch: JSON, model: JSON) -> JSON:
    """The request that creates a run. It has no ports, probes, name or address of its application, and no restarts."""
    is_command = launch["job"] == COMMANDS
    variables = {} if is_command else dict(entry.partition("=")[::2] for entry in model.get("Env") or ())
    body = {key: model[key] for key in _INHERITED if model.get(key) is not None}
    if launch["entrypoint"]:
        body["Entrypoint"] = _expanded(launch["entrypoint"], variables)
    return body | {
        "Cmd": _expanded(launch["command"], variables),
        "Labels": _labels(launch, model),
        "Healthcheck": {"Test": ["NONE"]},
        "HostConfig": model["HostConfig"] | {"PortBindings": {}, "RestartPolicy": {"Name": "no"}},
        "Tty": launch["tty"],
        **dict.fromkeys(("OpenStdin", "StdinOnce", "AttachStdin"), is_command),
    }


def _labels(launch: JSON, model: JSON) -> dict[str, str]:
    return {key: model["Labels"][key] for key in (ENVIRONMENT, HOST) if key in model["Labels"]} | {
        JOB: f"{launch['application']}.{launch['job']}",
        CAUSE: launch["cause"],
        MARK: launch["mark"],
        TIMEOUT: str(launch["timeout"]),
        IMAGE: launch.get("image") or model["Image"],
        SLOT: str(launch.get("slot", 0)),
    }


def _expanded(words: Sequence[str], variables: Mapping[str, str]) -> list[str]:
    return [re.sub(r"\$\(([\w.-]+)\)", lambda name: variables.get(name[1], name[0]), word) for word in words]


def _joined(archives: Mapping[str, bytes]) -> bytes:
    """One archive for a container's root, from those of single files, which have only their last name."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as joined:
        for path in filter(archives.get, archives):
            with tarfile.open(fileobj=io.BytesIO(archives[path])) as single:
                member = single.getmembers()[0]
                content = single.extractfile(member) if member.isfile() else None
                member.name, member.pax_headers = path.lstrip("/"), {}
                joined.addfile(member, content)
    return packed.getvalue() if any(archives.values()) else b""


def _number(row: JSON) -> int:
    last = row["Names"][0].rpartition(".")[2]
    return int(last) if last.isdecimal() else 0


def _is_going_on(row: JSON) -> bool:
    return row["State"] not in _ENDED


def _oldest(rows: Sequence[JSON]) -> list[JSON]:
    """The runs that have ended, and are not among the newest of their job with the same result."""
    alike: dict[tuple[str, bool], list[JSON]] = {}
    for row in (row for row in rows if not _is_going_on(row)):
        alike.setdefault((row["Labels"][JOB], row["Status"].startswith("Exited (0)")), []).append(row)
    return [row for runs in alike.values() for row in runs[:-KEPT]]


def is_waiting(state: JSON) -> bool:
    """After a failed start, a container stays `created`, with an error (moby, daemon/start.go)."""
    return state["Status"] == "created" and not state.get("Error")


def moment(text: str) -> float:
    """The seconds since the epoch of the engine's times, which have up to nine decimals."""
    whole, fraction, zone = re.split(r"(\.\d+|)(?=Z$|[+-]\d\d:\d\d$)", text, maxsplit=1)
    return datetime.fromisoformat(whole + zone.replace("Z", "+00:00")).timestamp() + float(fraction or 0)


class Scheduler:
    """Starts what is due. `read` gives a file of the settings with the time of its last change, or None."""

    def __init__(
        self, socket: str, read: Callable[[str], tuple[bytes, float] | None], log: Callable[[str], None]
    ) -> None:
        self._runs, self._read, self._log = Runs(socket), read, log
        self._started: dict[str, float] = {}

    async def run(self) -> None:
        """Work until this is cancelled."""
        await asyncio.gather(self._repeat(self._runs.tidy), self._repeat(self._start_due))

    async def _repeat(self, work: Callable[[], Any]) -> None:
        last = ""
        while True:
            try:
                await work()
                last = ""
            except OSError as error:
                if str(error) != last:
                    self._log(last := str(error))
            await asyncio.sleep(_PAUSE)

    async def _start_due(self) -> None:
        rows, failures = await self._runs.listed(), []
        for job, since in self._schedules():
            name, slot = f"{job['application']}.{job['job']}", parse_schedule(job["schedule"]).previous(self._runs.now)
            slots = (int(row["Labels"][SLOT]) for row in rows if row["Labels"][JOB] == name)
            if slot > max(since, self._runs.now - LATEST_START, self._started.get(name, 0), *slots):
                try:
                    await self._start(name, job | {"slot": slot})
                except EngineError as error:
                    failures.append(f"{name} cannot be started: {error}")
        if failures:
            raise OSError("; ".join(failures))

    def _schedules(self) -> list[tuple[JSON, float]]:
        """The declared jobs, each as its application's last good version has it, with the time of that."""
        declared = json.loads((self._read("scheduled") or (b"[]",))[0])
        files = filter(None, (self._read(f"{name}.json") for name in declared))
        return [(json.loads(content), since) for content, since in files]

    async def _start(self, name: str, job: JSON) -> None:
        """A container is stopped or paused while its volumes are copied or restored, so its jobs wait, too."""
        live = await self._runs.shown(job["application"])
        if not live or live["State"]["Status"] not in ("running", "restarting"):
            return
        if live["Config"]["Labels"].get(APPLICATION) == job["application"]:
            with suppress(Busy):
                container, run = await self._runs.create_beside(job, live, job["files"])
                await self._runs.start(container)
                self._started[name] = job["slot"]
                self._log(f"{run} started")


def _read(path: Path) -> tuple[bytes, float] | None:
    try:
        return path.read_bytes(), path.stat().st_mtime
    except FileNotFoundError:
        return None


def main(settings: str) -> None:
    asyncio.run(Scheduler(SOCKET, lambda name: _read(Path(settings, name)), print).run())
