"""The base class of the local and the team backend: opening, closing, and the parts for live clusters."""

from __future__ import annotations

import asyncio
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from functools import cached_property, partial
from typing import TYPE_CHECKING, Self, TypeVar

from core.backend.guards import Guards
from core.backend.own_contexts import equivalent_clusters
from core.backend.worker import Worker
from core.kube.client.contexts import ContextFiles
from core.kube.client.lazy_imports import ensure_aiohttp
from core.operations.changes.table_recorder import TableRecorder
from core.operations.connections import ClusterConnections, Connections
from core.operations.contexts import ContextConnections, UserContexts
from core.operations.tables import LiveTables
from core.store.store import Store
from core.support.errors import Trouble

if TYPE_CHECKING:
    from core.api.home.documents import DocumentsApi
    from core.api.home.environments import EnvironmentsApi
    from core.api.home.prompts import AskSecret
    from core.backend.access.environment_access import EnvironmentAccess
    from core.backend.init.service import Init
    from core.operations.applying import Apply
    from core.operations.changes.timeline import Changes
    from core.operations.comparison import Comparison
    from core.operations.debugging.containers import Debugging
    from core.operations.diagnosis.explaining import Diagnoses
    from core.operations.diagnosis.incidents import Incidents
    from core.operations.home import GuardState, JournalWriter, MachinesPart, UndoStore
    from core.operations.releases.revisions import Releases
    from core.operations.search import Search
    from core.operations.service import Live
    from core.operations.undo.undoing import Undo

Part = TypeVar("Part")


class BaseBackend(ABC):
    """The parts that need only an API server; a subclass adds those that need the home.

    The parts that use the store run on `worker`, or without one on the loop that calls them. `ask_secret` is given if a
    user can be asked. `connections` replaces the connections to the clusters of environments and contexts.
    """

    def __init__(
        self,
        store: Store | None = None,
        *,
        worker: Worker | None = None,
        ask_secret: AskSecret | None = None,
        connections: ClusterConnections | None = None,
    ) -> None:
        self.store = store or Store()
        self._worker = worker
        self._ask_secret = ask_secret
        files = ContextFiles()
        contexts = ContextConnections(files)
        self._local_guards = self._hosted(Guards(self.store, files))
        self.connections = connections or Connections(self._open_stored, contexts)
        self.contexts = UserContexts(contexts, partial(equivalent_clusters, self.store.home))
        self._recorder = TableRecorder(self.store.home)
        self.tables = LiveTables(self.connections, self._recorder.note)

    @classmethod
    @asynccontextmanager
    async def open(cls, caller: str | None = None, ask_secret: AskSecret | None = None) -> AsyncIterator[Self]:
        """A backend with a worker on the home directory; `caller` defaults to the user of this process."""
        store = await asyncio.to_thread(_open_store, caller)
        try:
            backend = cls(store, worker=Worker(), ask_secret=ask_secret)
            try:
                yield backend
            finally:
                await backend.close()
        finally:
            await asyncio.to_thread(store.close)

    async def finish_opening(self) -> None:
        """Import the parts that the console uses, so that no key waits for them, and remove what is left over."""
        await ensure_aiohttp()
        await asyncio.to_thread(self._import_parts, "live", "environments", "debugging")
        if await self._needs_home():
            await asyncio.to_thread(self._import_parts, "runs", "documents", "catalogue")
        self.debugging.begin_cleaning()
        if (self.store.home / "undo").is_dir():
            # Listing removes the expired records; the journal lists them too, and shows the error.
            with suppress(Trouble):
                await self._undo_files().summaries()

    async def close(self) -> None:
        """End the port-forwards, save what tables saw, close every connection, and stop the worker."""
        try:
            await self._recorder.close()
            if "changes" in vars(self):
                await self.changes.close()
            await (self.live if "live" in vars(self) else self.connections).close()
            if "_access" in vars(self):
                await self._access.close()
        finally:
            if self._worker is not None:
                await self._worker.close()

    # The parts that need only an API server; they run on the caller's loop.

    @cached_property
    def live(self) -> Live:
        from core.operations.service import Live

        return Live(self.connections, self.journal, self.guards, self.machines, self._undo_files)

    @cached_property
    def apply(self) -> Apply:
        from core.operations.applying import Apply

        return Apply(self.connections, self.journal, self.live.action_check, self.live.keeper)

    @cached_property
    def undo(self) -> Undo:
        from core.operations.undo.undoing import Undo

        return Undo(self.connections, self.journal, self.live.action_check, self.live.keeper)

    def _undo_files(self) -> UndoStore:
        from core.backend.undo_files import UndoFiles

        return self._hosted(UndoFiles(self.store.home))

    @cached_property
    def search(self) -> Search:
        from core.operations.search import Search

        return Search(self.connections)

    @cached_property
    def comparison(self) -> Comparison:
        from core.operations.comparison import Comparison

        return Comparison(self.connections)

    @cached_property
    def changes(self) -> Changes:
        from core.operations.changes.timeline import Changes

        return Changes(self.store.home, self.journal, self.connections)

    @cached_property
    def diagnosis(self) -> Diagnoses:
        from core.operations.diagnosis.explaining import Diagnoses

        return Diagnoses(self.connections, self.machines)

    @cached_property
    def incidents(self) -> Incidents:
        from core.operations.diagnosis.incidents import Incidents

        return Incidents(self.connections, self.diagnosis)

    @cached_property
    def releases(self) -> Releases:
        from core.operations.releases.revisions import Releases

        return Releases(self.connections, self.journal)

    @cached_property
    def debugging(self) -> Debugging:
        from core.operations.debugging.containers import Debugging
        from core.operations.debugging.debug_pods import DebugPods

        return Debugging(self.connections, self.journal, DebugPods(self.store.home), self.live.check_allowed)

    @cached_property
    def init(self) -> Init:
        """The part that proposes first documents.

        It logs in to machines from this computer even for a team, because the user's keys and known_hosts are here.
        """
        from core.backend.init.service import Init

        return Init(self.documents, self.environments, self._is_local)

    async def _is_local(self, environment: str) -> bool:
        """Whether a document with this name is saved in the home, not on a server."""
        return True

    # The parts that depend on the home, which subclasses provide.

    @property
    @abstractmethod
    def documents(self) -> DocumentsApi: ...

    @property
    @abstractmethod
    def guards(self) -> GuardState: ...

    @property
    @abstractmethod
    def journal(self) -> JournalWriter: ...

    @property
    @abstractmethod
    def machines(self) -> MachinesPart: ...

    @property
    @abstractmethod
    def environments(self) -> EnvironmentsApi: ...

    @cached_property
    def _access(self) -> EnvironmentAccess:
        from core.backend.access.environment_access import EnvironmentAccess

        return self._hosted(EnvironmentAccess(self.store))

    def _hosted(self, part: Part) -> Part:
        return part if self._worker is None else self._worker.host(part)

    def _open_stored(self) -> ClusterConnections:
        from core.backend.access.stored_connections import StoredConnections

        return StoredConnections(self._access)

    async def _needs_home(self) -> bool:
        """False with a kubeconfig alone, where the parts for environments would add a third to the memory."""
        try:
            return bool(await self.environments.list()) or not await self.contexts.list()
        except Trouble:
            # The console reads the same, and shows the error.
            return True

    def _import_parts(self, *names: str) -> None:
        for name in names:
            getattr(self, name)


def _open_store(caller: str | None) -> Store:
    store = Store(caller=caller)
    store.expire_trash()
    return store
