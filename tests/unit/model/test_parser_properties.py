"""For any bytes, each parser returns a value or a mistake with its position, in limited memory."""

from __future__ import annotations

import codecs
import subprocess
import sys

from hypothesis import given
from hypothesis import strategies as st

from core.catalogue.entry_file import read_entry
from core.model.document import DocumentError, parse
from core.model.parsing.encoding import EncodingError, decode_text
from core.model.parsing.syntax_problems import split_lines
from core.model.parsing.yaml_reader import UnreadableYaml, read
from core.model.parsing.yaml_scalars import object_scalar
from tests.unit.model.samples import EXAMPLE
from tests.unit.model.strategies import yamlish

ENTRY = """\
id: mine
title: Mine
category: Own
tags: [own]
description: Mine
licence: MIT
image: mine:1
parameters: {size: {title: Size, help: which, kind: number, default: 1}}
application: {env: {SIZE: "${size}"}, ports: [{port: 80}]}
reports: [{port: 80, text: "http://{address}"}]
"""

_PIECES = ("“", "\u00a0", "–", "\t", "```\n", "<<: *a\n", "&a ", "---\n", "{{", "!!int ", "\r", "\x85", "é", "${x}")
_SAVED = ((b"", "utf-8"), (codecs.BOM_UTF8, "utf-8"), (codecs.BOM_UTF16_LE, "utf-16-le"), (b"", "cp1252"))


@st.composite
def brought(draw: st.DrawFn, sample: str) -> bytes:
    """A sample as somebody saved it after a slip of the hand, or anything at all."""
    if draw(st.booleans()):
        return draw(st.binary(max_size=60) | yamlish.map(str.encode))
    start = draw(st.integers(0, len(sample)))
    piece = draw(st.sampled_from(_PIECES) | st.text(max_size=5))
    text = sample[:start] + piece + sample[start + draw(st.integers(0, 9)) :]
    mark, encoding = draw(st.sampled_from(_SAVED))
    return bytes(mark) + text.encode(encoding, "replace")


@given(brought(EXAMPLE))
def test_any_bytes_are_a_document_or_mistakes_with_their_lines(data: bytes) -> None:
    try:
        text = decode_text(data)
        parse(text)
    except EncodingError as error:
        assert error.line >= 1
    except DocumentError as error:
        assert error.problems
        assert all(
            1 <= problem.line <= len(split_lines(text)) and problem.found and problem.allowed
            for problem in error.problems
        )


@given(brought(ENTRY))
def test_any_bytes_are_an_entry_of_the_catalogue_or_mistakes_with_their_lines(data: bytes) -> None:
    try:
        assert read_entry(data, "mine.yaml", {}).id
    except DocumentError as error:
        assert error.problems
        assert all(problem.line >= 1 and problem.found and problem.allowed for problem in error.problems)


@given(st.text(max_size=80) | yamlish)
def test_any_text_is_an_objects_data_or_mistakes_with_their_lines(text: str) -> None:
    try:
        mistakes = read(text, object_scalar).mistakes
    except UnreadableYaml as error:
        mistakes = [error.mistake]
    assert all(
        1 <= problem.line <= len(split_lines(text)) and problem.found and problem.allowed for problem in mistakes
    )


def test_malicious_documents_are_rejected_with_little_memory() -> None:
    program = """
import resource
from core.model.document import DocumentError, parse
from tests.unit.model.bombs import BOMBS
resource.setrlimit(resource.RLIMIT_AS, (2**30, 2**30))
for name in ("aliases of aliases", "as many values as fit", "as many wrong values as fit", "too long"):
    try:
        parse(BOMBS[name])
    except DocumentError:
        continue
    raise SystemExit("taken")
"""
    subprocess.run([sys.executable, "-c", program], check=True)
