"""Decodes the text files of the user."""

from __future__ import annotations

import codecs


class EncodingError(ValueError):
    """The bytes are not valid text. `line` and `byte` start at 1; the message never contains the file's content."""

    def __init__(self, line: int, byte: int) -> None:
        self.line = line
        self.byte = byte
        self.found = f"text that is not valid UTF-8 (byte {byte})"
        self.fix = "save the file with the encoding UTF-8"
        super().__init__(f"line {line}: {self.found}; {self.fix}")


def decode_text(data: bytes, encoding: str = "utf-8") -> str:
    r"""A text without its byte-order mark, and with `\n` as line ends. Raises `EncodingError`, also for a NUL."""
    try:
        text = data.decode(encoding)
    except UnicodeDecodeError as error:
        raise _error(data, error.start, encoding) from None
    if "\0" in text:
        raise _error(data, len(text[: text.index("\0")].encode(encoding)), encoding)
    return _lines(text.lstrip("\ufeff"))


def decode_stored(data: bytes) -> str:
    """The same for the files that a document names, whose bytes homes and backups hold, some of them as UTF-16."""
    return decode_text(data, "utf-16" if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8")


def _error(data: bytes, position: int, encoding: str) -> EncodingError:
    before = _lines(data[:position].decode(encoding, "replace"))
    return EncodingError(before.count("\n") + 1, position + 1)


def _lines(text: str) -> str:
    return text.replace("\r\n", "\n").replace("\r", "\n")
