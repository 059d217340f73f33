"""What is kept of an action, as JSON: a summary without any content of objects, and the changes. Pure."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field, fields
from typing import Any

from core.api.objects import ClusterRef, Kind, Target
from core.kube.writes.changes import Change


@dataclass(frozen=True, slots=True)
class Summary:
    """An action as the journal has it. An undo names what it `undoes`, and the new uids of what it has `renewed`."""

    time: float
    action: str
    environment: str
    cluster: str
    subject: str
    entry: int
    undoes: str = ""
    renewed: Mapping[str, str] = field(default_factory=dict)

    def encode(self) -> bytes:
        return json.dumps(asdict(self)).encode()

    @classmethod
    def decode(cls, text: bytes) -> Summary:
        """Raises `ValueError` or `TypeError` for anything else; unknown keys are ignored."""
        stored = json.loads(text)
        return cls(**{part.name: stored[part.name] for part in fields(cls) if part.name in stored})


@dataclass(frozen=True, slots=True)
class Record:
    """The changes of an action; `clusters` has the identity of each cluster in which something was deleted."""

    changes: Sequence[Change]
    clusters: Mapping[str, str]

    def encode(self) -> bytes:
        return json.dumps({"changes": list(map(_encode_change, self.changes)), "clusters": self.clusters}).encode()

    @classmethod
    def decode(cls, text: bytes) -> Record:
        stored = json.loads(text)
        return cls(list(map(_decode_change, stored["changes"])), stored["clusters"])


def _encode_change(change: Change) -> dict[str, Any]:
    target, kind = change.target, change.target.kind
    return {
        "action": change.action,
        "cluster": [target.cluster.environment, target.cluster.cluster],
        "origin": target.origin,
        "kind": [kind.kind, kind.resource, kind.version, kind.namespaced],
        "short": kind.short,
        "before": change.before,
        "after": change.after,
        "warnings": change.warnings,
    }


def _decode_change(stored: Mapping[str, Any]) -> Change:
    name, resource, version, namespaced = stored["kind"]
    kind = Kind(name, resource, version, namespaced, tuple(stored["short"]))
    metadata = (stored["after"] or stored["before"])["metadata"]
    place = metadata["name"], metadata.get("namespace", "")
    target = Target(ClusterRef(*stored["cluster"]), kind, *place, origin=stored["origin"])
    return Change(stored["action"], target, stored["before"], stored["after"], tuple(stored["warnings"]))


def undone_among(summaries: Mapping[str, Summary]) -> set[str]:
    """The ids whose undo has not been undone itself; `summaries` begin with the newest."""
    undone: set[str] = set()
    for record_id, summary in summaries.items():
        if record_id not in undone:
            undone.add(summary.undoes)
    return undone


def present_uid(uid: str, summaries: Mapping[str, Summary]) -> str:
    """The uid that an object has after the undos that created it again; `summaries` begin with the newest."""
    for summary in reversed(list(summaries.values())):
        uid = summary.renewed.get(uid, uid)
    return uid
