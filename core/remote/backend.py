"""The backend of a home that is logged in to a server."""

from __future__ import annotations

from functools import cached_property
from typing import TYPE_CHECKING, Any

from core.api.objects import ClusterRef
from core.api.status import EnvironmentStatus
from core.backend import Backend
from core.operations.connections import ClusterConnections
from core.remote.client import Client
from core.remote.login.stored import require_login
from core.remote.parts.clusters import ProxyConnections, ProxyKubeconfigs, clusters_of
from core.remote.parts.environments import Overview, ServerEnvironments
from core.remote.parts.files import ServerFiles
from core.remote.parts.machines import ServerApplications, ServerMachines
from core.remote.parts.runs import ServerForeground, ServerPlans, ServerRuns
from core.remote.routing.lists import AllConnections, AllEnvironments, AllGuards, AllJournals, LastAnswer
from core.remote.routing.places import Places, Routed
from core.remote.tasks import Tasks
from core.store.store import Store

if TYPE_CHECKING:
    from core.remote.team import Team


class TeamBackend(Backend):
    """Implements `BackendApi`: each part of the home is joined with the server's, and live views use them unchanged.

    Its parts have the protocols of `Backend`'s, but are not of their classes.
    """

    def __init__(self, store: Store | None = None, **options: Any) -> None:
        store = store or Store()
        self.client = Client(store.home, require_login(store.home))
        self.tasks = Tasks(self.client)
        self.held = ServerEnvironments(self.client)
        self._listed = LastAnswer(self.held.list, list[EnvironmentStatus]())
        self._overview = LastAnswer(self.held.overview, Overview())
        super().__init__(store, **options)
        joined: Any = AllGuards(self.places, self.guards, self.held, self._overview)
        self.guards = joined

    async def close(self) -> None:
        self._listed.close()
        self._overview.close()
        try:
            await super().close()
        finally:
            await self.client.close()

    @cached_property
    def places(self) -> Places:
        return self._hosted(Places(self.store))

    @cached_property
    def own(self) -> Backend:
        """The home alone, on the same worker; none of its parts that this one uses holds a connection."""
        return Backend(self.store, worker=self._worker, prompts=self._prompts)

    def _open_stored(self) -> ClusterConnections:
        async def listed() -> list[ClusterRef]:
            return clusters_of(await self._listed.read())

        return AllConnections(self.places, super()._open_stored, ProxyConnections(self.client, self.held), listed)

    @cached_property
    def environments(self) -> Any:
        return AllEnvironments(self.places, self.own.environments, self.held, self._listed)

    @cached_property
    def journal(self) -> Any:
        return AllJournals(self.places, self.own.journal, self.held)

    @cached_property
    def machines(self) -> Any:
        from core.backend.machines.service import Machines

        return Routed(self.places, self._hosted(Machines(self.store, self._access)), ServerMachines(self.client))

    @cached_property
    def applications(self) -> Any:
        return Routed(self.places, self.own.applications, ServerApplications(self.client))

    @cached_property
    def documents(self) -> Any:
        from core.remote.parts.documents import ServerDocuments
        from core.remote.routing.documents import AllDocuments

        return AllDocuments(self.places, self.own.documents, ServerDocuments(self.client))

    @cached_property
    def catalogue(self) -> Any:
        from core.remote.parts.documents import ServerDocuments
        from core.remote.routing.documents import AllCatalogues

        return AllCatalogues(self.places, self.own.catalogue, ServerDocuments(self.client))

    @cached_property
    def runs(self) -> Any:
        return Routed(self.places, self.own.runs, ServerRuns(self.client, self.tasks))

    @cached_property
    def plans(self) -> Any:
        return Routed(self.places, self.own.plans, ServerPlans(self.client))

    @cached_property
    def held_runs(self) -> ServerForeground:
        return ServerForeground(self.client, self.tasks, self._prompts)

    @cached_property
    def foreground(self) -> Any:
        from core.remote.routing.maintenance import AllForeground

        return AllForeground(self.places, self.own.foreground, self.held_runs, self.tasks)

    @cached_property
    def maintenance(self) -> Any:
        return Routed(self.places, self.own.maintenance, self.held_runs)

    @cached_property
    def kubeconfigs(self) -> Any:
        return Routed(self.places, self.own.kubeconfigs, ProxyKubeconfigs(self.client, self.held))

    @cached_property
    def transfer(self) -> Any:
        return Routed(self.places, self.own.transfer, self._files)

    @cached_property
    def restores(self) -> Any:
        from core.remote.routing.maintenance import AllRestores

        return AllRestores(self.places, self.own.restores, self._files, self.held)

    @cached_property
    def trash(self) -> Any:
        from core.remote.routing.maintenance import AllTrash

        return AllTrash(self.own.trash, self._files)

    @cached_property
    def artifacts(self) -> Any:
        from core.remote.routing.maintenance import OwnArtifacts

        return OwnArtifacts(self.places, self.own.artifacts, self.held)

    @cached_property
    def orphans(self) -> Any:
        from core.remote.routing.maintenance import OwnOrphans

        return OwnOrphans(self.places, self.own.orphans, self.held)

    @cached_property
    def versions(self) -> Any:
        from core.remote.routing.maintenance import AllVersions

        return AllVersions(self.places, self.own.versions, self.client)

    @property
    def team(self) -> Team:
        from core.remote.moves import OwnSide
        from core.remote.team import Team

        return Team(self.client, self.tasks, self.held_runs, self._hosted(OwnSide(self.own.records)))

    @cached_property
    def _files(self) -> ServerFiles:
        return ServerFiles(self.client, self.tasks)
