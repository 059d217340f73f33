"""Texts in the encodings of editors, spreadsheets and shells."""

from __future__ import annotations

import codecs

import pytest
from hypothesis import given
from hypothesis import strategies as st

from core.model.parsing.encoding import EncodingError, decode_stored, decode_text

TEXT = "name: Grüße 🎉\nport: 80\n"


@pytest.mark.parametrize("end", ["\n", "\r\n", "\r"])
@pytest.mark.parametrize(
    ("mark", "encoding"),
    [
        (b"", "utf-8"),
        (codecs.BOM_UTF8, "utf-8"),
        (codecs.BOM_UTF8 * 2, "utf-8"),
        (codecs.BOM_UTF16_LE, "utf-16-le"),
        (codecs.BOM_UTF16_BE, "utf-16-be"),
    ],
)
def test_a_text_is_the_same_however_it_was_saved(mark: bytes, encoding: str, end: str) -> None:
    assert decode_stored(mark + TEXT.replace("\n", end).encode(encoding)) == TEXT


@pytest.mark.parametrize(
    ("data", "line", "byte"),
    [
        ("a\r\nb: Grüße\n".encode("cp1252"), 2, 9),
        (b"a\rb: Gr" + "ü".encode()[:1], 2, 8),
        ("ü\na\n".encode("utf-16") + b"x", 3, 11),
        ("ab".encode("utf-16-le"), 1, 2),
        (codecs.BOM_UTF16_LE + "a\n\0".encode("utf-16-le"), 2, 7),
        (b"PK\x03\x04\x14\x00", 1, 6),
    ],
    ids=["code page", "cut short", "UTF-16 cut short", "UTF-16 without a mark", "a zero in UTF-16", "a zipped file"],
)
def test_invalid_text_is_refused_with_position_and_fix(data: bytes, line: int, byte: int) -> None:
    with pytest.raises(EncodingError) as refused:
        decode_stored(data)
    assert (refused.value.line, refused.value.byte) == (line, byte)
    assert str(refused.value) == (
        f"line {line}: text that is not valid UTF-8 (byte {byte}); save the file with the encoding UTF-8"
    )


@given(st.binary(max_size=200))
def test_any_bytes_are_decoded_or_rejected_with_a_position(data: bytes) -> None:
    try:
        text = decode_stored(data)
    except EncodingError as error:
        assert 1 <= error.line <= len(data) and 1 <= error.byte <= len(data)
    else:
        assert not {"\0", "\r"} & set(text) and not text.startswith("\ufeff")


def test_utf_16_is_refused_where_no_home_has_stored_it() -> None:
    with pytest.raises(EncodingError, match="save the file with the encoding UTF-8"):
        decode_text(TEXT.encode("utf-16"))
