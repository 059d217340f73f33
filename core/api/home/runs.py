"""The interface for runs: previews, live runs and the history."""

from __future__ import annotations

import builtins
from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Protocol

from core.api.status import DeploymentStatus, ReportLine
from core.engine.downtime import Downtime
from core.engine.step import Loss
from core.model.ports.opening import Opening

if TYPE_CHECKING:
    from core.engine.events import Event

SIMULATED = "simulated: this environment has no real machines"


@dataclass(frozen=True, slots=True)
class PlanChange:
    """A change that a step would make; a secret change has no diff."""

    action: str
    subject: str
    secret: bool
    diff: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class PlanStep:
    """A step that would change something, or that could not be probed (`trouble`).

    `seconds` is the duration of earlier steps of this type, None if there were none. `advice` is what to know before,
    `losses` what the step would lose for good. A run is certain to fail at a step that is `refused`.
    `opens` are the ports that it opens or widens; None in the plans of releases that did not determine them.
    `closes` are those that it closes or narrows.
    """

    id: str
    component: str
    target: str
    phase: str
    title: str
    trouble: str
    changes: tuple[PlanChange, ...]
    seconds: float | None = None
    advice: tuple[str, ...] = ()
    losses: tuple[Loss, ...] = ()
    refused: bool = False
    opens: tuple[Opening, ...] | None = None
    closes: tuple[Opening, ...] = ()


@dataclass(frozen=True, slots=True)
class Quorum:
    """How the etcd quorum of a cluster changes; `tolerates_…` is the number of members that may fail."""

    cluster: str
    voters_before: int
    voters_after: int
    tolerates_before: int
    tolerates_after: int
    joining: tuple[str, ...] = ()
    leaving: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Preview:
    """What a deployment would do now; `seconds` is the duration estimated from earlier runs, None if unknown.

    `risks` are the steps' advice and warnings about the etcd quorum; `notes` name the drafts that are ignored.
    """

    environment: str
    steps: tuple[PlanStep, ...]
    quorums: tuple[Quorum, ...] = ()
    seconds: float | None = None
    risks: tuple[str, ...] = ()
    simulated: bool = False
    notes: tuple[str, ...] = ()

    @property
    def losses(self) -> tuple[Loss, ...]:
        """What the steps would lose for good."""
        return tuple(loss for step in self.steps for loss in step.losses)


@dataclass(frozen=True, slots=True)
class StepRecord:
    """The record of a step of a run: its outcome ("running" until it ends), times and attempts.

    `text` says what it changed or why it failed. `changes` lists every change with its number of lines, one a line;
    contents are never recorded. `began` and `ended` are in seconds since the epoch, `seconds` is the duration.
    """

    id: str
    component: str
    target: str
    phase: str
    outcome: str
    began: float
    seconds: float | None
    attempts: int
    text: str
    changes: str = ""
    ended: float | None = None


@dataclass(frozen=True, slots=True)
class RunRecord:
    """The record of a finished or live run; `document` is the deployed document. It has `costs` once it has ended."""

    number: int
    document: str
    steps: tuple[StepRecord, ...]
    lines: tuple[ReportLine, ...]
    costs: tuple[Downtime, ...] = ()


@dataclass(frozen=True, slots=True)
class DeployedVersion:
    """A version of a pod, or of one `application` of a Docker host; `images` are by application.

    The deployment with the number `run` installed it at `since`, in seconds since the epoch, for the user `by`.
    `copied` is the time of the copy of its data that a roll-back can take, if there is one.
    """

    application: str
    number: int
    images: dict[str, str]
    since: float
    by: str
    run: int
    is_current: bool
    copied: float | None = None


class RunsApi(Protocol):
    """Plans, live runs and the history of runs.

    Raises (every method):
        Trouble: with a message for the user; Refusal if it is not allowed; NotFound for an unknown environment.
    """

    async def losses(self, environment: str, component: str = "", action: str = "") -> Sequence[Loss]:
        """What a deployment, or an action on a component, would lose for good; changes nothing."""
        ...

    async def deploy(self, environment: str, accepted: Sequence[str] = ()) -> None:
        """Start a deployment in a separate process that outlives the caller; it loses only what `accepted` names."""
        ...

    async def act(self, environment: str, component: str, action: str, accepted: Sequence[str] = ()) -> None:
        """Start an action like a deployment; some actions accept "HOST/APPLICATION" as `component`.

        Raises:
            Refusal: the guard of the action refuses it, with the reason.
        """
        ...

    async def action_steps(self, environment: str, place: str, action: str, count: int | None) -> Sequence[PlanStep]:
        """The steps that `act` would take, or `set_count` if a count is given. Nothing is changed."""
        ...

    async def set_count(
        self, environment: str, place: str, action: str, count: int, accepted: Sequence[str] = ()
    ) -> None:
        """Start one of `COUNT_ACTIONS` on "COMPONENT" or "CLUSTER/POOL", as one run."""
        ...

    async def cancel(self, environment: str) -> None:
        """Cancel the live run."""
        ...

    async def pause(self, environment: str) -> None:
        """Let the live run start no further steps until `resume`; running ones go on to their end."""
        ...

    async def resume(self, environment: str) -> None:
        """Let a paused run go on."""
        ...

    async def list(self, environment: str) -> builtins.list[DeploymentStatus]:
        """The runs of an environment, newest first."""
        ...

    async def preview(self, environment: str, document: str | None = None) -> Preview:
        """Probe everything and return what deploying the draft, or this text, would do; nothing is changed."""
        ...

    def events(self, environment: str) -> AsyncIterator[Event]:
        """All events of the live run until it ends; nothing if no run is live."""
        ...

    async def record(self, environment: str, number: int) -> RunRecord:
        """A run by its number. Raises `NotFound` if there is none."""
        ...

    async def component_lines(self, environment: str, component: str) -> Sequence[ReportLine]:
        """The newest report lines about a component from all runs, oldest first."""
        ...

    async def versions(self, environment: str, component: str) -> Sequence[DeployedVersion]:
        """The last versions of a pod, or of a Docker host's applications, newest first; no machine is asked."""
        ...

    async def destroy(self, environment: str) -> None:
        """Start the destruction of an environment in a separate process."""
        ...

    async def removal(self, environment: str, action: str = "destroy") -> Sequence[str]:
        """What the environment has, for the question before "destroy" or "abandon"; refuses as the action would."""
        ...

    async def abandon(self, environment: str) -> str:
        """Forget an environment but leave its machines running; returns a message that says what remains."""
        ...
