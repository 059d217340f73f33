"""Brings the agent to machines: one reproducible zipapp, which is installed once and serves every unit and request."""

from __future__ import annotations

import hashlib
import io
import logging
import re
import shlex
import zipfile
from functools import cache
from pathlib import Path, PurePosixPath
from weakref import WeakSet

from core.agent.main import PATH, SUBCOMMANDS, command_for
from core.machines.facts import gather
from core.machines.packages import install
from core.machines.ssh.connection import Connection
from core.machines.state import DesiredState, Directory, File
from core.support.errors import Trouble

PACKAGE = "python3"

TEMPORARY = "/run/gondolier-agent.pyz"
"""Where a machine gets this release's agent for a request, until a deployment installs it."""

_ROOT = Path(__file__).parents[2]
_IMPORT = re.compile(rb"^from (core\.agent[\w.]*) import (\w*)", re.MULTILINE)

_up_to_date: WeakSet[Connection] = WeakSet()


@cache
def _modules() -> dict[str, bytes]:
    files = (_ROOT / "core/agent").rglob("*.py")
    return {file.relative_to(_ROOT).as_posix(): file.read_bytes() for file in files}


@cache
def zipapp() -> bytes:
    """The same bytes on every computer: sorted, without times, and without compression, which depends on zlib."""
    members = {"__main__.py": b"from core.agent.main import main\n\nmain()\n", "core/__init__.py": b"", **_modules()}
    with zipfile.ZipFile(content := io.BytesIO(), "w") as archive:
        for name in sorted(members):
            archive.writestr(zipfile.ZipInfo(name), members[name])
    return content.getvalue()


def agent_state() -> DesiredState:
    """The desired state of every machine."""
    folder = Directory(str(PurePosixPath(PATH).parent))
    return DesiredState(packages=(PACKAGE,), directories=(folder,), files=(File(PATH, zipapp()),))


def service(subcommand: str) -> dict[str, str]:
    """The values for a service's unit file. Its `code` changes, and so restarts it, only with its own modules."""
    modules = _imported_by(SUBCOMMANDS[subcommand].partition(":")[0])
    digest = hashlib.sha256(b"".join(_modules()[name] for name in sorted(modules))).hexdigest()
    return {"agent": f"{command_for(PATH)} {subcommand}", "code": digest[:16]}


def _imported_by(module: str) -> set[str]:
    names, waiting = set[str](), [module]
    while waiting:
        if (name := f"{waiting.pop().replace('.', '/')}.py") in _modules() and name not in names:
            names.add(name)
            for package, first in _IMPORT.findall(_modules()[name]):
                waiting += [package.decode(), f"{package.decode()}.{first.decode()}"]
    return names


async def agent_command(connection: Connection, *arguments: str, may_install: bool = False) -> str:
    """The command that runs this release's agent on a machine.

    One that 0.5.0 has deployed may lack Python: it gets that if the caller `may_install`, else `Trouble` is raised.
    """
    return f"{command_for(await _location(connection, may_install))} {shlex.join(arguments)}".strip()


async def _location(connection: Connection, may_install: bool) -> str:
    if connection in _up_to_date:
        return PATH
    # As secrets, they are compared only by their checksums.
    installed, temporary = (File(path, zipapp(), secret=True) for path in (PATH, TEMPORARY))
    facts = await gather(connection, DesiredState(packages=(PACKAGE,), files=(installed, temporary)))
    current = {path for path, fact in facts.paths.items() if fact.sha256 == hashlib.sha256(zipapp()).hexdigest()}
    if PATH in current:
        _up_to_date.add(connection)
        return PATH
    if PACKAGE not in facts.packages:
        if not may_install:
            raise Trouble(f"it lacks the package {PACKAGE}", where=connection.name, fix="deploy the environment")
        await install(connection, [PACKAGE], _log, None)
    if TEMPORARY not in current:
        await connection.put(temporary)
    return TEMPORARY


def _log(text: str, level: str = "info") -> None:
    logging.getLogger(__name__).info("%s", text)
