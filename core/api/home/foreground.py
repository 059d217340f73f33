"""The interface for runs that the caller waits for."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from typing import Protocol

from core.api.home.losses import NOTHING_ACCEPTED, Consent
from core.api.home.printer import Printer
from core.engine.downtime import Downtime


@dataclass(frozen=True, slots=True)
class Outcome:
    """The outcome of a run; `message` is the last line of its report."""

    state: str
    message: str
    simulated: bool = False
    downtimes: tuple[Downtime, ...] = ()

    @property
    def good(self) -> bool:
        return self.state == "succeeded"


class ForegroundApi(Protocol):
    """Runs in the backend's own process, one at a time; each is recorded in the journal.

    Raises (every run):
        Refusal: it cannot start, and nothing was changed. A run that fails returns its outcome instead.
    """

    async def deploy(
        self,
        environment: str,
        printer: Printer,
        take_over: Collection[str] = (),
        consent: Consent = NOTHING_ACCEPTED,
        only: Collection[str] = (),
        *,
        planned: Collection[str] | None = None,
    ) -> Outcome:
        """Deploy the draft, or the deployed document again; `only` are the nodes that an upgrade takes first.

        `planned` are the ids of the steps in a plan that was made just now, so that the run need not probe all again.

        Raises:
            AlreadyOwned: machines belong to somebody else, and `take_over` does not name them.
        """
        ...

    async def act(
        self, environment: str, component: str, name: str, printer: Printer, consent: Consent = NOTHING_ACCEPTED
    ) -> Outcome:
        """Run an action on "COMPONENT" or "COMPONENT/PART"."""
        ...

    async def destroy(self, environment: str, printer: Printer) -> Outcome:
        """Remove an environment with its machines."""
        ...

    async def cancel(self) -> bool:
        """Stop the current run gracefully, on the second call at once; returns False if none has started.

        The runs of maintenance and restores are included.
        """
        ...

    async def check_deployable(self, environment: str) -> None:
        """Raises `Refusal` if a run, read-only mode or a guardrail prevents a deployment; a new name passes."""
        ...

    async def lock_holder(self, environment: str) -> int | None:
        """The id of the process that holds the environment's lock, None if it is free."""
        ...
