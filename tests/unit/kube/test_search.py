"""The search in tables: what matches, where, and in which order."""

from __future__ import annotations

import msgspec
import pytest

from core.api.objects import ClusterRef
from core.kube.client.decoding import ColumnDefinition, ServerRow
from core.kube.search import search_rows
from core.kube.tables.kinds import POD

COLUMNS = [ColumnDefinition("Name"), ColumnDefinition("IP"), ColumnDefinition("Node"), ColumnDefinition("Images")]


def row(name: str, address: str = "<none>", images: str = "", **labels: str) -> ServerRow:
    metadata = {"name": name, "namespace": "shop", "labels": labels}
    return msgspec.convert({"metadata": metadata, "cells": [name, address, "web", images]}, ServerRow)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("web", ["web", "web-1", "my-web", "cobweb", "site: image web", "other: label app=web"]),
        ("10.1.2.3", ["site: IP 10.1.2.3"]),
        ("NGINX", ["site: image nginx"]),
        ("none", []),
    ],
)
def test_names_come_before_images_and_labels(text: str, expected: list[str]) -> None:
    rows = [row("other", app="web"), row("site", "10.1.2.3", "nginx,web"), row("cobweb"), row("my-web"), row("web-1")]
    matches = search_rows(text, [*rows, row("web")], COLUMNS, POD, ClusterRef("lab", "alpha"))
    told = [f"{hit.target.name}: {hit.match}".removesuffix(": ") for hit in sorted(matches, key=lambda hit: hit.rank)]
    assert told == expected
