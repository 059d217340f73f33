"""The messages that the troubleshooting guide quotes are those of the code."""

from __future__ import annotations

import ast
from collections.abc import Iterator

from tests.manual.pages import PAGES, ROOT, table_rows


def test_every_quoted_message_is_in_the_code() -> None:
    quoted = [cells[0].strip("`") for cells in table_rows(PAGES["docs/guides/troubleshooting.md"], "Message")]
    assert len(quoted) > 20
    sources = [path.read_text(encoding="utf-8") for path in ROOT.glob("core/**/*.py") if "simulator" not in path.parts]
    assert [message for message in quoted if not any(_has_message(source, message) for source in sources)] == []


def test_a_docstring_or_a_reworded_message_does_not_count() -> None:
    source = '"""It is locked."""\nraise Refusal(f"{name} is busy for {seconds} s")'
    assert _has_message(source, "is busy for … s")
    assert not _has_message(source, "It is locked")
    assert not _has_message(source, "is busy for … seconds")


def _has_message(source: str, message: str) -> bool:
    longest_part = max(message.split("…"), key=len).strip()
    return longest_part in source and any(message in template for template in _templates(ast.parse(source)))


def _templates(node: ast.AST) -> Iterator[str]:
    """The strings below a node, with `…` for each interpolated value and without docstrings."""
    match node:
        case ast.Expr(value=ast.Constant()):
            return
        case ast.Constant(value=str(text)):
            yield text
        case ast.JoinedStr(values=parts):
            yield "".join(str(part.value) if isinstance(part, ast.Constant) else "…" for part in parts)
        case _:
            for child in ast.iter_child_nodes(node):
                yield from _templates(child)
