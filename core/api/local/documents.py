"""Reads and writes the file of a document."""

from __future__ import annotations

import codecs
import shutil
import tempfile
from pathlib import Path
from typing import IO, BinaryIO

from core.model.parsing.encoding import EncodingError, decode_text
from core.model.parsing.yaml_nodes import MAX_LENGTH
from core.store.export_file import NAME as EXPORT
from core.support.errors import Refusal, Trouble

_LONGEST_LISTING = 64 * 1024**2


def document_text(file: BinaryIO) -> str:
    """The text of a file; one that is too long for a document is read only far enough to show that.

    Raises:
        EncodingError: it is not text.
        Refusal: it is an environment that was exported.
    """
    content = file.read(4 * MAX_LENGTH + 4)
    if content.startswith(f"{EXPORT} ".encode()):
        raise Refusal("this is an exported environment, not a document", fix="use `gondolier import`")
    return decode_text(content)


def listing_text(file: IO[bytes], name: str) -> str:
    """The text that OpenTofu or Ansible has printed. Raises `Refusal` if it is too long, or no text."""
    if len(content := file.read(_LONGEST_LISTING + 1)) > _LONGEST_LISTING:
        raise Refusal("it has more than 64 MiB", where=name, fix="list only the machines")
    try:
        return decode_text(content)
    except EncodingError as error:
        raise Refusal(f"line {error.line} has {error.found}", where=name, fix=error.fix) from None


def write_document(text: str, path: Path) -> Path:
    """Write a new file; returns its absolute path."""
    target = path.expanduser().absolute()
    try:
        with target.open("x", encoding="utf-8") as file:
            file.write(text)
    except OSError as error:
        raise Trouble(f"it cannot be written: {error.strerror}", where=str(target)) from error
    return target


def replace_document(before: str, text: str, path: Path) -> None:
    """Replace a file's text, with its byte-order mark and line ends. Raises `Refusal` unless it is `before`."""
    content = (target := path.resolve()).read_bytes()
    if decode_text(content) != before:
        raise Refusal("it was changed meanwhile", where=str(path), fix="nothing was written; try again")
    mark = codecs.BOM_UTF8 * content.startswith(codecs.BOM_UTF8)
    line_end = "\r\n" if b"\r\n" in content else "\n"
    with tempfile.TemporaryDirectory(dir=target.parent) as folder:
        (new := Path(folder, target.name)).write_bytes(mark + text.replace("\n", line_end).encode())
        shutil.copymode(target, new)
        new.replace(target)
