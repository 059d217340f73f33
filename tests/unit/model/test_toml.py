"""Any bytes are either parsed as TOML or rejected with the position of the mistake."""

from __future__ import annotations

import re

from hypothesis import given
from hypothesis import strategies as some

from core.model.parsing.toml import parse_toml

PIECES = some.sampled_from(
    ['theme = "a"', "theme", "=", "[keys]", "[[", "{a=1}", '"""', "'", "\\u00", "1e400", "# “", "\n", "\r"]
)
FILES = some.binary(max_size=200) | some.lists(PIECES, max_size=30).map(lambda pieces: " ".join(pieces).encode())


@given(FILES)
def test_any_bytes_are_parsed_or_rejected_with_a_position(data: bytes) -> None:
    try:
        assert isinstance(parse_toml(data), dict)
    except ValueError as error:
        assert re.search(r"line \d+|at end of document|nested too deeply", str(error)), error
