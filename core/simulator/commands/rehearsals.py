"""The two programs of a rehearsal. They choose and judge with the real one's rules, which arrive as their input.

Simulated applications read no data, so each that runs starts on any archive with a file.
"""

from __future__ import annotations

import io
import json
import tarfile
from dataclasses import asdict
from typing import Any

from core.simulator.docker.store import Store
from core.simulator.gateway.rules import load_rules
from core.simulator.machine.machine import Machine
from core.simulator.network.routes import objects_of_cluster
from core.simulator.shell.calls import Call
from core.simulator.shell.scripts import script

_EXPORTS = b"""
from .rehearsal_jobs import read_job, read_question
from .rehearsal_survey import docker_groups, plan, pod_groups
"""


@script(r"# Finds the applications of a rehearsal\.")
async def survey(call: Call, text: str) -> int:
    rules, machine = await _rules(call), call.machine
    question = rules.read_question(json.loads(await _line(call)))
    if question.applications is not None:
        groups = rules.docker_groups(_containers(machine), question)
    elif objects := objects_of_cluster(machine):
        pods = [pod for pod in objects.list("pods") if pod["spec"].get("nodeName") == machine.name]
        groups = rules.pod_groups(pods, question)
    else:
        call.err(f"the applications of {machine.name} cannot be listed: it is no node\n")
        return 1
    call.out(json.dumps(asdict(rules.plan(question, groups, machine.clock()))))
    return 0


@script(r"# Rehearses a restore\.")
async def rehearse(call: Call, text: str) -> int:
    job, machine = (await _rules(call)).read_job(json.loads(await _line(call))), call.machine
    try:
        saved = [data for data in job.volumes if _has_file(await _archive(call))]
        live = [data for data in job.volumes if _has_data(machine, data.directory)]
        problem = "the disk has no room for a copy" if machine.world.faults.active("disk-full", machine) else ""
        results = [] if problem else job.without_data(saved, live, machine.clock())
    except tarfile.TarError as error:
        problem, results = f"a volume cannot be unpacked: {error}", []
    call.out(json.dumps([asdict(result) for result in results or job.ended_by(problem, machine.clock())]))
    return 0


async def _rules(call: Call) -> Any:
    sources = {f"{name}.py": source.encode() for name, source in json.loads(await _line(call))}
    return load_rules(sources | {"__init__.py": _EXPORTS})


async def _line(call: Call) -> bytes:
    """A line may be longer than what one call returns."""
    line = b""
    while not line.endswith(b"\n") and (more := await call.stdin.readline()):
        line += more
    return line


async def _archive(call: Call) -> bytes:
    pieces = []
    while size := int(await _line(call) or 0):
        pieces.append(await call.stdin.readexactly(size))
    return b"".join(pieces)


def _has_file(archive: bytes) -> bool:
    with tarfile.open(fileobj=io.BytesIO(archive)) as members:
        return any(member.isfile() and member.size for member in members.getmembers())


def _has_data(machine: Machine, directory: str) -> bool:
    return any(entry.kind == "f" and entry.size for _, entry in machine.files.tree(directory))


def _containers(machine: Machine) -> list[dict[str, Any]]:
    """The fields of the engine's list that the rules read."""
    return [{"Id": each.id, "State": each.state, "Labels": each.labels} for each in Store(machine.files).containers()]
