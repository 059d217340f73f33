"""Comparison of declared and live objects: only declared fields count."""

from __future__ import annotations

from core.cluster.daemons.system_objects import differing_paths


def test_defaults_added_by_the_server_are_ignored() -> None:
    assert differing_paths({"spec": {"replicas": 2}}, {"spec": {"replicas": 2, "paused": False}, "status": {}}) == []


def test_a_different_value_is_reported_by_its_path() -> None:
    desired = {"spec": {"ports": [{"port": 53}, {"port": 54}]}}
    live = {"spec": {"ports": [{"port": 53, "nodePort": 1}, {"port": 55}]}}
    assert differing_paths(desired, live) == ["spec.ports[1].port"]


def test_lists_of_different_length_are_reported_as_a_whole() -> None:
    assert differing_paths({"rules": [1, 2]}, {"rules": [1]}) == ["rules"]


def test_a_missing_field_is_reported() -> None:
    assert differing_paths({"data": {"Corefile": "x"}}, {}) == ["data"]


def test_empty_values_omitted_by_the_server_are_equal() -> None:
    assert differing_paths({"labels": {"role": ""}, "flag": False}, {"labels": {}}) == []
