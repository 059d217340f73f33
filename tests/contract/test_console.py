"""The behaviour that the console relies on; the errors for what does not exist are in `calls.py`."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import aclosing
from typing import Any

import pytest

from core.api.backend import ConsoleApi
from core.api.home.events import Event, RunFinished, RunStarted, StageStarted, StepFinished, StepReported
from core.api.operations import JournalQuery
from core.support.errors import NotFound, Refusal
from tests.contract.calls import ALPHA, PODS
from tests.simulator.lab import PATIENCE
from tests.tui.fakes.backend import FakeBackend


async def first(stream: AsyncIterator[Any]) -> Any:
    async with aclosing(stream):
        return await anext(stream)


async def test_an_environment_has_the_same_components_in_every_view(backend: ConsoleApi) -> None:
    environments = backend.environments
    (listed,) = (status for status in await environments.list() if status.environment == "lab")
    live = await environments.status("lab")
    for status in (listed, live, await environments.get("lab"), await first(environments.changes("lab"))):
        assert (status.status, status.deployed, status.simulated) == ("ready", True, True)
        kinds = [(component.name, component.kind) for component in status.components]
        assert kinds[:2] == [("alpha", "KubernetesCluster"), ("web", "KubernetesPod")]
    assert {node.role for node in live.components[0].nodes} == {"control-plane", "worker", "gateway"}
    assert ("web", "site", "public") in {
        (endpoint.component, endpoint.application, endpoint.scope) for endpoint in await environments.endpoints("lab")
    }


async def test_a_draft_is_saved_becomes_stale_and_is_discarded(backend: ConsoleApi) -> None:
    documents = backend.documents
    deployed = await documents.state("lab")
    assert (deployed.draft, deployed.text) == (None, deployed.deployed)
    text = f"{deployed.text}# changed\n"
    assert await documents.save(text) == "lab"
    state = await documents.state("lab")
    assert (state.text, state.deployed, state.stale, state.own) == (text, deployed.text, False, True)
    assert [(draft.author, draft.text) for draft in await documents.drafts("lab")] == [(state.author, text)]
    await documents.save(text, base=deployed.version - 1)
    assert (await documents.state("lab")).stale
    await documents.discard("lab")
    assert (await documents.state("lab")).draft is None


async def test_a_document_with_mistakes_is_not_saved(backend: ConsoleApi) -> None:
    text = f"{(await backend.documents.state('lab')).text}colour: blue\n"
    assert [problem.line for problem in await backend.documents.problems(text)] == [text.count("\n")]
    with pytest.raises(Refusal, match="colour"):
        await backend.documents.save(text)
    assert (await backend.documents.state("lab")).draft is None


async def test_only_an_environment_that_was_never_deployed_is_renamed(backend: ConsoleApi) -> None:
    documents = backend.documents
    with pytest.raises(Refusal, match="it was deployed"):
        await documents.rename("lab", "other")
    await documents.clone("lab", "copy")
    with pytest.raises(Refusal, match="exists"):
        await documents.rename("copy", "lab")
    await documents.rename("copy", "other")
    assert (await documents.state("other")).text.startswith("environment: other\n")
    await documents.discard("other")
    for name in ("copy", "other"):
        with pytest.raises(NotFound):
            await documents.state(name)


async def test_a_clone_or_a_new_name_must_be_a_valid_name(backend: ConsoleApi) -> None:
    documents = backend.documents
    await documents.clone("lab", "copy")
    for name in ("a: b", "a #b", "a\n", "Lab", ""):
        for change in (documents.clone, documents.rename):
            with pytest.raises(Refusal, match="is not a valid name"):
                await change("copy", name)


async def test_the_events_of_a_run_start_with_the_run_and_announce_its_steps(backend: ConsoleApi) -> None:
    await backend.runs.deploy("lab")
    if isinstance(backend, FakeBackend):
        backend.runs.coming.put_nowait(RunFinished(time=0.0, deployment=7, state="succeeded", counts={}))
        backend.runs.coming.put_nowait(None)
    events: list[Event] = []
    async with asyncio.timeout(PATIENCE):
        # The run is recorded a moment before it can be followed, so the console asks again, too.
        while not (events := [event async for event in backend.runs.events("lab")]):
            # A run without changes is short: a slow follower finds it ended, and needs another one.
            if (await backend.runs.list("lab"))[0].state == "succeeded":
                await backend.runs.deploy("lab")
    started, finished, newest = events[0], events[-1], (await backend.runs.list("lab"))[0]
    assert isinstance(started, RunStarted) and isinstance(finished, RunFinished)
    assert (started.deployment, started.owner, started.action) == (newest.number, newest.owner, newest.action)
    assert (finished.deployment, finished.state) == (newest.number, "succeeded")
    announced = {step.id for event in events if isinstance(event, StageStarted) for step in event.steps}
    assert set() < {event.step for event in events if isinstance(event, StepFinished)} <= announced
    numbers = [event.number for event in events if isinstance(event, StepReported)]
    assert numbers == list(range(1, len(numbers) + 1))
    record = await backend.runs.record("lab", newest.number)
    assert record.document.startswith("environment: lab") and record.steps and record.lines


async def test_without_a_live_run_there_are_no_events_and_nothing_to_cancel(backend: ConsoleApi) -> None:
    if isinstance(backend, FakeBackend):
        backend.runs.deployed = []
    assert [event async for event in backend.runs.events("lab")] == []
    for control in (backend.runs.cancel, backend.runs.pause, backend.runs.resume):
        with pytest.raises(Refusal, match="no run is in progress"):
            await control("lab")


async def test_read_only_refuses_runs_and_is_in_the_journal(backend: ConsoleApi) -> None:
    await backend.guards.set_read_only("lab", True)
    try:
        assert "lab" in await backend.guards.read_only()
        for change in (backend.runs.deploy, backend.runs.removal, backend.runs.abandon):
            with pytest.raises(Refusal, match="read-only"):
                await change("lab")
    finally:
        await backend.guards.set_read_only("lab", False)
    assert "lab" not in await backend.guards.read_only()
    newer, older = await backend.journal.find(JournalQuery("lab", action="read-only", most=2))
    assert newer.id > older.id
    assert (newer.result, newer.text.split()[-1], older.text.split()[-1]) == ("succeeded", "writable", "read-only")
    assert (await backend.journal.find(JournalQuery(text="IS WRITABLE")))[0] == newer
    assert not await backend.journal.find(JournalQuery("nope", action="read-only"))


async def test_the_catalogue_filters_its_entries(backend: ConsoleApi) -> None:
    catalogue = backend.catalogue
    redis = catalogue.entry("redis")
    assert {entry.category for entry in catalogue.entries(redis.category)} == {redis.category}
    assert redis in catalogue.entries(text="redis") and len(catalogue.entries(text="redis")) < len(catalogue.entries())
    assert catalogue.troubles() == []


async def test_a_table_delivers_the_rows_that_it_holds(backend: ConsoleApi) -> None:
    assert await backend.tables.clusters() == [ALPHA]
    assert {"default", "kube-system"} <= {*await backend.tables.namespaces(ALPHA)}
    delivered: set[str] = set()
    async with backend.tables.listing(PODS) as listing, asyncio.timeout(PATIENCE):
        async for batch in listing.changes():
            delivered |= {row.key for row in batch.rows}
            if listing.rows and all(source.synced for source in listing.sources):
                break
        assert delivered == listing.rows.keys()
        assert listing.shape.kind == await backend.tables.kind(ALPHA, "po")
        web = next(row for row in listing.rows.values() if row.name.startswith("web-"))
        assert (web.target.cluster, web.namespace, listing.shape.health(web)) == (ALPHA, "default", "good")
        assert web.name in [column.text(web, 0.0) for column in listing.shape.columns]
