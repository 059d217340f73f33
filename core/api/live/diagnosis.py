"""The interface for diagnoses: why a live object is not healthy."""

from __future__ import annotations

from collections.abc import AsyncIterator
from dataclasses import dataclass
from typing import Literal, Protocol

from core.api.objects import Target
from core.api.tables import Health

Source = Literal["condition", "container", "event", "log", "journal"]
"""Where evidence comes from; a "journal" is that of a machine."""


@dataclass(frozen=True, slots=True)
class ActionLink:
    """An action of the registry on an object: one that shows something, or one that may help."""

    action: str
    target: Target


@dataclass(frozen=True, slots=True)
class Evidence:
    """A fact that shows a finding; `time` is in seconds since the epoch, `link` opens where it was read."""

    source: Source
    text: str
    time: float | None = None
    count: int = 1
    link: ActionLink | None = None


@dataclass(frozen=True, slots=True)
class Finding:
    """A cause in one sentence, with a link to the object that it is about, and actions that may help.

    `cause` is its constant name, for programs. `container` is the container that it is about, and `node` the node whose
    machine may know more.
    """

    cause: str
    text: str
    health: Health
    evidence: tuple[Evidence, ...] = ()
    link: ActionLink | None = None
    remedies: tuple[ActionLink, ...] = ()
    container: str = ""
    node: str = ""


@dataclass(frozen=True, slots=True)
class Diagnosis:
    """Why an object is not healthy: `reason` in one sentence, then the findings, the most important first.

    `notes` say what could not be read; `taken` is in seconds since the epoch.
    """

    target: Target
    health: Health
    reason: str
    findings: tuple[Finding, ...] = ()
    notes: tuple[str, ...] = ()
    taken: float = 0.0


class DiagnosisApi(Protocol):
    """Diagnoses of live objects.

    Raises (every method):
        Trouble: the object does not exist, or its cluster does not answer.
    """

    async def explain(self, target: Target) -> Diagnosis:
        """Why this object is not healthy."""
        ...

    def follow(self, target: Target) -> AsyncIterator[Diagnosis]:
        """The diagnosis now, and again after each change, for as long as the caller iterates."""
        ...
