"""What was told, and what is still to be sent. Each control plane and a ConfigMap have a copy; the newest counts."""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass, field, fields

from core.agent.common.records import JSON


@dataclass(frozen=True)
class Ledger:
    """`alarms` is the result of `Alarms.stored`, and `outbox` has the undelivered events, each with its number.

    `failures` says why the last call failed, for "webhook" and "heartbeat". Each change raises `version`.
    """

    version: int = 0
    alarms: JSON = field(default_factory=dict)
    outbox: list[JSON] = field(default_factory=list)
    failures: dict[str, str] = field(default_factory=dict)

    def encode(self) -> str:
        return json.dumps(asdict(self), sort_keys=True)


def decode(text: str) -> Ledger:
    """A missing or damaged copy counts as empty, and keys that a later release adds are ignored."""
    known = {attribute.name for attribute in fields(Ledger)}
    try:
        return Ledger(**{key: value for key, value in json.loads(text).items() if key in known})
    except (ValueError, AttributeError):
        return Ledger()


def newest(*copies: Ledger) -> Ledger:
    """All machines choose the same one, also of two that were changed apart."""
    return max(copies, key=lambda ledger: (ledger.version, ledger.encode()))
