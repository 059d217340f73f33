"""The interface of the backend to front ends; `core.backend.Backend` implements it."""

from __future__ import annotations

import builtins
from collections.abc import AsyncIterator, Sequence
from typing import TYPE_CHECKING, Protocol

from core.api.home.documents import DocumentsApi
from core.api.home.guards import GuardsApi
from core.api.home.runs import RunsApi
from core.api.live.changes import ChangesApi
from core.api.live.clusters import LiveApi, TablesApi
from core.api.live.comparison import ComparisonApi
from core.api.live.contexts import ContextsApi
from core.api.live.debugging import DebuggingApi
from core.api.live.diagnosis import DiagnosisApi
from core.api.live.incidents import IncidentsApi
from core.api.live.releases import ReleasesApi
from core.api.live.search import SearchApi
from core.api.logs import LogRecord
from core.api.status import EndpointStatus, EnvironmentStatus

if TYPE_CHECKING:
    from core.model.catalogue.composition import AdditionRequest
    from core.model.catalogue.entry import Entry


class ConsoleApi(Protocol):
    """The backend by subject; every method may be called from the event loop and none blocks it.

    Errors are raised as `core.support.errors.Trouble` with a message for the user.
    """

    @property
    def environments(self) -> EnvironmentsApi: ...

    @property
    def applications(self) -> ApplicationsApi: ...

    @property
    def documents(self) -> DocumentsApi: ...

    @property
    def catalogue(self) -> CatalogueApi: ...

    @property
    def runs(self) -> RunsApi: ...

    @property
    def tables(self) -> TablesApi: ...

    @property
    def live(self) -> LiveApi: ...

    @property
    def contexts(self) -> ContextsApi: ...

    @property
    def guards(self) -> GuardsApi: ...

    @property
    def search(self) -> SearchApi: ...

    @property
    def comparison(self) -> ComparisonApi: ...

    @property
    def debugging(self) -> DebuggingApi: ...

    @property
    def incidents(self) -> IncidentsApi: ...

    @property
    def releases(self) -> ReleasesApi: ...

    @property
    def changes(self) -> ChangesApi: ...

    @property
    def diagnosis(self) -> DiagnosisApi: ...

    async def finish_opening(self) -> None:
        """Do what the first view does not need: import the other parts, and clean up after killed consoles."""
        ...

    async def close(self) -> None:
        """End the port-forwards and close every connection."""
        ...


class EnvironmentsApi(Protocol):
    """Environments and their status."""

    async def list(self) -> builtins.list[EnvironmentStatus]:
        """Every environment from the database alone, with components but without live facts."""
        ...

    async def status(self, environment: str) -> EnvironmentStatus:
        """An environment with live facts from its machines and clusters."""
        ...

    async def endpoints(self, environment: str) -> builtins.list[EndpointStatus]:
        """The endpoints of its applications."""
        ...

    def changes(self, environment: str) -> AsyncIterator[EnvironmentStatus]:
        """A new status after each change, for as long as the caller iterates."""
        ...

    def refresh(self) -> None:
        """Send a new status to every iterator of `changes` now."""
        ...


class ApplicationsApi(Protocol):
    """Applications on Docker hosts; `live` covers those of clusters."""

    def host_logs(
        self, environment: str, host: str, application: str, *, since: float | None = None, tail: int | None = None
    ) -> AsyncIterator[Sequence[LogRecord]]:
        """The log of an application of a Docker host ("" for all), in batches ordered by time; then follows new lines.

        `since` and `tail` are as in `LogQuery`. In the records, the host takes the place of the cluster and the
        application that of the pod.
        """
        ...


class CatalogueApi(Protocol):
    """The catalogue of applications."""

    def entries(self, category: str | None = None, tag: str | None = None, text: str | None = None) -> list[Entry]:
        """The matching entries, sorted by category and title; the first call reads the files of the catalogue."""
        ...

    def troubles(self) -> list[str]:
        """A message for each part of the catalogue that could not be read."""
        ...

    async def add(self, environment: str, order: AdditionRequest) -> str:
        """Add an entry to an environment's draft; returns a message for the user.

        Raises:
            Refusal: the entry cannot be added to this environment.
            DocumentError: a parameter is missing or invalid, or a name is already in use.
        """
        ...
