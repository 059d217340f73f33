"""Lines that the console keeps between sessions: command history, bookmarks and the like."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

_LIMIT = 200


class SavedLines:
    """Lines in a file in Gondolier's home directory, the newest last and without duplicates; read on first use."""

    def __init__(self, name: str) -> None:
        self._name = name
        self._lines: list[str] | None = None

    @property
    def lines(self) -> Sequence[str]:
        """The lines, none if the file cannot be read."""
        if self._lines is None:
            try:
                self._lines = self._path().read_text(encoding="utf-8", errors="replace").splitlines()
            except OSError:
                # The file does not exist yet or is not readable; the console works without it.
                self._lines = []
        return self._lines

    def add(self, line: str) -> None:
        """Add a line.

        Raises:
            Trouble: the file cannot be written.
        """
        self.replace([*(old for old in self.lines if old != line), line])

    def drop(self, line: str) -> None:
        """Remove a line.

        Raises:
            Trouble: the file cannot be written.
        """
        self.replace([old for old in self.lines if old != line])

    def replace(self, lines: list[str]) -> None:
        """Replace all lines.

        Raises:
            Trouble: the file cannot be written.
        """
        from core.api.local.files import private_directory
        from core.support.errors import Trouble

        self._lines = lines = lines[-_LIMIT:]
        path = self._path()
        try:
            private_directory(path.parent)
            path.touch(mode=0o600)
            path.write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")
        except OSError as error:
            raise Trouble(f"cannot be saved: {error.strerror}", where=str(path)) from error

    def _path(self) -> Path:
        from core.api.local.files import home_directory

        return home_directory() / "console" / self._name
