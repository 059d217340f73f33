"""The table of operations."""

from __future__ import annotations

import pytest

from core.store.store import Store


def test_operations_are_found_by_column_and_text(store: Store) -> None:
    first = store.operations.begin("me", "scale", environment="lab", cluster="alpha", subject="Deployment web")
    second = store.operations.begin("me", "drain", environment="lab", cluster="alpha", subject="Node kube-2")
    store.operations.end(first, "succeeded", "1 → 2 replicas", "")
    store.operations.end(second, "failed", "", "A budget holds web-1")
    assert [operation.action for operation in store.operations.find()] == ["drain", "scale"]
    assert [operation.id for operation in store.operations.find(result="failed")] == [second]
    assert [operation.id for operation in store.operations.find(text="BUDGET")] == [second]
    assert [operation.id for operation in store.operations.find(action="scale", cluster="alpha")] == [first]
    assert store.operations.find(text="50%") == []
    assert [operation.id for operation in store.operations.find(limit=1)] == [second]
    assert store.operations.find(since=store.operations.find()[0].started + 1) == []


def test_an_operation_outlives_its_environment(store: Store) -> None:
    store.environments.ensure("gone")
    number = store.operations.begin("me", "abandon", environment="gone")
    store.environments.delete("gone")
    store.operations.end(number, "succeeded", "forgotten", "")
    assert store.operations.find(environment="gone")[0].text == "forgotten"


def test_unknown_columns_are_refused(store: Store) -> None:
    with pytest.raises(ValueError, match="unknown columns"):
        store.operations.find(user="me; DROP TABLE operations")


def test_a_finished_operation_is_not_marked_interrupted(store: Store) -> None:
    ended, left = store.operations.begin("me", "scale"), store.operations.begin("me", "drain", host="here", pid=7)
    store.operations.end(ended, "succeeded", "1 → 2 replicas", "")
    for number in (ended, left):
        store.operations.interrupt(number, "gone")
    assert [(operation.result, operation.error, operation.pid) for operation in store.operations.find()] == [
        ("interrupted", "gone", 7),
        ("succeeded", "", 0),
    ]
