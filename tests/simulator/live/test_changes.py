"""The timeline of a simulated cluster, whose containers really restart."""

from __future__ import annotations

from contextlib import aclosing

import pytest

from core.api.live.changes import ChangesQuery
from core.api.tables import TableQuery
from core.backend.journal import Journal
from core.operations.changes import session
from core.operations.changes.table_recorder import TableRecorder
from core.operations.changes.timeline import Changes
from core.operations.tables import LiveTables
from core.support.user import current_user
from tests.simulator.kubernetes.builders import template
from tests.simulator.live.world import ALPHA, World, metadata


async def test_the_timeline_has_crashes_and_rollouts_with_their_user(alpha: World) -> None:
    web = await alpha.deploy(replicas=1)
    await alpha.perform("set-image", web, container="main", image="nginx:1.30")
    crashing = template(image="busybox", labels={"app": "bad"}, container={"command": ["sh", "-c", "exit 3"]})
    body = {"replicas": 2, "selector": {"matchLabels": {"app": "bad"}}, "template": crashing}
    alpha.running.objects.create("deployments.apps", {"metadata": metadata("bad"), "spec": body})
    changes = Changes(alpha.store.home, Journal(alpha.store), alpha.live._connections)
    async with aclosing(changes.timeline(ChangesQuery((ALPHA,), ("default",)))) as timelines:
        async for timeline in timelines:
            by_type = {change.what: change for change in timeline.changes}
            restarts = by_type["restart"].details if "restart" in by_type else ()
            if timeline.complete and len({restart.partition(",")[0] for restart in restarts}) == 2:
                break
    assert (by_type["restart"].owner, by_type["restart"].text) == ("Deployment bad", "main: exit 3")
    assert (by_type["rollout"].text, by_type["rollout"].who) == ("main image nginx:1.29 → 1.30", current_user())
    await changes.close()


async def test_changes_that_a_table_observed_are_in_the_timeline(alpha: World) -> None:
    web = await alpha.deploy(replicas=1)
    witness = TableRecorder(alpha.store.home)
    tables = LiveTables(alpha.live._connections, witness.note)
    async with tables.listing(TableQuery((ALPHA,), "deployments")) as listing, aclosing(listing.changes()) as updates:
        async for _ in updates:
            if listing.rows:
                break
        await alpha.perform("scale", web, replicas=3)
        await alpha.perform("delete", web)
        async for _ in updates:
            if not listing.rows:
                break
    await witness.close()
    changes = Changes(alpha.store.home, Journal(alpha.store), alpha.live._connections)
    timeline = await changes.read(ChangesQuery((ALPHA,), ("default",)))
    by_type = {(change.what, change.text) for change in timeline.changes if change.subject == "Deployment web"}
    assert {("scale", "1 → 3 replicas"), ("delete", "deleted")} <= by_type
    await changes.close()


async def test_many_clusters_are_read_again_instead_of_watched(alpha: World, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(session, "_MOST_WATCHED", 0)
    monkeypatch.setattr(session, "_REREAD_SECONDS", 0.1)
    web = await alpha.deploy(replicas=1)
    changes = Changes(alpha.store.home, Journal(alpha.store), alpha.live._connections)
    async with aclosing(changes.timeline(ChangesQuery((ALPHA,)))) as timelines:
        async for timeline in timelines:
            if timeline.complete:
                break
        await alpha.perform("delete", web)
        async for timeline in timelines:
            if any((change.what, change.subject) == ("delete", "Deployment web") for change in timeline.changes):
                break
    await changes.close()
