"""The interface that prints the report of a run in the foreground."""

from __future__ import annotations

from typing import TYPE_CHECKING, Protocol, runtime_checkable

if TYPE_CHECKING:
    from core.api.home.events import Event
    from core.api.home.runs import RunRecord
    from core.api.status import DeploymentStatus


class Printer(Protocol):
    """Prints report lines of a run as they arrive."""

    def line(self, component: str, machine: str, level: str, text: str) -> None: ...

    def end(self, state: str, message: str, *, simulated: bool = False) -> None:
        """Print how the run ended; called last."""
        ...


@runtime_checkable
class StagePrinter(Printer, Protocol):
    """A printer that receives a run's events or record instead of its report lines.

    `line` receives only the messages that are reported outside runs.
    """

    def event(self, event: Event) -> None:
        """Take the next event of a live run, on any thread."""
        ...

    def recorded(self, environment: str, deployment: DeploymentStatus, record: RunRecord) -> None:
        """Take a run that had ended before it could be followed."""
        ...

    def leave(self) -> None:
        """Stop showing the live run, if there is one: no more of its events will come."""
        ...
