"""Rehearses a backup on request: streams its volumes to the machines that have them now, one application at a time."""

from __future__ import annotations

import asyncio
import json
import time
import zlib
from collections.abc import AsyncGenerator, Mapping, Sequence
from contextlib import ExitStack, aclosing
from dataclasses import replace
from typing import Any
from zipfile import BadZipFile

from core.agent.rehearsals.jobs import (
    END_OF_ARCHIVE,
    SIGN_OF_LIFE,
    Data,
    Job,
    Question,
    explain,
    frame,
    job_command,
    opening,
    read_results,
    read_survey,
)
from core.agent.rehearsals.result import Rehearsal
from core.engine.step import Report
from core.environment.backups.data_listing import list_data
from core.environment.backups.importing import UnlockedExport
from core.environment.backups.rehearsals.declared import declared_applications
from core.environment.backups.volume_index import Volume, saved_volumes
from core.environment.context import EnvironmentContext
from core.machines.agent import agent_command
from core.machines.directory_trees import TREE_TIMEOUT
from core.machines.ssh.connection import Connection
from core.machines.ssh.login_shell import Chunks
from core.support.errors import Trouble
from core.support.redact import redact

Results = dict[str, list[Rehearsal]]
"""By machine; under "", those of volumes that no machine has."""

_CHUNK, _PAUSE, _SURVEY_SECONDS = 1 << 20, 0.5, 90


class _Unreadable(Exception):
    """No `OSError`, which the connection would take for its own."""


async def rehearse_component(
    context: EnvironmentContext, backup: UnlockedExport, component: str, report: Report
) -> Results:
    """Rehearse the volumes that a backup has of a cluster or Docker host. Raises `Trouble` if a machine fails."""
    assert backup.label is not None
    saved = {(each.kind, each.name): each for each in saved_volumes(backup) if each.component == component}
    live = await _live_volumes(context, component)
    results: Results = {}
    for machine in sorted({volume.machine for volume in live if (volume.kind, volume.name) in saved}):
        here = {volume: saved.get((volume.kind, volume.name)) for volume in live if volume.machine == machine}
        results[machine] = await _on_machine(context, backup, here, report)
    gone = sorted(name for _, name in saved.keys() - {(volume.kind, volume.name) for volume in live})
    reason = "the environment has no such volume now"
    return results | {"": [Rehearsal(name, backup.label.time, time.time(), reason, True, (name,)) for name in gone]}


async def _live_volumes(context: EnvironmentContext, component: str) -> list[Volume]:
    """Raises `Trouble` if the machine of one does not answer."""
    if component not in (*context.clusters, *context.hosts):
        return []
    listing = await list_data(context, component)
    volumes = [*(data.volume for data in listing.data if not data.obstacle), *listing.unseen]
    if silent := next((volume for volume in volumes if volume.machine not in context.facts), None):
        raise Trouble(f"the machine with {silent.title} does not answer", where=silent.machine, fix="start it")
    return volumes


async def _on_machine(
    context: EnvironmentContext, backup: UnlockedExport, volumes: Mapping[Volume, Volume | None], report: Report
) -> list[Rehearsal]:
    """`volumes` are the machine's, each with its counterpart in the backup."""
    assert backup.label is not None
    first = next(iter(volumes))
    members = {
        Data(live.kind, live.name, live.directory, backup.size_of(saved.member)): saved.member
        for live, saved in volumes.items()
        if saved
    }
    unsaved = tuple(live.directory for live, saved in volumes.items() if not saved)
    applications = declared_applications(host.host) if (host := context.hosts.get(first.component)) else None
    question = Question(backup.label.time, first.machine, tuple(members), unsaved, applications)
    connection = await context.connections.get(first.machine)
    command = await agent_command(connection, "survey")
    survey = read_survey(await _answer(connection, command, [opening(question)], _SURVEY_SECONDS))
    tried = [
        await _run(connection, job, backup, [members[data] for data in job.volumes], report) for job in survey.jobs
    ]
    return [*(result for results in tried for result in results), *survey.results]


async def _run(
    connection: Connection, job: Job, backup: UnlockedExport, members: Sequence[str], report: Report
) -> list[Rehearsal]:
    """The results have this computer's time, like the rest of the home's records."""
    async with aclosing(_input(job, backup, members, connection.name, report)) as chunks:
        try:
            results = read_results(
                await _answer(connection, job_command(await agent_command(connection)), chunks, TREE_TIMEOUT)
            )
        except _Unreadable as error:
            results = job.ended_by(str(error), 0)
    return [replace(each, time=time.time(), problem=redact(each.problem), log=redact(each.log)) for each in results]


async def _input(
    job: Job, backup: UnlockedExport, members: Sequence[str], machine: str, report: Report
) -> AsyncGenerator[bytes, None]:
    yield opening(job)
    for data, member in zip(job.volumes, members, strict=True):
        report(f"unpacking a copy of {data.name} on {machine}")
        try:
            with ExitStack() as stack:
                archive = await asyncio.to_thread(stack.enter_context, backup.member(member))
                while chunk := await asyncio.to_thread(archive.read, _CHUNK):
                    yield frame(chunk)
        except (OSError, BadZipFile, zlib.error) as error:
            raise _Unreadable(f"volume {data.name} cannot be read from the backup: {error}") from error
        yield END_OF_ARCHIVE
    report(f"starting {', '.join(container.name for container in job.judged)} on the copy, without a network")
    while True:
        yield SIGN_OF_LIFE
        await asyncio.sleep(_PAUSE)


async def _answer(connection: Connection, command: str, chunks: Chunks, timeout: float) -> Any:
    completed = await connection.feed(command, chunks, timeout=timeout)
    if completed.status:
        raise Trouble(explain(completed.status, completed.stderr), where=connection.name)
    try:
        return json.loads(completed.stdout)
    except ValueError as error:
        raise Trouble(f"the result of the rehearsal cannot be read: {error}", where=connection.name) from None
