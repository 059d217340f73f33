"""A kind is its group and name: a custom kind that is called like a built-in one gets nothing of that one."""

from __future__ import annotations

import pytest

from core.actions import Selection, action, subjects_of
from core.actions.live import SUBJECTS
from core.api.objects import ClusterRef, Kind, Target
from core.api.status import EnvironmentStatus
from core.api.tables import LiveRow
from core.kube.changes.events import involved_subject
from core.kube.objects.discovery import match_kind
from core.kube.rows import AnyRow, EventRow, Metadata, ObjectReference, Owner
from core.kube.tables.kinds import NODE, TYPED, UNTYPED
from core.model.schema.guardrails import Guardrail, Guardrails
from tui.objects.object_view import contents_view

ALPHA = ClusterRef("lab", "alpha")
DISKS = Kind("Node", "nodes", "storage.example/v1", short=("sn",))
CERTIFICATE = Kind("Certificate", "certificates", "cert-manager.io/v1", short=("cert",))


def test_every_kind_with_a_table_of_its_own_is_built_in() -> None:
    kinds = [*(typed.kind for typed in TYPED), *UNTYPED]
    assert [kind.built_in for kind in kinds] == [kind.kind for kind in kinds]


@pytest.mark.parametrize("name", [*SUBJECTS, "Ingress", "Namespace"])
def test_a_namesake_has_only_the_actions_of_any_object(name: str) -> None:
    kind = Kind(name, f"{name.lower()}s", "example.org/v1")
    assert subjects_of(kind) == ("object",)
    assert contents_view(LiveRow("key", ALPHA, kind, AnyRow(Metadata(name="a")))) is None
    assert str(Target(ALPHA, kind, "a", "b")) == f"{name}.example.org b/a"


def test_a_namesake_is_found_by_its_group_or_its_own_short_name() -> None:
    matched_kinds = [
        match_kind(name, [DISKS, NODE]) for name in ("nodes", "sn", "node.storage.example", "nodes.storage.example")
    ]
    assert matched_kinds == [NODE, DISKS, DISKS, DISKS]


@pytest.mark.parametrize(
    ("written", "guarded"),
    [
        ("Node", [NODE]),
        ("nodes.storage.example", [DISKS]),
        ("Node.*", [DISKS]),
        ("Certificate", [CERTIFICATE]),
        ("*", [NODE, DISKS, CERTIFICATE]),
    ],
)
def test_a_guardrail_tells_them_apart(written: str, guarded: list[Kind]) -> None:
    status, rails = EnvironmentStatus("lab", "ready", "", False), Guardrails((Guardrail(kinds=(written,), deny=True),))
    selections = [
        Selection(status, None, (Target(ALPHA, kind, "a"),), guardrails=rails) for kind in (NODE, DISKS, CERTIFICATE)
    ]
    assert [selection.objects[0].kind for selection in selections if action("edit").refusal(selection)] == guarded


def test_events_belong_to_one_of_them() -> None:
    node, disks = Target(ALPHA, NODE, "kube-2", uid="1"), Target(ALPHA, DISKS, "kube-2", "default", "2")
    of_kubelet = ObjectReference("Node", name="kube-2", uid="kube-2")
    of_operator = ObjectReference("Node", "default", "kube-2", api_version=DISKS.version)
    assert (of_kubelet.refers_to(node), of_kubelet.refers_to(disks)) == (True, False)
    assert (of_operator.refers_to(node), of_operator.refers_to(disks)) == (False, True)
    assert involved_subject(ALPHA, EventRow(Metadata(), involved_object=of_operator)).target.kind.group == DISKS.group


def test_an_owner_of_another_group_is_not_the_built_in_controller() -> None:
    owners = [Owner("StatefulSet", "db", api_version=version) for version in ("apps/v1", "apps.kruise.io/v1beta1")]
    assert [owner.built_in for owner in owners] == ["StatefulSet", ""]
