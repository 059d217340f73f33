"""Helm's releases, by the labels of the Secrets or ConfigMaps that hold them (helm, pkg/storage/driver/secrets.go)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from core.api.live.changes import Change
from core.api.tables import Health
from core.kube.changes.subjects import Subject
from core.kube.changes.traces import Trace

_HEALTHS: Mapping[str, Health] = {"deployed": "good", "failed": "bad", "uninstalled": "done"}


def is_release(trace: Trace) -> bool:
    """Whether Helm keeps a revision of a release in this object."""
    return trace.metadata.labels.get("owner") == "helm"


def release_changes(changed_object: Subject, trace: Trace, since: float) -> Iterator[Change]:
    """The revision of a release, at the time of its last status; a superseded one is skipped."""
    labels = trace.metadata.labels
    status = labels.get("status", "")
    time = max(_seconds(labels.get("createdAt", "")), _seconds(labels.get("modifiedAt", "")))
    if time < since or status == "superseded":
        return
    text = f"{labels.get('name', '')}: revision {labels.get('version', '?')} {status}"
    yield changed_object.change("release", time, text, who="helm", health=_HEALTHS.get(status, "busy"))


def _seconds(text: str) -> float:
    return float(text) if text.isdecimal() else 0.0
