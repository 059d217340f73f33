"""The two programs of a rehearsal on request, whose code arrives as their input."""

from __future__ import annotations

import json
from dataclasses import asdict
from typing import Any

from core.simulator import rehearsals
from core.simulator.gateway.rules import load_rules
from core.simulator.shell.calls import Call
from core.simulator.shell.scripts import script


@script(r"# Finds the applications of a rehearsal\.")
async def survey(call: Call, text: str) -> int:
    code = await _code(call)
    question = code.rehearsal_jobs.read_question(json.loads(await _line(call)))
    try:
        call.out(json.dumps(asdict(rehearsals.survey(call.machine, code.rehearsal_survey, question))))
    except OSError as error:
        call.err(f"{error}\n")
        return 1
    return 0


@script(r"# Rehearses a restore\.")
async def rehearse(call: Call, text: str) -> int:
    job = (await _code(call)).rehearsal_jobs.read_job(json.loads(await _line(call)))
    archives = [await _archive(call) for _ in job.volumes]
    call.out(json.dumps([asdict(result) for result in rehearsals.results(call.machine, job, archives)]))
    return 0


async def _code(call: Call) -> Any:
    sources = {f"{name}.py": source.encode() for name, source in json.loads(await _line(call))}
    return load_rules(sources | {"__init__.py": b"from . import rehearsal_jobs, rehearsal_survey"})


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
