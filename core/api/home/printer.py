"""The interface that prints the report of a run in the foreground."""

from __future__ import annotations

from typing import Protocol


class Printer(Protocol):
    """Prints report lines of a run as they arrive."""

    def line(self, component: str, machine: str, level: str, text: str) -> None: ...

    def end(self, state: str, message: str, *, simulated: bool = False) -> None:
        """Print how the run ended; called last."""
        ...
