"""The two texts of a change differ only where the object does."""

from __future__ import annotations

from core.api.objects import ClusterRef, Target
from core.kube.tables.kinds import SECRET
from core.kube.writes.changes import Change

LOGIN = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "login"}}


def test_the_order_of_keys_is_no_difference() -> None:
    before = LOGIN | {"type": "Opaque", "data": {"password": "bmV3", "user": "c2hvcA=="}}
    after = LOGIN | {"data": {"user": "c2hvcA==", "password": "b2xk"}, "type": "Opaque"}
    shown = Change("edit", Target(ClusterRef("lab", "alpha"), SECRET, "login", "team"), before, after).shown()
    pairs = zip(shown.before.splitlines(), shown.after.splitlines(), strict=True)
    assert [new.strip() for old, new in pairs if old != new] == ["password: '[hidden, changed]'"]
