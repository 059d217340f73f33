"""The calls with which operations use a home; `core.backend` answers them, and keeps the database and keys."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Protocol

from core.api.home.guards import GuardsApi
from core.api.home.journal import JournalApi
from core.api.home.machines import MachinesApi
from core.api.logs import LogRecord
from core.api.objects import ClusterRef
from core.api.operations import Result
from core.api.status import EnvironmentStatus
from core.kube.rows import PodRow
from core.model.schema.guardrails import Guardrails


@dataclass(frozen=True, slots=True)
class NewEntry:
    """What the journal records when an action starts; `command` is the equivalent command line."""

    action: str
    environment: str = ""
    cluster: str = ""
    subject: str = ""
    command: str = ""


class JournalWriter(JournalApi, Protocol):
    """Writes the journal of operations; secrets are redacted."""

    async def begin(self, entry: NewEntry) -> int:
        """Record the start of an action; returns the entry's id."""
        ...

    async def end(self, entry_id: int, result: Result, text: str, error: str) -> None: ...

    async def version(self) -> object:
        """A value that is different whenever the entries may have changed."""
        ...


class UndoStore(Protocol):
    """Keeps the records of undo for a limited time; only their summaries are stored in clear text."""

    async def add(self, summary: bytes, changes: bytes) -> str:
        """Store a record whose summary is one line; returns its id."""
        ...

    async def summaries(self) -> Mapping[str, bytes]:
        """The summaries by id, newest first."""
        ...

    async def read(self, id: str) -> bytes:
        """The changes of a record. Raises `NotFound` if it is not kept."""
        ...


class GuardState(GuardsApi, Protocol):
    """What the check before an action needs to know."""

    async def read_only_among(self, places: Iterable[str]) -> frozenset[str]:
        """Those of these environments and contexts ("@prod") that are read-only."""
        ...

    async def guardrails_in(self, places: Iterable[str]) -> Guardrails:
        """The guardrails that apply to these places now. Raises `Trouble` if their server does not provide them."""
        ...

    async def status(self, place: str) -> EnvironmentStatus:
        """The part of the status of an environment or a context that guards check: its state and its machines."""
        ...


@dataclass(frozen=True, slots=True)
class UnitReport:
    """A systemd unit with its state and the last lines of its journal."""

    name: str
    state: str
    records: Sequence[LogRecord]


class NodeAccess(Protocol):
    """Everything that operations do on a node's machine; no connection or key is handed out.

    Raises (every method):
        Refusal: Gondolier did not create the cluster. Unreachable: the machine does not answer.
    """

    async def inspect_units(self, cluster: ClusterRef, node: str, units: Sequence[str]) -> Sequence[UnitReport]:
        """The state and the recent journal of these systemd units; Docker's only if it is the node's runtime."""
        ...

    async def stop_containers(self, cluster: ClusterRef, pod: PodRow) -> int:
        """Stop the running containers of a pod in its node's container runtime; returns their number."""
        ...


class MachinesPart(MachinesApi, NodeAccess, Protocol):
    """The backend's part for machines, which front ends and operations share."""
