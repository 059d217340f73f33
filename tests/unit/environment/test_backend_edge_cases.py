"""The backend in unusual states: errors are sentences, and live runs are left alone."""

from __future__ import annotations

from contextlib import suppress

import pytest

from core.api.operations import JournalQuery
from core.backend import Backend
from core.cluster.spec.pki import Pki
from core.engine.lock import acquire
from core.store.store import Store
from core.support.errors import Refusal, Trouble
from tests.unit.environment.conftest import DOCUMENT


def deployed(store: Store, document: str = DOCUMENT) -> Backend:
    entry = store.deployments.begin("lab", "deploy", document, "me")
    store.deployments.end(entry.id, "succeeded")
    return Backend(store)


async def test_a_document_of_another_version_does_not_hide_the_other_environments(store: Store) -> None:
    backend = deployed(store, DOCUMENT.replace("1.36", "1.2"))
    store.environments.ensure("other")
    statuses = await backend.environments.list()
    assert [entry.environment for entry in statuses] == ["lab", "other"]
    assert "not valid for this version" in statuses[0].trouble
    with pytest.raises(Trouble, match="not valid for this version"):
        await backend.environments.status("lab")


async def test_a_kubeconfig_of_what_is_not_deployed_far_enough_is_refused(store: Store) -> None:
    with pytest.raises(Refusal, match="not known yet"):
        await deployed(store).kubeconfigs.text("lab", "alpha")


async def test_an_environment_is_not_abandoned_under_a_live_run(store: Store) -> None:
    backend = deployed(store)
    lock = acquire(store, "lab")
    with pytest.raises(Refusal, match="a run by"):
        await backend.runs.abandon("lab")
    lock.release()
    assert "forgotten" in await backend.runs.abandon("lab")
    assert store.environments.get("lab") is None


async def test_abandoned_means_without_keys(store: Store) -> None:
    keys = store.home / "keys" / "lab"
    Pki(keys / "clusters" / "alpha").make_authority("ca", "kubernetes-ca")
    assert keys.exists()
    await deployed(store).runs.abandon("lab")
    assert not keys.exists()


async def test_a_plan_makes_no_key(store: Store) -> None:
    backend = Backend(store)
    await backend.documents.apply(DOCUMENT, "lab.yaml")
    files = {path for path in store.home.rglob("*") if path.is_file()}
    # Without root the provider says what is missing; it must have left nothing behind, either.
    with suppress(Trouble):
        await backend.plans.deployment("lab")
    assert {path for path in store.home.rglob("*") if path.is_file()} == files


async def test_what_was_done_to_environments_is_in_the_journal_after_they_are_gone(store: Store) -> None:
    backend = deployed(store)
    lock = acquire(store, "lab")
    with pytest.raises(Refusal, match="a run by"):
        await backend.runs.abandon("lab")
    lock.release()
    await backend.runs.abandon("lab")
    succeeded, refused = await backend.journal.find(JournalQuery(environment="lab"))
    assert (succeeded.action, succeeded.result, succeeded.command) == ("abandon", "succeeded", "gondolier abandon lab")
    assert refused.result == "failed"
    assert "a run by" in refused.error


async def test_nothing_is_done_to_a_read_only_environment(store: Store) -> None:
    backend = deployed(store)
    await backend.guards.set_read_only("lab", True)
    for work in (
        backend.runs.deploy("lab"),
        backend.runs.act("lab", "web", "scale-pod-up"),
        backend.runs.abandon("lab"),
    ):
        with pytest.raises(Refusal, match="read-only"):
            await work
    await backend.guards.set_read_only("lab", False)
    entries = await backend.journal.find(JournalQuery(action="read-only"))
    assert [entry.command for entry in entries] == ["gondolier read-only lab off", "gondolier read-only lab on"]
    assert "forgotten" in await backend.runs.abandon("lab")


async def test_deployed_clusters_are_known_and_refused_until_they_can_be_reached(store: Store) -> None:
    backend = deployed(store)
    assert [str(ref) for ref in await backend.live.clusters()] == ["lab/alpha"]
    with pytest.raises(Trouble, match="not known yet"):
        await backend.live.namespaces((await backend.live.clusters())[0])
    with pytest.raises(Trouble, match="has no address yet"):
        await backend.machines.ssh((await backend.live.clusters())[0], "kube-1")
    await backend.live.close()
