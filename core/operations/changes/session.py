"""Follows the changes of several clusters for one reader."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping

from core.api.live.changes import Change, ChangesQuery, Timeline
from core.api.objects import ClusterRef
from core.api.operations import JournalQuery
from core.kube.changes.feed import ClusterFeed, SeenSpec
from core.kube.changes.merging import merge
from core.operations.changes.records import journal_changes, packed, packed_specs, seen_specs, unpacked
from core.operations.connections import ClusterConnections
from core.operations.home import JournalWriter
from core.store.change_history import ChangeHistory
from core.support.errors import Trouble

_SAVE_SECONDS = 5.0
_JOURNAL_SECONDS = 2.0
_RETRY_SECONDS = 10.0

_MOST_WATCHED = 8
"""More clusters than these are read again at intervals, because each needs a connection for every kind."""

_REREAD_SECONDS = 60.0
_AT_ONCE = 4
"""The number of clusters that are read at the same time if they are not watched."""


class ChangeSession:
    """Reads and watches each cluster on its own, so that one that is away harms no other."""

    def __init__(
        self,
        query: ChangesQuery,
        journal: JournalWriter,
        connections: ClusterConnections,
        memory: ChangeHistory,
        clock: Callable[[], float],
        *,
        once: bool = False,
    ) -> None:
        self.changed = asyncio.Event()
        self.has_asked_journal = False
        self._query = query
        self._journal = journal
        self._connections = connections
        self._memory = memory
        self._clock = clock
        self._once = once or len(query.clusters) > _MOST_WATCHED
        self._slots = asyncio.Semaphore(_AT_ONCE if self._once else len(query.clusters))
        self._since = clock() - query.seconds
        self._journal_changes: list[Change] = []
        self._saved: dict[str, Change] = {}
        self._tasks: list[asyncio.Task[None]] = []
        self._feeds = {ref: ClusterFeed(ref, query, self._since, self.changed.set, clock) for ref in query.clusters}

    def start(self) -> None:
        """Begin to read."""
        feeds = [self._follow(feed) for feed in self._feeds.values()]
        coroutines = (self._follow_journal(), *feeds, self._save_often())
        self._tasks = [asyncio.create_task(coroutine) for coroutine in coroutines]

    async def aclose(self) -> None:
        """Stop reading, and keep what was found."""
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
        await self._save()

    async def timeline(self) -> Timeline:
        """Everything that is known now."""
        oldest = self._clock() - self._query.seconds
        unmerged = [change for feed in self._feeds.values() for change in feed.changes()]
        unmerged += [change for change in self._journal_changes if self._matches_query(change)]
        sources = tuple(feed.source for feed in self._feeds.values())
        # In a thread, so that thousands of changes do not delay keys.
        changes = await asyncio.to_thread(merge, [change for change in unmerged if change.time >= oldest])
        return Timeline(tuple(changes), sources)

    def _matches_query(self, change: Change) -> bool:
        """Whether an entry of the journal belongs to the query, as far as it names an object."""
        query, target = self._query, change.target
        if query.target is not None:
            return target is not None and (target.kind, target.namespace, target.name) == (
                query.target.kind,
                query.target.namespace,
                query.target.name,
            )
        return not query.namespaces or (target is not None and target.namespace in query.namespaces)

    async def _follow(self, feed: ClusterFeed) -> None:
        """Show what earlier sessions saw, then read the cluster and stay connected."""
        try:
            changes, specs = await asyncio.to_thread(self._load_history, feed.ref)
            feed.remember(changes, specs)
        except Trouble as error:
            feed.note("memory", str(error))
        while True:
            pause = _REREAD_SECONDS
            try:
                async with self._slots:
                    await feed.run((await self._connections.client(feed.ref)).cluster, once=self._once)
            except Trouble as error:
                feed.fail(str(error))
                pause = _RETRY_SECONDS
            await asyncio.sleep(pause)

    def _load_history(self, ref: ClusterRef) -> tuple[list[Change], Mapping[str, SeenSpec]]:
        changes = list(unpacked(self._memory.changes(str(ref), self._since)))
        return changes, seen_specs(self._memory.newest_specs(str(ref)))

    async def _follow_journal(self) -> None:
        """Read the journal again whenever the database has changed."""
        version = None
        while True:
            if version != (version := await self._journal.version()):
                await self._update_journal()
            await asyncio.sleep(_JOURNAL_SECONDS)

    async def _update_journal(self) -> None:
        trouble = ""
        try:
            self._journal_changes = await self._read_journal()
        except Trouble as error:
            trouble = str(error)
        for feed in self._feeds.values():
            feed.note("journal", trouble)
        self.has_asked_journal = True
        self.changed.set()

    async def _read_journal(self) -> list[Change]:
        changes = []
        for environment in dict.fromkeys(ref.environment for ref in self._feeds):
            entries = await self._journal.find(JournalQuery(environment, since=self._since))
            refs = [ref for ref in self._feeds if ref.environment == environment]
            changes += [change for ref in refs for change in journal_changes(ref, entries)]
        return list({change.key: change for change in changes}.values())

    async def _save_often(self) -> None:
        while True:
            await asyncio.sleep(_SAVE_SECONDS)
            await self._save()

    async def _save(self) -> None:
        """Keep what is new since the last time; without a usable file only later sessions know less."""
        for feed in self._feeds.values():
            changes = [change for change in feed.changes_to_store() if self._saved.get(change.key) != change]
            specs, feed.new_specs = feed.new_specs, {}
            if changes or specs:
                self._saved |= {change.key: change for change in changes}
                try:
                    await asyncio.to_thread(self._write, feed.ref, changes, specs)
                except Trouble as error:
                    feed.note("memory", str(error))

    def _write(self, ref: ClusterRef, changes: list[Change], specs: Mapping[str, SeenSpec | None]) -> None:
        existing = {uid: spec for uid, spec in specs.items() if spec is not None}
        deleted = specs.keys() - existing.keys()
        self._memory.add(str(ref), map(packed, changes), packed_specs(existing, self._clock()), deleted)
