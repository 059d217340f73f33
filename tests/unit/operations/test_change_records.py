"""Changes on disk, and what our own journal tells about a cluster."""

from __future__ import annotations

from typing import Any

from core.api.live.changes import Change
from core.api.objects import ClusterRef
from core.api.operations import JournalEntry
from core.operations.changes.records import journal_changes, packed, unpacked

REF = ClusterRef("lab", "alpha")


def record(action: str, subject: str, **more: Any) -> JournalEntry:
    plain: dict[str, Any] = {"ended": 2.0, "result": "succeeded", "text": "done", "error": "", "command": ""}
    place: dict[str, Any] = {"environment": "lab", "cluster": "alpha"}
    return JournalEntry(id=1, started=1.0, user="ada", action=action, subject=subject, **(plain | place | more))


def test_changes_are_kept_without_secrets_and_unreadable_ones_left_out() -> None:
    change = Change("k", 1.0, "restart", REF, "Pod web", "exit 3", details=("last words: password=hunter2",))
    _, _, body = packed(change)
    assert b"hunter2" not in body
    assert [stored.key for stored in unpacked([b'{"key": 1}', body])] == ["k"]


def test_the_journal_tells_what_changed_something() -> None:
    records = [
        record("scale", "Deployment shop/web, Deployment shop/api"),
        record("deploy", "lab", cluster="", result="failed", error="kube-2 is away\nmore"),
        record("shell", "Pod shop/web-1"),
        record("drain", "Node kube-1", cluster="beta"),
    ]
    changes = list(journal_changes(REF, records))
    assert [(change.what, change.namespace, change.subject, change.text, change.health) for change in changes] == [
        ("operation", "shop", "Deployment web", "scale: done", "good"),
        ("operation", "shop", "Deployment api", "scale: done", "good"),
        ("deployment", "", "lab", "deploy: kube-2 is away", "bad"),
    ]
