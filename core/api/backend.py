"""The interface of the backend to front ends; `core.opening` opens an implementation of it.

No call runs an SQL statement on the caller's event loop, or blocks it while waiting for the database:

- The parts of `core.api.home` run on a thread of the backend, with an event loop of its own. So do the steps of plans
  and runs, and the callbacks that a call is given. Their few synchronous methods do not use the database.
- The parts of `core.api.live`, and `init`, run on the caller's loop, and await that thread for what it holds.

While another process holds the database's write lock, the backend's thread can stall for up to 15 s, and with it every
call that awaits it. Small files, such as settings and kubeconfigs, are still read on the caller's loop, and a part is
imported on the thread that first uses it. A cancelled call returns after its clean-up has finished.

Errors are raised as `core.support.errors.Trouble` with a message for the user.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from core.api.home.applications import ApplicationsApi, ConsoleApplicationsApi
    from core.api.home.artifacts import ArtifactsApi
    from core.api.home.backups import BackupsApi, RestoresApi, TransferApi
    from core.api.home.catalogue import CatalogueApi
    from core.api.home.documents import DocumentsApi
    from core.api.home.environments import EnvironmentsApi
    from core.api.home.foreground import ForegroundApi
    from core.api.home.guards import GuardsApi
    from core.api.home.init import InitApi
    from core.api.home.journal import JournalApi
    from core.api.home.kubeconfigs import KubeconfigsApi
    from core.api.home.machines import MachinesApi
    from core.api.home.maintenance import MaintenanceApi
    from core.api.home.orders import OrdersApi
    from core.api.home.orphans import OrphansApi
    from core.api.home.plans import PlansApi
    from core.api.home.runs import RunsApi
    from core.api.home.trash import TrashApi
    from core.api.home.versions import VersionsApi
    from core.api.live.changes import ChangesApi
    from core.api.live.clusters import LiveApi, TablesApi
    from core.api.live.comparison import ComparisonApi
    from core.api.live.contexts import ContextsApi
    from core.api.live.debugging import DebuggingApi
    from core.api.live.diagnosis import DiagnosisApi
    from core.api.live.incidents import IncidentsApi
    from core.api.live.releases import ReleasesApi
    from core.api.live.search import SearchApi
    from core.api.live.writing import ApplyApi, UndoApi
    from core.api.team.interface import ConsoleTeamApi, TeamApi


class ConsoleApi(Protocol):
    """The parts of the backend that the console uses."""

    # These need only an API server.

    @property
    def tables(self) -> TablesApi: ...

    @property
    def live(self) -> LiveApi: ...

    @property
    def contexts(self) -> ContextsApi: ...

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

    @property
    def apply(self) -> ApplyApi: ...

    @property
    def undo(self) -> UndoApi: ...

    # These need the home: its database, its keys, or SSH.

    @property
    def environments(self) -> EnvironmentsApi: ...

    @property
    def documents(self) -> DocumentsApi: ...

    @property
    def init(self) -> InitApi: ...

    @property
    def catalogue(self) -> CatalogueApi: ...

    @property
    def runs(self) -> RunsApi: ...

    @property
    def guards(self) -> GuardsApi: ...

    @property
    def journal(self) -> JournalApi: ...

    @property
    def machines(self) -> MachinesApi: ...

    @property
    def applications(self) -> ConsoleApplicationsApi: ...

    @property
    def versions(self) -> VersionsApi: ...

    @property
    def backups(self) -> BackupsApi: ...

    @property
    def transfer(self) -> TransferApi: ...

    @property
    def restores(self) -> RestoresApi: ...

    @property
    def trash(self) -> TrashApi: ...

    @property
    def kubeconfigs(self) -> KubeconfigsApi: ...

    @property
    def orders(self) -> OrdersApi: ...

    @property
    def team(self) -> ConsoleTeamApi:
        """Raises `Refusal` unless the home is logged in to a server."""
        ...

    async def finish_opening(self) -> None:
        """Do what the first view does not need: import the parts in use, and clean up after killed consoles."""
        ...

    async def close(self) -> None:
        """End the port-forwards and close every connection."""
        ...


class BackendApi(ConsoleApi, Protocol):
    """The whole backend: the console's parts, and those that only commands use, all of which need the home."""

    @property
    def applications(self) -> ApplicationsApi: ...

    @property
    def plans(self) -> PlansApi: ...

    @property
    def foreground(self) -> ForegroundApi: ...

    @property
    def maintenance(self) -> MaintenanceApi: ...

    @property
    def artifacts(self) -> ArtifactsApi: ...

    @property
    def orphans(self) -> OrphansApi: ...

    @property
    def team(self) -> TeamApi: ...
