"""Calls of commands, with their arguments and streams, and the registry of commands."""

from __future__ import annotations

import asyncio
import importlib
import pkgutil
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from functools import cache
from typing import TYPE_CHECKING, Protocol, TypeVar

from core.simulator.ports import Reader

if TYPE_CHECKING:
    from core.simulator.machine.machine import Machine
    from core.simulator.world import World


class Output(Protocol):
    """An output of a command."""

    def write(self, data: bytes) -> None: ...

    async def drain(self) -> None: ...


class CollectedOutput:
    """An output that collects what is written."""

    def __init__(self) -> None:
        self.pieces: list[bytes] = []

    def write(self, data: bytes) -> None:
        self.pieces.append(data)

    async def drain(self) -> None:
        """Returns at once."""

    @property
    def data(self) -> bytes:
        return b"".join(self.pieces)


class DiscardedOutput:
    """/dev/null."""

    def write(self, data: bytes) -> None:
        """Discard the data."""

    async def drain(self) -> None:
        """Returns at once."""


def input_from(data: bytes) -> Reader:
    """An input with this content."""
    reader = asyncio.StreamReader()
    reader.feed_data(data)
    reader.feed_eof()
    return reader


async def read_lines(stdin: Reader) -> list[str]:
    """All complete lines of an input, as `while read` sees them; an unfinished last line is dropped."""
    return (await stdin.read()).decode(errors="replace").split("\n")[:-1]


@dataclass(slots=True)
class Call:
    """A command on a machine. `argv` starts with its name, `environ` are its environment variables."""

    machine: Machine
    argv: tuple[str, ...]
    stdin: Reader
    stdout: Output
    stderr: Output
    environ: Mapping[str, str] = field(default_factory=dict)

    @property
    def world(self) -> World:
        return self.machine.world

    @property
    def arguments(self) -> tuple[str, ...]:
        """The arguments after the command's name."""
        return self.argv[1:]

    def out(self, text: str) -> None:
        """Write to standard output, without a newline."""
        self.stdout.write(text.encode())

    def err(self, text: str) -> None:
        """Write to standard error, without a newline."""
        self.stderr.write(text.encode())


class Exited(Exception):
    """Raised by `exit`: ends the current script with this status."""

    def __init__(self, status: int) -> None:
        super().__init__(status)
        self.status = status


Command = Callable[[Call], Awaitable[int]]
"""Runs a command and returns its exit status."""

CommandFunction = TypeVar("CommandFunction", bound=Command)

COMMANDS: dict[str, Command] = {}
"""Commands by their base name."""


def command(*names: str) -> Callable[[CommandFunction], CommandFunction]:
    """Register a function for commands with these names. Only the modules of `commands` are imported automatically,
    so a command that is implemented elsewhere needs a module there that registers it.
    """

    def register(run: CommandFunction) -> CommandFunction:
        COMMANDS.update(dict.fromkeys(names, run))
        return run

    return register


@cache
def load_commands() -> None:
    """Import all modules of the package `commands`, which registers their commands."""
    package = importlib.import_module("core.simulator.commands")
    for module in pkgutil.iter_modules(package.__path__):
        importlib.import_module(f"core.simulator.commands.{module.name}")
