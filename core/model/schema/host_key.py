"""Reads a machine's public host key from a `.pub` file, a known_hosts line or the output of ssh-keyscan."""

from __future__ import annotations

import base64
import binascii
import struct
from typing import Annotated

from pydantic import AfterValidator, Field

from core.model.base import invalid_value

_TYPES = ("ssh-ed25519", "ecdsa-sha2-nistp256", "ecdsa-sha2-nistp384", "ecdsa-sha2-nistp521", "ssh-rsa")
"""The types that can be pinned; the first one that a machine has is used."""

_ALLOWED = (
    "the machine's public host key, such as `ssh-ed25519 AAAA…` (from /etc/ssh/ssh_host_ed25519_key.pub), "
    "or the output of ssh-keyscan for one machine"
)


def _host_key(text: str) -> str:
    lines = [line.split() for line in text.splitlines() if line.strip() and not line.lstrip().startswith("#")]
    keys = [_parse_line(words) for words in lines]
    for name in _TYPES:
        of_type = [words for words in keys if words[:1] == [name]]
        if of_type and all(keys) and len({words[1] for words in of_type}) == 1:
            return " ".join(of_type[0])
    raise invalid_value(_ALLOWED)


def _parse_line(words: list[str]) -> list[str]:
    """Type, key and comment of a line that may start with a host name (sshd(8), "SSH_KNOWN_HOSTS FILE FORMAT"). Empty
    if it contains no key, or one that is marked as revoked or as a certificate authority.
    """
    for rest in (words, words[1:]):
        if len(rest) > 1 and not words[0].startswith("@") and rest[0] and _blob_type(rest[1]) == rest[0]:
            return rest
    return []


def _blob_type(encoded: str) -> str:
    """The type inside a public key's blob (RFC 4253, section 6.6), or "" if it is not valid."""
    try:
        blob = base64.b64decode(encoded, validate=True)
        (length,) = struct.unpack_from(">I", blob)
        return blob[4 : 4 + length].decode("ascii") if len(blob) > 4 + length else ""
    except (binascii.Error, struct.error, UnicodeDecodeError, ValueError):
        return ""


HostKey = Annotated[str, AfterValidator(_host_key), Field(description=_ALLOWED)]
"""A public key in OpenSSH's format, without a host name."""
