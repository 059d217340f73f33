"""The backend of a home that is logged in to a server."""

from __future__ import annotations

from functools import cached_property
from typing import TYPE_CHECKING

from core.api.home.applications import ApplicationsApi
from core.api.home.backups import BackupsApi
from core.api.home.kubeconfigs import KubeconfigsApi
from core.api.home.maintenance import MaintenanceApi
from core.api.home.plans import PlansApi
from core.api.home.runs import RunsApi
from core.api.objects import ClusterRef
from core.api.status import EnvironmentStatus
from core.backend import Backend
from core.backend.base import BaseBackend
from core.operations.connections import ClusterConnections
from core.operations.home import MachinesPart
from core.remote.client import Client
from core.remote.login.stored import require_login
from core.remote.parts.clusters import ProxyConnections, ProxyKubeconfigs, clusters_of
from core.remote.parts.environments import Overview, ServerEnvironments
from core.remote.parts.files import ServerBackups, ServerFiles
from core.remote.parts.machines import ServerApplications, ServerMachines
from core.remote.parts.runs import ServerForeground, ServerPlans, ServerRuns
from core.remote.routing.lists import AllConnections, AllEnvironments, AllGuards, AllJournals, LastAnswer
from core.remote.routing.places import Places, Router
from core.remote.routing.runs import AllForeground
from core.remote.tasks import Tasks
from core.store.store import Store

if TYPE_CHECKING:
    from core.api.home.artifacts import ArtifactsApi
    from core.api.home.backups import RestoresApi, TransferApi
    from core.api.home.catalogue import CatalogueApi
    from core.api.home.documents import DocumentsApi
    from core.api.home.environments import EnvironmentsApi
    from core.api.home.foreground import ForegroundApi
    from core.api.home.orders import OrdersApi
    from core.api.home.orphans import OrphansApi
    from core.api.home.prompts import AskSecret
    from core.api.home.trash import TrashApi
    from core.api.home.versions import VersionsApi
    from core.api.team.interface import TeamApi
    from core.backend.worker import Worker
    from core.operations.home import GuardState, JournalWriter


class TeamBackend(BaseBackend):
    """Implements `BackendApi`: each part of the home is joined with the server's, and live views use them unchanged."""

    def __init__(
        self,
        store: Store | None = None,
        *,
        worker: Worker | None = None,
        ask_secret: AskSecret | None = None,
        for_console: bool = False,
    ) -> None:
        store = store or Store()
        self.client = Client(store.home, require_login(store.home))
        self.tasks = Tasks(self.client)
        self._remote = ServerEnvironments(self.client)
        self._listed = LastAnswer(self._remote.list, list[EnvironmentStatus]() if for_console else None)
        self._overview = LastAnswer(self._remote.overview, Overview() if for_console else None)
        super().__init__(store, worker=worker, ask_secret=ask_secret)
        self._places = self._hosted(Places(store))
        self._router = Router(self._places, self.client)

    async def close(self) -> None:
        self._listed.close()
        self._overview.close()
        try:
            await super().close()
        finally:
            await self.client.close()

    @cached_property
    def _local(self) -> Backend:
        """The home alone, on the same worker; none of its parts that this one uses holds a connection."""
        return Backend(self.store, worker=self._worker, ask_secret=self._ask_secret)

    async def _is_local(self, environment: str) -> bool:
        return await self._places.is_local(environment)

    def _open_stored(self) -> ClusterConnections:
        async def listed() -> list[ClusterRef]:
            return clusters_of(await self._listed.read())

        return AllConnections(self._places, super()._open_stored, ProxyConnections(self.client, self._remote), listed)

    @cached_property
    def guards(self) -> GuardState:
        return AllGuards(self._places, self._local_guards, self._remote, self._overview)

    @cached_property
    def environments(self) -> EnvironmentsApi:
        return AllEnvironments(self._router, self._local.environments, self._remote, self._listed)

    @cached_property
    def journal(self) -> JournalWriter:
        return AllJournals(self._places, self._local.journal, self._remote)

    @cached_property
    def machines(self) -> MachinesPart:
        from core.backend.machines.service import Machines

        local: MachinesPart = self._hosted(Machines(self.store, self._access))
        return self._router.join("machines", MachinesPart, local, ServerMachines(self.client))

    @cached_property
    def applications(self) -> ApplicationsApi:
        return self._router.join(
            "applications", ApplicationsApi, self._local.applications, ServerApplications(self.client)
        )

    @cached_property
    def documents(self) -> DocumentsApi:
        from core.remote.parts.documents import ServerDocuments
        from core.remote.routing.documents import AllDocuments

        return AllDocuments(self._router, self._local.documents, ServerDocuments(self.client))

    @cached_property
    def catalogue(self) -> CatalogueApi:
        from core.remote.parts.documents import ServerDocuments
        from core.remote.routing.documents import AllCatalogues

        return AllCatalogues(self._places, self._local.catalogue, ServerDocuments(self.client))

    @cached_property
    def runs(self) -> RunsApi:
        return self._router.join("runs", RunsApi, self._local.runs, ServerRuns(self.client, self.tasks))

    @property
    def orders(self) -> OrdersApi:
        """Orders always start here: their process uses this home's login, and files on this computer."""
        return self._local.orders

    @cached_property
    def plans(self) -> PlansApi:
        return self._router.join("plans", PlansApi, self._local.plans, ServerPlans(self.client))

    @cached_property
    def foreground(self) -> ForegroundApi:
        return AllForeground(self._router, self._local.foreground, self._remote_runs, self.tasks)

    @cached_property
    def maintenance(self) -> MaintenanceApi:
        return self._router.join("maintenance", MaintenanceApi, self._local.maintenance, self._remote_runs)

    @cached_property
    def kubeconfigs(self) -> KubeconfigsApi:
        return self._router.join(
            "kubeconfigs", KubeconfigsApi, self._local.kubeconfigs, ProxyKubeconfigs(self.client, self._remote)
        )

    @cached_property
    def transfer(self) -> TransferApi:
        from core.remote.routing.maintenance import AllTransfer

        return AllTransfer(self._router, self._local.transfer, self._remote_files, self._remote)

    @cached_property
    def restores(self) -> RestoresApi:
        from core.remote.routing.maintenance import AllRestores

        return AllRestores(self._places, self._local.restores, self._remote_files, self._remote, self.client)

    @cached_property
    def backups(self) -> BackupsApi:
        return self._router.join("backups", BackupsApi, self._local.backups, ServerBackups(self.client))

    @cached_property
    def trash(self) -> TrashApi:
        from core.remote.routing.maintenance import AllTrash

        return AllTrash(self._local.trash, self._remote_files)

    @cached_property
    def artifacts(self) -> ArtifactsApi:
        from core.remote.routing.maintenance import LocalArtifacts

        return LocalArtifacts(self._places, self._local.artifacts, self._remote)

    @cached_property
    def orphans(self) -> OrphansApi:
        from core.remote.routing.maintenance import LocalOrphans

        return LocalOrphans(self._local.orphans, self._remote)

    @cached_property
    def versions(self) -> VersionsApi:
        from core.remote.routing.maintenance import AllVersions

        return AllVersions(self._router, self._local.versions, self.client)

    @property
    def team(self) -> TeamApi:
        from core.remote.moves import LocalSide
        from core.remote.team import Team

        return Team(self.client, self.tasks, self._hosted(LocalSide(self._local.records)))

    @cached_property
    def _remote_runs(self) -> ServerForeground:
        return ServerForeground(self.client, self.tasks)

    @cached_property
    def _remote_files(self) -> ServerFiles:
        return ServerFiles(self.client, self.tasks)
