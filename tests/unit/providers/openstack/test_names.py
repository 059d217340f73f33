"""Names and marks of objects are derived, unique to an environment, and can be parsed."""

from __future__ import annotations

import pytest

from core.providers.openstack.objects.names import Marks, marks_from_description, marks_from_group_name, marks_from_tags
from tests.unit.providers.openstack.fakes import MARKS


def test_marks_can_be_parsed_back() -> None:
    assert marks_from_tags(MARKS.tags) == MARKS
    assert marks_from_description(MARKS.description) == MARKS
    assert marks_from_group_name(MARKS.group_name("alpha", "control-plane")) == MARKS
    assert marks_from_group_name("gondolier") is None


@pytest.mark.parametrize("text", [None, "", "gondolier", "somebody's lab 0123456789ab ffffffffffff", "my gondolier"])
def test_foreign_descriptions_are_not_marks(text: str | None) -> None:
    assert marks_from_description(text) is None


def test_tags_of_others_are_no_mark() -> None:
    assert marks_from_tags(["gondolier-id=0123456789ab"]) is None
    assert marks_from_tags(["gondolier", "web"]) is None


def test_tags_fit_into_nova_for_the_longest_name() -> None:
    tags = Marks("e" * 40, "0123456789ab", "ffffffffffff").tags
    assert max(map(len, tags)) <= 60
    assert not any("," in tag or "/" in tag for tag in tags)


def test_a_ports_name_gives_its_machine_and_no_other_name_does() -> None:
    assert MARKS.machine_of(MARKS.port_name("kube-2")) == "kube-2"
    assert MARKS.machine_of("lab-port-kube-2-999999") is None
    assert MARKS.machine_of("port-kube-2") is None


def test_the_same_environment_of_two_homes_has_two_names() -> None:
    other = Marks("lab", "9" * 12, "e" * 12)
    assert MARKS.server_name("kube-1", 1) != other.server_name("kube-1", 1)
    assert MARKS.description != other.description
