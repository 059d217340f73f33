"""Merging concurrent edits of an object."""

from __future__ import annotations

from typing import Any

from hypothesis import given
from hypothesis import strategies as st

from core.kube.objects.edit_conflicts import align_server_fields, merge_edits

_VALUES = st.recursive(
    st.integers(0, 3) | st.text("ab", max_size=2),
    lambda inner: st.dictionaries(st.sampled_from("xyz"), inner, max_size=3) | st.lists(inner, max_size=2),
    max_leaves=6,
)
_SPECS = st.dictionaries(st.sampled_from("abc"), _VALUES, max_size=3)


def _object(spec: dict[str, Any], version: str = "1", **others: Any) -> dict[str, Any]:
    return {"kind": "Thing", "metadata": {"name": "t", "resourceVersion": version}, "spec": spec, **others}


@given(_SPECS, _SPECS)
def test_the_only_edit_is_kept(base: dict[str, Any], changed: dict[str, Any]) -> None:
    assert merge_edits(_object(base), _object(changed), _object(base, "2")) == _object(changed, "2")
    assert merge_edits(_object(base), _object(base), _object(changed, "2")) == _object(changed, "2")


@given(_SPECS, _SPECS)
def test_the_same_change_on_both_sides_is_one_change(base: dict[str, Any], changed: dict[str, Any]) -> None:
    assert merge_edits(_object(base), _object(changed), _object(changed, "2")) == _object(changed, "2")


@given(_SPECS, _VALUES, _VALUES)
def test_edits_of_different_fields_are_combined(base: dict[str, Any], mine: Any, theirs: Any) -> None:
    merged = merge_edits(_object(base), _object(base | {"m": mine}), _object(base | {"t": theirs}, "2"))
    assert merged is not None
    assert merged["spec"] == base | {"m": mine, "t": theirs}


def test_different_edits_of_a_field_are_a_conflict() -> None:
    assert merge_edits(_object({"a": 1}), _object({"a": 2}), _object({"a": 3}, "2")) is None
    assert merge_edits(_object({"a": 1}), _object({}), _object({"a": 3}, "2")) is None


def test_containers_are_merged_by_name() -> None:
    base = {"containers": [{"name": "a", "image": "1"}, {"name": "b", "image": "1"}]}
    mine = {"containers": [{"name": "a", "image": "2"}, {"name": "b", "image": "1"}]}
    theirs = {"containers": [{"name": "b", "image": "3"}, {"name": "a", "image": "1"}, {"name": "c"}]}
    merged = merge_edits(_object(base), _object(mine), _object(theirs, "2"))
    assert merged is not None
    assert merged["spec"]["containers"] == [{"name": "b", "image": "3"}, {"name": "a", "image": "2"}, {"name": "c"}]


def test_server_fields_are_not_edits() -> None:
    merged = merge_edits(_object({"a": 1}, status={"n": 1}), _object({"a": 2}, status={"n": 1}), _object({"a": 1}, "9"))
    assert merged == _object({"a": 2}, "9")


def test_fields_named_like_server_fields_are_edits_elsewhere() -> None:
    merged = merge_edits(_object({"generation": "1"}), _object({"generation": "2"}), _object({"generation": "1"}, "2"))
    assert merged is not None
    assert merged["spec"] == {"generation": "2"}


def test_both_sides_have_the_current_server_fields() -> None:
    base, theirs = _object({"a": 1}, status={"n": 1}), _object({"a": 2}, "9", status={"n": 2})
    base["metadata"]["managedFields"] = [{"manager": "kubectl"}]
    before, after = align_server_fields(base, base | {"spec": {"a": 3}}, theirs)
    assert before == theirs | {"spec": {"a": 1}}
    assert after == theirs | {"spec": {"a": 3}}
    assert list(before["metadata"]) == list(theirs["metadata"])


def test_an_edited_status_is_kept() -> None:
    base, theirs = _object({}, status={"n": 1}), _object({}, "9", status={"n": 1, "m": 2})
    before, after = align_server_fields(base, base | {"status": {"n": 5}}, theirs)
    assert (before["status"], after["status"]) == ({"n": 1}, {"n": 5})
    assert align_server_fields(_object({}), _object({"a": 1}), _object({}, "9", status={"n": 1}))[1]["status"] == {
        "n": 1
    }
