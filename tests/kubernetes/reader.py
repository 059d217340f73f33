"""Follows a page of the manual: runs its commands, makes its changes, and compares what it says they print."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from tests.manual.pages import PAGES


@dataclass
class Reader:
    """Works in `folder`, and reads the page's `examples` as their values here.

    The `profile` is what its shell has run before. `unread` are the page's remaining code blocks, with their languages.
    """

    page: str
    folder: Path
    variables: Mapping[str, str]
    examples: Mapping[str, str]
    profile: str
    unread: list[tuple[str, str]] = field(init=False)
    output: str = field(default="", init=False)

    def __post_init__(self) -> None:
        text = re.sub("|".join(map(re.escape, self.examples)), lambda word: self.examples[word[0]], PAGES[self.page])
        self.unread = re.findall(r"^```(\w+)\n(.*?)^```$", text, re.MULTILINE | re.DOTALL)

    def save(self, name: str) -> None:
        """Save the next block as a file."""
        (self.folder / name).write_text(self._next("yaml"))

    def run(self, code: int = 0) -> None:
        """Run the next block, up to the first command that fails; what it exports stays."""
        commands = self._next("sh")
        shell = ["bash", "-ec", f"{self.profile}\nexec </dev/null 2>&1\n{commands}"]
        done = subprocess.run(shell, cwd=self.folder, env=self.variables, capture_output=True, text=True, check=False)
        self.profile += "".join(f"\n{line}" for line in commands.splitlines() if line.startswith("export "))
        self.output = done.stdout
        print(commands, self.output, sep="")
        assert done.returncode == code, done.stderr

    def compare(self) -> None:
        """The last output has each line of the next block."""
        for line in self._next("text").splitlines():
            assert re.search(_pattern(line), self.output), f"{self.page} promises: {line}"

    def edit(self, name: str) -> None:
        """Change a file as the next block shows."""
        lines = self._next("diff").splitlines(keepends=True)
        old, new = ("".join(_marked(lines, mark)) for mark in "-+")
        text, count = re.subn(_pattern(old), lambda _: new, (self.folder / name).read_text())
        assert count == 1, f"{name} has not exactly once:\n{old}"
        (self.folder / name).write_text(text)

    def _next(self, language: str) -> str:
        found, text = self.unread.pop(0)
        assert found == language, f"the next block of {self.page} is no {language}:\n{text}"
        return text


def _marked(lines: list[str], mark: str) -> Iterator[str]:
    return (line.removeprefix(mark) for line in lines if line.startswith(mark))


def _pattern(text: str) -> str:
    """An ellipsis stands for any part of a line."""
    return ".*".join(map(re.escape, text.split("…")))
