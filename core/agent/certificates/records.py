"""Accounts and certificates, of which a Secret, each control plane and the operator's home have a copy.

Copies are only ever merged, so a restored one loses nothing that another still has.
"""

from __future__ import annotations

import base64
import json
import time
from dataclasses import asdict, dataclass, field

from core.agent.common.records import JSON, from_fields

_KEY = "records.json"
_KEPT_AFTER_EXPIRY = 30 * 86400


@dataclass(frozen=True)
class Record:
    """lego's files of an account or of a certificate, by their paths; an account has no end."""

    account: str
    files: dict[str, str] = field(repr=False)
    starts: float
    ends: float = 0

    def file(self, suffix: str) -> str:
        return next(text for path, text in self.files.items() if path.endswith(suffix))


Records = dict[str, Record]
"""By the account's name, or by `certificate_name`."""


def certificate_name(directory: str, host: str) -> str:
    return f"{host} {directory}"


def merged(*copies: Records) -> Records:
    """The newest record of each name, without certificates that expired long ago."""
    entries = sorted((entry for copy in copies for entry in copy.items()), key=lambda entry: entry[1].starts)
    return {name: record for name, record in entries if not 0 < record.ends < time.time() - _KEPT_AFTER_EXPIRY}


def decode(content: bytes | None) -> Records:
    """Keys that a later release adds are ignored."""
    return {name: from_fields(Record, entry) for name, entry in json.loads(content or b"{}").items()}


def encode(records: Records) -> bytes:
    return json.dumps({name: asdict(record) for name, record in records.items()}, sort_keys=True).encode()


def decode_or_empty(content: bytes) -> Records:
    """A damaged copy counts as empty, so that the others mend it."""
    try:
        return decode(content)
    except (ValueError, TypeError, AttributeError):
        return {}


def in_secret(secret: JSON | None) -> Records:
    return decode_or_empty(secret_value(secret, _KEY))


def secret_value(secret: JSON | None, key: str) -> bytes:
    return base64.b64decode(((secret or {}).get("data") or {}).get(key, ""))


def secret_patch(records: Records) -> JSON:
    return {"data": {_KEY: base64.b64encode(encode(records)).decode()}}
