"""The subcommands of the agent that run on request. Simulated containers never write by themselves."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Awaitable, Callable
from dataclasses import asdict

from core.agent.common.probe import Request
from core.agent.rehearsals.jobs import read_job, read_question
from core.agent.volumes.holding import COPIES, LEASE
from core.simulator import rehearsals
from core.simulator.commands import copies
from core.simulator.errors import MachineError
from core.simulator.machine.probing import answer_of
from core.simulator.shell.calls import Call, command
from core.simulator.shell.scripts import script


@command("python3")
async def python(call: Call) -> int:
    """Only for the agent's file, which has to be there."""
    _, file, subcommand, *arguments = call.arguments
    if not call.machine.files.exists(file):
        call.err(f"python3: can't open file '{file}': [Errno 2] No such file or directory\n")
        return 2
    try:
        await _SUBCOMMANDS[subcommand](call, *arguments)
    except (OSError, MachineError) as error:
        call.err(f"{error}\n")
        return 1
    return 0


@script(r"# Rehearses a restore\.")
async def rehearse(call: Call, text: str) -> int:
    job = read_job(json.loads(await _line(call)))
    archives = [await _archive(call) for _ in job.volumes]
    call.out(json.dumps([asdict(result) for result in rehearsals.results(call.machine, job, archives)]))
    return 0


async def _survey(call: Call) -> None:
    call.out(json.dumps(asdict(rehearsals.survey(call.machine, read_question(json.loads(await _line(call)))))))


async def _probe(call: Call) -> None:
    """Sends the requests of standard input along the machine's routes; simulated applications have no TLS."""
    requests = [Request(*fields) for fields in json.loads(await call.stdin.read())]
    call.out(json.dumps(await asyncio.gather(*(answer_of(call.machine, request) for request in requests))))


async def _relay(call: Call, socket: str) -> None:
    """Creates a socket for the user, prints its path, and serves it until the command is ended."""
    machine, path = call.machine, f"/run/gondolier-docker-{id(call)}.sock"
    if (engine := machine.ports.sockets.get(socket.removeprefix("/var"))) is None:
        raise FileNotFoundError(socket)
    machine.files.write(path, b"", 0o600, call.environ["SUDO_USER"])
    machine.ports.sockets[path] = engine
    call.out(f"{path}\n")
    try:
        await asyncio.Event().wait()
    finally:
        machine.ports.sockets.pop(path, None)
        machine.files.remove(path)


async def _hold(call: Call, company: str, *directories: str) -> None:
    """Copies the directories, as a machine with enough space does, and goes on each time its lease is removed."""
    files, paths = call.machine.files, [f"{COPIES}/{number}" for number in range(len(directories))]
    try:
        files.mkdir(COPIES, 0o700)
        for directory, copy in zip(directories, paths, strict=True):
            files.copy(directory, copy)
        for state in (*(() if company == "alone" else ("ready", "held")), f"copied {json.dumps(paths)}"):
            files.write(LEASE, b"")
            call.out(f"{state}\n")
            while files.exists(LEASE):
                await asyncio.sleep(0.02)
    finally:
        for path in (LEASE, COPIES):
            files.remove(path)
    call.out("released\n")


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


_SUBCOMMANDS: dict[str, Callable[..., Awaitable[None]]] = {
    "probe": _probe,
    "relay": _relay,
    "survey": _survey,
    "hold": _hold,
    "copy": copies.copy,
    "send": copies.send,
    "receive": copies.receive,
}
