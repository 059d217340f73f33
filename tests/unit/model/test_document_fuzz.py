"""For any text, the parser quickly returns an environment or reports problems."""

from __future__ import annotations

import copy
from collections.abc import Iterator
from typing import Any

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from core.model.document import DocumentError, dump, parse
from tests.unit.model.bombs import BOMBS
from tests.unit.model.samples import EXAMPLE
from tests.unit.model.strategies import environments, yamlish

pytestmark = pytest.mark.timeout(60)

Path = tuple[str | int, ...]

values = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats() | st.text(max_size=12),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=8), inner, max_size=3),
    max_leaves=6,
)


def answered(text: str) -> None:
    """Parse a text, and check the parser's guarantees."""
    try:
        environment = parse(text)
    except DocumentError as error:
        assert error.problems
        assert all(
            problem.line >= 1 and problem.field and problem.found and problem.allowed for problem in error.problems
        )
    else:
        assert parse(dump(environment)) == environment


@given(st.text(max_size=80) | yamlish)
def test_any_text_is_parsed_or_rejected(text: str) -> None:
    answered(text)


@given(st.data())
def test_a_document_with_any_changed_value_is_parsed_or_rejected(data: st.DataObject) -> None:
    document: dict[str, Any] = data.draw(environments())
    path = data.draw(st.sampled_from(list(_paths(document))))
    answered(_text(_changed(document, path, data.draw(values))))


def _paths(value: Any, path: Path = ()) -> Iterator[Path]:
    """The paths of all values in a value, but for its own."""
    items = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
    for key, inner in items:
        yield (*path, key)
        yield from _paths(inner, (*path, key))


def _changed(document: dict[str, Any], path: Path, value: Any) -> dict[str, Any]:
    changed: Any = copy.deepcopy(document)
    place = changed
    for key in path[:-1]:
        place = place[key]
    place[path[-1]] = value
    return changed


def _text(document: dict[str, Any]) -> str:
    text: str = yaml.dump(document, Dumper=yaml.CSafeDumper, allow_unicode=True, sort_keys=False)
    return text


LONG = 15_000
REPEATED = ("a", "a-", "a.", "#", "1", "-", " a", "10.0.0.0/")


@pytest.mark.parametrize("repeated", REPEATED)
def test_long_texts_are_parsed_or_rejected(repeated: str) -> None:
    """No pattern backtracks excessively, which would take hours."""
    document = yaml.safe_load(EXAMPLE)
    text = repeated * (LONG // len(repeated)) + "!"
    for path in _paths(document):
        answered(_text(_changed(document, path, text)))


@pytest.mark.parametrize("text", BOMBS.values(), ids=BOMBS.keys())
def test_malicious_documents_are_rejected(text: str) -> None:
    with pytest.raises(DocumentError):
        parse(text)
