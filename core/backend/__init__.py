"""What the console and the command line ask: one object, whose parts each answer for one subject."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from functools import cached_property
from typing import TYPE_CHECKING

from core.kube.client.contexts import ContextFiles
from core.operations.changes.table_recorder import TableWitness
from core.operations.connections import Connections
from core.operations.contexts import ContextConnections, UserContexts
from core.operations.guards import Guards
from core.operations.tables import LiveTables
from core.store.store import Store
from core.support.errors import Trouble

if TYPE_CHECKING:
    from core.backend.access.clusters import Clusters
    from core.backend.applications import Applications
    from core.backend.documents.catalogue import Catalogue
    from core.backend.documents.drafts import Documents
    from core.backend.environments import Environments
    from core.backend.maintenance.restores import Restores
    from core.backend.maintenance.transfer import Transfer
    from core.backend.maintenance.trash import TrashBin
    from core.backend.maintenance.upkeep import Maintenance
    from core.backend.maintenance.versions import Versions
    from core.backend.records import Records
    from core.backend.runs.background import Runs
    from core.backend.runs.foreground import ForegroundRuns
    from core.operations.changes.timeline import Changes
    from core.operations.comparison import Comparison
    from core.operations.debugging.containers import Debugging
    from core.operations.diagnosis.explaining import Diagnoses
    from core.operations.diagnosis.incidents import Incidents
    from core.operations.releases.revisions import Releases
    from core.operations.search import Search
    from core.operations.service import Live
    from core.operations.stored_connections import StoredConnections

__all__ = ["Backend"]


class Backend:
    """Implements `BackendApi`; opened with `Backend.open`, it closes what it opened.

    A part is imported when it is first used, so that viewing live clusters does not wait for the others.
    """

    def __init__(self, store: Store | None = None) -> None:
        self.store = store or Store()
        files = ContextFiles()
        contexts = ContextConnections(files)
        self.guards = Guards(self.store, files)
        self.connections = Connections(self._open_stored, contexts)
        self.contexts = UserContexts(contexts, self.store.home)
        self._witness = TableWitness(self.store.home)
        self.tables = LiveTables(self.connections, self._witness.note)

    def _open_stored(self) -> StoredConnections:
        from core.operations.stored_connections import StoredConnections

        return StoredConnections(self.store)

    @cached_property
    def live(self) -> Live:
        """Live objects: what can be seen and done."""
        from core.operations.service import Live

        return Live(self.store, self.connections, self.guards)

    @cached_property
    def records(self) -> Records:
        """What all parts share: the store, the journal, and what is looked up in them."""
        from core.backend.records import Records

        return Records(self.store)

    @cached_property
    def environments(self) -> Environments:
        """What there is, and how it is doing."""
        from core.backend.environments import Environments

        return Environments(self.records)

    @cached_property
    def applications(self) -> Applications:
        """The logs of applications, and what they use."""
        from core.backend.applications import Applications

        return Applications(self.records)

    @cached_property
    def clusters(self) -> Clusters:
        """Ways to clusters for other programs."""
        from core.backend.access.clusters import Clusters

        return Clusters(self.records)

    @cached_property
    def documents(self) -> Documents:
        """Documents and drafts."""
        from core.backend.documents.drafts import Documents

        return Documents(self.records)

    @cached_property
    def catalogue(self) -> Catalogue:
        """Applications known by name."""
        from core.backend.documents.catalogue import Catalogue

        return Catalogue(self.records, self.documents)

    @cached_property
    def runs(self) -> Runs:
        """Plans, background runs, and the history."""
        from core.backend.runs.background import Runs

        return Runs(self.records, self.documents)

    @cached_property
    def search(self) -> Search:
        """Finds objects of all kinds."""
        from core.operations.search import Search

        return Search(self.connections)

    @cached_property
    def comparison(self) -> Comparison:
        """Compares objects and namespaces."""
        from core.operations.comparison import Comparison

        return Comparison(self.connections)

    @cached_property
    def changes(self) -> Changes:
        """What changed in clusters lately."""
        from core.operations.changes.timeline import Changes

        return Changes(self.store, self.connections)

    @cached_property
    def diagnosis(self) -> Diagnoses:
        """Why live objects are not healthy."""
        from core.operations.diagnosis.explaining import Diagnoses

        return Diagnoses(self.connections)

    @cached_property
    def foreground(self) -> ForegroundRuns:
        """Runs in this process."""
        from core.backend.runs.foreground import ForegroundRuns

        return ForegroundRuns(self.records)

    @cached_property
    def maintenance(self) -> Maintenance:
        """Regular care, for timers."""
        from core.backend.maintenance.upkeep import Maintenance

        return Maintenance(self.records, self.foreground)

    @cached_property
    def restores(self) -> Restores:
        """The way back to a snapshot."""
        from core.backend.maintenance.restores import Restores

        return Restores(self.records, self.foreground)

    @cached_property
    def trash(self) -> TrashBin:
        """What environments and clusters have left behind."""
        from core.backend.maintenance.trash import TrashBin

        return TrashBin(self.records)

    @cached_property
    def transfer(self) -> Transfer:
        """Environments in files: exports, imports and backups."""
        from core.backend.maintenance.transfer import Transfer

        return Transfer(self.records)

    @cached_property
    def debugging(self) -> Debugging:
        """Debug containers in pods and on nodes."""
        from core.operations.debugging.containers import Debugging
        from core.operations.debugging.debug_pods import DebugPods
        from core.operations.journal import Journal

        return Debugging(self.connections, Journal(self.store), DebugPods(self.store.home), self.live.check_allowed)

    @cached_property
    def incidents(self) -> Incidents:
        """Incident reports without secrets."""
        from core.operations.diagnosis.incidents import Incidents

        return Incidents(self.connections, self.diagnosis)

    @cached_property
    def releases(self) -> Releases:
        """Helm releases, and what manages an object."""
        from core.operations.journal import Journal
        from core.operations.releases.revisions import Releases

        return Releases(self.connections, Journal(self.store))

    @cached_property
    def versions(self) -> Versions:
        """Versions of software: known, installed, and offered."""
        from core.backend.maintenance.versions import Versions

        return Versions(self.records)

    async def close(self) -> None:
        """End the port-forwards, keep what tables saw, and close every connection."""
        await self._witness.close()
        if "changes" in vars(self):
            self.changes.close()
        await (self.live if "live" in vars(self) else self.connections).close()

    async def finish_opening(self) -> None:
        """Import the parts that the console uses, so that no key waits for them, and remove forgotten debug pods."""
        await asyncio.to_thread(self._import_parts)
        self.debugging.begin_cleaning()

    def _import_parts(self) -> None:
        for name in ("live", "environments", "runs", "documents", "catalogue", "debugging"):
            getattr(self, name)

    @classmethod
    @asynccontextmanager
    async def open(cls) -> AsyncIterator[Backend]:
        """A backend on the home directory's database."""
        with Store() as store:
            _expire_trash(store)
            backend = cls(store)
            try:
                yield backend
            finally:
                await backend.close()


def _expire_trash(store: Store) -> None:
    """Whatever command comes next deletes what has had its time; if that fails, `gondolier trash` says why."""
    if (store.home / "trash").exists():
        from core.store.trash import Trash

        with suppress(Trouble):
            Trash(store.home).expire()
