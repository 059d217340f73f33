"""Detects annotations that contain a copy of an object; by content, because each tool uses its own name for them."""

from __future__ import annotations

import base64
import binascii
import re

_FIELD = re.compile(r"""(?m)(?:^|[{,])[ \t]*+\\?["']?(?:apiVersion|data|stringData|spec)\\?["']?[ \t]*+:[\s{"\\]""")
"""A field at the top of an object, in JSON or YAML."""

_KIND = re.compile(r"""\bkind\\?["']?[ \t]*+:[ \t]*+\\?["']?(\w+)""")

_COMPRESSED = (b"\x1f\x8b\x08", b"PK\x03\x04")
"""The beginnings of gzip (RFC 1952) and zip."""


def repeats_object(text: str, kind: str) -> bool:
    """Whether an annotation of an object of this kind is a copy of it or of a Secret: plain, encoded or compressed."""
    decoded = from_base64(text)
    if decoded.startswith(_COMPRESSED):
        return True
    content = decoded.decode(errors="replace") or text
    if not _FIELD.search(content):
        return False
    kinds = set(_KIND.findall(content))
    # An object of another kind is a setting for some controller; a copy need not name its kind.
    return kind == "Secret" or "apiVersion" not in content or not kinds.isdisjoint((kind, "Secret"))


def from_base64(text: str) -> bytes:
    """The content of a text in base64, with or without padding; empty if it is not base64."""
    bare = "".join(text.split("\n")).rstrip("=")
    try:
        return base64.b64decode(bare + "=" * (-len(bare) % 4), validate=True)
    except (binascii.Error, ValueError):
        return b""
