"""Decodes text files of the user, whatever encoding their editor has used."""

from __future__ import annotations

import codecs

_UTF_16 = (codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)


class EncodingError(ValueError):
    """The bytes are not valid text. `line` and `byte` start at 1; the message never contains the file's content."""

    def __init__(self, line: int, byte: int) -> None:
        self.line = line
        self.byte = byte
        self.found = f"text that is not valid UTF-8 (byte {byte})"
        self.fix = "save the file with the encoding UTF-8"
        super().__init__(f"line {line}: {self.found}; {self.fix}")


def decode_text(data: bytes) -> str:
    r"""Decode a text, without its byte-order mark and with `\n` as line ends.

    Today's editors write UTF-8; Windows' Notepad and spreadsheets add a byte-order mark. PowerShell's `>` and the
    "Unicode text" format of spreadsheets are UTF-16 with a mark. Other encodings are rejected, because their code page
    is unknown.

    Raises:
        EncodingError: contains the position and the fix.
    """
    encoding = "utf-16" if data.startswith(_UTF_16) else "utf-8"
    try:
        text = data.decode(encoding)
    except UnicodeDecodeError as error:
        raise _error(data, error.start, encoding) from None
    if "\0" in text:
        # UTF-16 or UTF-32 without a mark, or a binary file.
        raise _error(data, len(text[: text.index("\0")].encode(encoding)), encoding)
    return _lines(text.lstrip("\ufeff"))


def _error(data: bytes, position: int, encoding: str) -> EncodingError:
    before = _lines(data[:position].decode(encoding, "replace"))
    return EncodingError(before.count("\n") + 1, position + 1)


def _lines(text: str) -> str:
    return text.replace("\r\n", "\n").replace("\r", "\n")
