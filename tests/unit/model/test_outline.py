"""The names that are read without the models are those of the parsed document."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
import yaml

from core.model.document import parse
from core.model.parsing.outline import ComponentOutline, component_outlines, written_value

EXAMPLES = sorted(Path(__file__).parents[3].glob("examples/*.yaml"))


@pytest.mark.parametrize("file", EXAMPLES, ids=lambda file: file.name)
def test_the_examples_in_yaml_and_in_json(file: Path) -> None:
    written = file.read_text(encoding="utf-8")
    declared = parse(written)
    expected = [
        ComponentOutline(part.name, part.kind, tuple(entry.name for entry in getattr(part, "applications", ())))
        for part in declared.components
    ]
    for text in (written, json.dumps(yaml.safe_load(written), sort_keys=True)):
        assert written_value(text, "environment") == declared.name
        assert written_value(text, "provider", "kind") == declared.provider.kind
        assert component_outlines(text) == expected


def test_aliases_are_skipped_without_losing_the_place() -> None:
    text = "components:\n- &a {kind: K, name: a}\n- {<<: *a, labels: *a, name: b}\nprovider: {x: *a, kind: p}\n"
    assert component_outlines(text) == [ComponentOutline("a", "K"), ComponentOutline("b", "")]
    assert written_value(text, "provider", "kind") == "p"


@pytest.mark.parametrize(
    "text", ["", "7", "a: [", "\x00", "? [a]\n: b", "components: {name: a}", "[" * 1_000_000], ids=len
)
def test_other_texts_have_no_names(text: str) -> None:
    assert (written_value(text, "environment"), component_outlines(text)) == ("", [])
