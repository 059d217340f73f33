"""Reads the operator's secrets from the files and variables that a document refers to, when they are needed."""

from __future__ import annotations

import re
from urllib.parse import urlsplit

from core.model.parsing.encoding import EncodingError, decode_stored
from core.model.schema.secret import SecretReference
from core.store.surroundings import read_named_file, read_named_variable
from core.support.errors import Refusal


def read_secret(reference: SecretReference) -> str:
    """Read a secret, without a byte-order mark and without trailing line ends.

    Raises:
        Refusal: it is missing, empty, only white space, or not text; the message never contains its content.
    """
    if reference.env is not None:
        source, data = f"variable {reference.env}", _variable(reference.env)
    else:
        source, data = str(reference.file), _content(str(reference.file))
    return secret_text(data, source)


def secret_text(data: bytes, source: str) -> str:
    """The text of a secret that has been read. Raises `Refusal` as `read_secret` does."""
    # The source is in the middle of the message, because reports would hide "password: …" as a secret.
    try:
        text = decode_stored(data).rstrip("\n")
    except EncodingError as error:
        raise Refusal(f"the secret in {source} cannot be read: {error.found}", fix=error.fix) from None
    if not text.strip():
        raise Refusal(f"the secret in {source} is empty", fix="store the secret there and try again")
    return text


def read_secret_url(reference: SecretReference) -> str:
    """Read a secret that is a URL. Raises `Refusal` as `read_secret` does, and if it is none."""
    url = read_secret(reference).strip()
    if not _is_url(url):
        source = reference.file or f"variable {reference.env}"
        fix = "store one address there that begins with https:// or http://, in ASCII and without spaces"
        raise Refusal(f"the secret in {source} is not a URL", fix=fix)
    return url


def _is_url(text: str) -> bool:
    try:
        return bool(re.fullmatch("https?://[!-~]+", text) and urlsplit(text).hostname and urlsplit(text).port != 0)
    except ValueError:
        return False


def read_secret_bytes(reference: SecretReference) -> bytes:
    """Read a secret byte for byte. Raises `Refusal` if it is missing or empty."""
    data = _content(str(reference.file)) if reference.env is None else _variable(reference.env)
    if not data:
        raise Refusal(f"the secret in {reference.file} is empty", fix="store the secret there and try again")
    return data


def _variable(name: str) -> bytes:
    value = read_named_variable(name)
    if not value:
        raise Refusal(f"the variable {name}, which should contain a secret, is not set", fix="set it and try again")
    return value


def _content(file: str) -> bytes:
    try:
        return read_named_file(file)
    except OSError as error:
        fix = "create the file, or correct its path in the document"
        raise Refusal(f"the secret in {file} cannot be read: {error.strerror}", fix=fix) from error
