"""Starts, awaits and reads the runs of a Docker host's jobs."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import asdict

from core.agent import jobs as agent
from core.agent.common.docker import EngineError
from core.agent.common.records import JSON
from core.api.terminal import Terminal
from core.machines.ssh.connection import Connection
from core.model.schema.container import Application
from core.store.vault import mask_secrets
from core.support.errors import NotFound, Refusal, Transient, Trouble, Unreachable
from core.workloads.docker import labels
from core.workloads.docker.applications import find_placements
from core.workloads.docker.configuration import Configuration, container_configuration, container_name
from core.workloads.docker.context import DockerHostContext
from core.workloads.docker.engine_socket import engine_socket
from core.workloads.docker.image_volumes import NestedMounts
from core.workloads.docker.jobs.terminal import attached, unframed
from core.workloads.docker.renames import own_containers
from core.workloads.docker.volumes import missing_volumes
from core.workloads.jobs.runs import AlreadyRunning, Launch, Run, Versions, ended_state
from core.workloads.variables import Value

_FIRST_PAUSE, _LONGEST_PAUSE = 0.05, 1.0


@asynccontextmanager
async def open_runs(connection: Connection) -> AsyncIterator[agent.Runs]:
    """The runs of a connected machine; the engine's errors in the block become Gondolier's."""
    try:
        yield agent.Runs(str(await engine_socket(connection)))
    except EngineError as error:
        raise (Transient if error.status >= 500 else Trouble)(str(error), where=connection.name) from error
    except (OSError, asyncio.IncompleteReadError) as error:
        raise Unreachable(f"the Docker engine does not answer: {error}", where=connection.name) from error


async def host_runs(connection: Connection, owner: labels.Owner) -> list[Run]:
    """The runs of a host's jobs, oldest first."""
    async with open_runs(connection) as runs:
        rows = [row for row in await runs.listed() if owner.owns(row["Labels"])]
        shown = await asyncio.gather(*(runs.shown(row["Id"]) for row in rows))
    return _by_time([_run(each) for each in shown if each])


def _by_time(numbered: Sequence[Run]) -> list[Run]:
    """Those of one job keep the order of their numbers, even if the machine's clock was set back."""
    latest, keys = dict[tuple[str, str], float](), {}
    for run in numbered:
        job = run.application, run.job
        keys[run.name] = latest[job] = max(latest.get(job, 0), run.started)
    return sorted(numbered, key=lambda run: keys[run.name])


class HostJobs:
    """Implements `Runner` for a Docker host."""

    def __init__(self, context: DockerHostContext) -> None:
        self._context = context

    async def runs(self) -> Sequence[Run]:
        return await host_runs(await self._context.connect(), self._context.owner) if self._context.exists() else []

    async def versions(self, application: Application, *, generate: bool) -> Versions:
        if not self._context.exists():
            return Versions(application.image)
        declared = (await self._declared(application, generate=generate))["Labels"][labels.DIGEST]
        async with open_runs(await self._context.connect()) as runs:
            live = await self._live(runs, application)
        if live is None:
            rollouts, unit = self._context.rollouts, (self._context.host.name, application.name)
            return Versions(declared, instance=rollouts.attempt(unit) if rollouts else "")
        return Versions(declared, live["Config"]["Labels"].get(labels.DIGEST, "?"), live["State"]["StartedAt"])

    async def start_declared(self, application: Application, launch: Launch) -> str:
        model = await self._declared(application, generate=True)
        await self._create_volumes(application)
        async with self._context.engine() as engine:
            nested = await NestedMounts.find(self._context, engine, application)
        async with self._starting(launch) as runs:
            container, name = await runs.create(asdict(launch), nested.added_to(model), nested.files())
            await nested.prepare()
            await runs.start(container)
        return name

    @asynccontextmanager
    async def attach(self, application: Application, launch: Launch) -> AsyncIterator[Terminal]:
        async with self._starting(launch) as runs:
            if (live := await self._live(runs, application)) is None:
                fix = "deploy the environment first"
                raise Refusal(f"{application.name} has no container", where=self._context.host.name, fix=fix)
            container, name = await runs.create_beside(asdict(launch), live, application.files)
            async with attached(runs, container, launch, asyncio.ensure_future(self.wait(name))) as terminal:
                yield terminal

    async def wait(self, name: str) -> Run:
        pause = _FIRST_PAUSE
        async with open_runs(await self._context.connect()) as runs:
            while shown := await runs.shown(name):
                if (run := _run(shown)).state != "running":
                    return run
                await runs.enforce(shown)
                await asyncio.sleep(pause := min(pause * 1.3, _LONGEST_PAUSE))
        raise Transient(f"container {name} was removed before its end", where=self._context.host.name)

    async def log(self, name: str, tail: int | None = None) -> str:
        async with open_runs(await self._context.connect()) as runs:
            shown = await runs.shown(name)
            if not (shown and self._context.owner.owns(shown["Config"]["Labels"])):
                raise NotFound(f"there is no run {name}", where=self._context.host.name)
            log = await runs.ask("GET", f"/containers/{shown['Id']}/logs?stdout=1&stderr=1&tail={tail or 'all'}")
        return (log if shown["Config"]["Tty"] else unframed(log)).decode(errors="replace")

    def masked(self, application: Application, text: str) -> str:
        return mask_secrets(text, self._values(application).values())

    @asynccontextmanager
    async def _starting(self, launch: Launch) -> AsyncIterator[agent.Runs]:
        async with open_runs(await self._context.connect()) as runs:
            await runs.tidy()
            try:
                yield runs
            except agent.Busy:
                raise AlreadyRunning(launch, self._context.host.name) from None

    async def _live(self, runs: agent.Runs, application: Application) -> JSON | None:
        live = await runs.shown(container_name(application.name))
        return live if live and self._context.owns(live["Config"]["Labels"], application.name) else None

    async def _declared(self, application: Application, *, generate: bool) -> Configuration:
        context = self._context
        values = context.values(application, generate=generate)
        async with context.engine() as engine:
            placement = find_placements(context, await own_containers(context, engine))[application.name]
        return container_configuration(context.owner, application, values, placement, context.cgroup_parent())

    async def _create_volumes(self, application: Application) -> None:
        """The engine would create them without the host's labels."""
        async with self._context.engine() as engine:
            containers = await engine.containers(self._context.owner)
            for volume in await missing_volumes(engine, self._context, application, containers):
                await engine.create_volume(volume, self._context.owner)

    def _values(self, application: Application) -> dict[str, Value]:
        return self._context.values(application, generate=True)


def _run(shown: JSON) -> Run:
    state, own = shown["State"], shown["Config"]["Labels"]
    application, _, job = own[agent.JOB].partition(".")
    head = (shown["Name"][1:], application, job, own[agent.CAUSE], own[agent.IMAGE])
    has_started = state["Status"] != "created"
    started = agent.moment(state["StartedAt"] if has_started else shown["Created"])
    if state["Running"] or agent.is_waiting(state):
        return Run(*head, "running", started, mark=own[agent.MARK])
    ended, code = agent.moment(state["FinishedAt"]) if has_started else started, state["ExitCode"]
    result = ended_state(code, ended - started, int(own[agent.TIMEOUT])) if has_started else "failed"
    detail = "out of memory" if state.get("OOMKilled") else state.get("Error", "")
    return Run(*head, result, started, ended, code, detail, own[agent.MARK])
