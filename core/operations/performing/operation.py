"""An operation on one object, as its handler gets it."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from core.api.live.clusters import Arguments
from core.api.objects import Target
from core.api.operations import Level
from core.kube.client.api import Cluster
from core.operations.home import NodeAccess
from core.support.errors import Refusal

ReportProgress = Callable[[str, Level], None]


@dataclass(frozen=True, slots=True)
class Operation:
    """An operation on one object, with its cluster, arguments and progress callback."""

    cluster: Cluster
    nodes: NodeAccess
    target: Target
    arguments: Arguments
    send_progress: ReportProgress

    def number(self, name: str) -> int | None:
        """An optional argument as a non-negative whole number.

        Raises:
            Refusal: the value is invalid.
        """
        value = self.arguments.get(name)
        if value is None or value == "":
            return None
        try:
            number = int(value)
        except ValueError:
            raise Refusal(f"{name} must be a whole number, found {value!r}") from None
        if number < 0:
            raise Refusal(f"{name} must be at least 0, found {number}")
        return number

    def text(self, name: str) -> str:
        """A required argument.

        Raises:
            Refusal: it is missing.
        """
        value = self.arguments.get(name)
        if value is None or value == "":
            raise Refusal(f"{name} is missing")
        return str(value)

    def report(self, text: str, level: Level = "info") -> None:
        """Report progress, with the signature of `core.engine.step.Report`."""
        self.send_progress(text, level)


Handler = Callable[[Operation], Awaitable[str]]
