"""Programs of units: their protocol, their context, and the registry by name.

A program is found by the base name of the executable in ExecStart. For `python3 SCRIPT` and `sh SCRIPT`, it is the
script's base name, for the agent `agent-SUBCOMMAND`, and for `ctr … run … IMAGE NAME` the container's name. All modules
of `programs` are imported when machines need them, and register their programs with `@program(NAME)`.
"""

from __future__ import annotations

import importlib
import pkgutil
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cache
from pathlib import PurePosixPath
from typing import TYPE_CHECKING, Protocol, TypeVar

if TYPE_CHECKING:
    from core.simulator.machine.machine import Machine
    from core.simulator.world import World


class Program(Protocol):
    """A program that a unit runs.

    `start` returns when the program is ready. A unit of Type=notify becomes active then; one of Type=simple already is;
    one of Type=oneshot has finished. `stop` is called only for running programs, not after `exited`.

    Raises (start):
        ProgramFailed: the program exits with this message.
    """

    async def start(self) -> None: ...

    async def stop(self) -> None: ...


class ProgramFailed(Exception):
    """A program exited by itself: `text` is its last output, `status` its exit status."""

    def __init__(self, text: str, status: int = 1) -> None:
        super().__init__(text)
        self.text = text
        self.status = status


@dataclass(slots=True)
class Context:
    """The context of a program: its machine, its command line, and functions to log and to report its exit.

    `argv` is the parsed command of ExecStart with expanded variables, `environ` the unit's environment.
    """

    machine: Machine
    world: World
    unit: str
    argv: tuple[str, ...]
    environ: Mapping[str, str] = field(default_factory=dict)
    on_exit: Callable[[int, str], None] = lambda status, text: None

    def log(self, text: str) -> None:
        """Write to the machine's journal under the unit."""
        pid = self.machine.units.service(self.unit).state.pid
        self.machine.journal.append(self.unit, text, source=program_name(self.argv), pid=pid)

    def exited(self, status: int, text: str) -> None:
        """Report that the program has exited by itself. systemd then acts according to the unit."""
        self.on_exit(status, text)

    def option(self, name: str, default: str = "") -> str:
        """The value of `--name=value` or `--name value` in the arguments."""
        for position, word in enumerate(self.argv):
            if word.startswith(f"--{name}="):
                return word.partition("=")[2]
            if word == f"--{name}" and position + 1 < len(self.argv):
                return self.argv[position + 1]
        return default

    def require_agent(self) -> None:
        """Raise `ProgramFailed` if the unit starts the agent's file, and the machine lacks it."""
        self.require_files(*(word for word in self.argv if word.endswith((".pyz", ".py"))))

    def require_files(self, *paths: str) -> None:
        """Raise `ProgramFailed` if a file is missing, with the message that most programs have."""
        for path in paths:
            if not self.machine.files.exists(path):
                raise ProgramFailed(f"open {path}: no such file or directory")


ProgramFactory = Callable[[Context], Program]
Factory = TypeVar("Factory", bound=ProgramFactory)

PROGRAMS: dict[str, ProgramFactory] = {}
"""Programs by name."""


def program(*names: str) -> Callable[[Factory], Factory]:
    """Register the class of the programs with these names."""

    def register(factory: Factory) -> Factory:
        PROGRAMS.update(dict.fromkeys(names, factory))
        return factory

    return register


def program_name(argv: Sequence[str]) -> str:
    """The name under which a command line's program is registered."""
    name = PurePosixPath(argv[0]).name
    if name == "ctr" and "run" in argv:
        return argv[-1]
    if name in ("python3", "sh"):
        scripts = [word for word in argv[1:] if not word.startswith("-")]
        if scripts[1:] and scripts[0].endswith(".pyz"):
            return f"agent-{scripts[1]}"
        return PurePosixPath(scripts[0]).name if scripts else name
    return name


@cache
def load_programs() -> None:
    """Import all modules of the package `programs`, which registers their programs."""
    package = importlib.import_module("core.simulator.programs")
    for module in pkgutil.iter_modules(package.__path__):
        importlib.import_module(f"core.simulator.programs.{module.name}")
