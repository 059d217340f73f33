"""Checking selectors on the client."""

from __future__ import annotations

from typing import Any

import msgspec
import pytest

from core.kube.client.selector_filter import selector_filter
from core.kube.rows import AnyRow, PodRow

WEB: dict[str, Any] = {
    "metadata": {"name": "web", "labels": {"id": "web", "size": "9"}},
    "spec": {"nodeName": "kube-2"},
}


@pytest.mark.parametrize(
    ("labels", "fields", "chosen"),
    [
        ("", "", True),
        ("id=web,!old", "", True),
        ("id=shop", "", False),
        ("id!=web", "", False),
        ("", "spec.nodeName=kube-2,metadata.name==web", True),
        ("", "spec.nodeName=kube-3", False),
        ("", "spec.nodeName!=kube-2", False),
        ("id=web", "metadata.name=other", False),
        ("size>5", "", True),
    ],
)
def test_rows_and_objects_are_filtered_alike(labels: str, fields: str, chosen: bool) -> None:
    judge = selector_filter(labels, fields)
    assert judge(WEB) is chosen
    assert judge(msgspec.convert(WEB, PodRow)) is chosen


def test_selectors_on_missing_fields_are_ignored() -> None:
    row = msgspec.convert(WEB, AnyRow)
    assert selector_filter("id=web", "spec.nodeName=kube-3")(row)
    assert not selector_filter("id=shop", "spec.nodeName=kube-3")(row)
