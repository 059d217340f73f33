"""Tables of the objects of Flux (as `flux get`: fluxcd/flux2, cmd/flux/get_*.go) and Argo CD (as `argocd app list`)."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace
from typing import Any

from core.api.tables import Column, Health
from core.kube.rows.gitops import ApplicationRow, ApplicationSetRow, ApplicationSource, FluxCondition, FluxRow
from core.kube.tables.columns import AGE, LABELS, NAME, NAMESPACE, text

SUSPENDED = "Suspended"

_HEX = re.compile(r"\b([0-9a-f]{8})[0-9a-f]{32,}\b")
_HEALTHS: Mapping[str, Health] = {
    "Healthy": "good",
    "Progressing": "busy",
    "Suspended": "warn",
    "Missing": "warn",
    "Degraded": "bad",
}
"""The health for each status of an Application (argoproj/gitops-engine, pkg/health/health.go)."""


def shorten(revision: str) -> str:
    """A revision with short commits and digests, such as `main@sha1:0f61a860`."""
    return _HEX.sub(r"\1", revision)


def condition(conditions: Iterable[FluxCondition], kind: str) -> FluxCondition:
    """The condition of this type, an empty one if there is none."""
    return next((entry for entry in conditions if entry.type == kind), FluxCondition(kind))


def flux_state(row: FluxRow) -> str:
    """Whether it is suspended or ready, or the reason why not."""
    if row.spec.suspend:
        return SUSPENDED
    ready = condition(row.status.conditions, "Ready")
    return {"True": "Ready", "Unknown": "Reconciling", "": ""}.get(ready.status, ready.reason or "Failed")


def flux_health(row: FluxRow) -> Health:
    """A suspended object needs attention, because it does not follow its source."""
    if row.spec.suspend:
        return "warn"
    healths: Mapping[str, Health] = {"True": "good", "False": "bad", "Unknown": "busy"}
    return healths.get(condition(row.status.conditions, "Ready").status, "done")


def flux_revision(row: FluxRow) -> str:
    """The revision that was applied, released, chosen or fetched."""
    status = row.status
    chart = next(
        (f"{snapshot.chart_name}-{snapshot.chart_version}" for snapshot in status.history if snapshot.chart_version), ""
    )
    image = f"{status.latest_ref.name}:{status.latest_ref.tag}" if status.latest_ref else ""
    fetched = status.artifact.revision if status.artifact else ""
    revision = status.last_applied_revision or chart or image or fetched
    return shorten(revision or status.last_push_commit or status.last_attempted_revision)


def flux_source(row: FluxRow) -> str:
    """Where it comes from: an address, or another object of Flux."""
    spec = row.spec
    nested = spec.chart.spec.source_ref if spec.chart is not None and not isinstance(spec.chart, str) else None
    reference = spec.source_ref or spec.chart_ref or nested
    return f"{reference.kind}/{reference.name}" if reference else spec.url or spec.image or spec.endpoint


def is_automated(row: ApplicationRow) -> bool:
    """Whether Argo CD syncs the Application by itself (`IsAutomatedSyncEnabled`)."""
    automated = row.spec.sync_policy.automated
    return automated is not None and automated.enabled is not False


def application_sources(row: ApplicationRow) -> tuple[ApplicationSource, ...]:
    """All sources of an Application."""
    return row.spec.sources or ((row.spec.source,) if row.spec.source else ())


def source_text(source: ApplicationSource) -> str:
    """The address of a source with its chart or path."""
    part = source.chart or (source.path if source.path != "." else "")
    return f"{source.repo_url} {part}".strip()


def application_health(row: ApplicationRow) -> Health:
    """An application that differs from its source needs attention."""
    health = _HEALTHS.get(row.status.health.status, "unknown")
    return "warn" if health == "good" and row.status.sync.status != "Synced" else health


def _application_message(row: ApplicationRow) -> str:
    """The first error, otherwise what the last sync says."""
    status = row.status
    errors = [entry.message for entry in status.conditions if entry.message]
    operation = status.operation_state.message if status.operation_state else ""
    return next(iter(errors), "") or status.health.message or operation


def _application_revision(row: ApplicationRow) -> str:
    sync = row.status.sync
    return shorten(sync.revision or ", ".join(sync.revisions))


def set_state(row: ApplicationSetRow) -> str:
    """Whether an ApplicationSet could generate its Applications."""
    conditions = row.status.conditions
    if condition(conditions, "ErrorOccurred").status == "True":
        return condition(conditions, "ErrorOccurred").reason or "Failed"
    return "UpToDate" if condition(conditions, "ResourcesUpToDate").status == "True" else "Progressing"


def set_health(row: ApplicationSetRow) -> Health:
    """The health for the state."""
    healths: Mapping[str, Health] = {"UpToDate": "good", "Progressing": "busy"}
    return healths.get(set_state(row), "bad")


def _set_message(row: ApplicationSetRow) -> str:
    failed = condition(row.status.conditions, "ErrorOccurred")
    return failed.message if failed.status == "True" else condition(row.status.conditions, "ResourcesUpToDate").message


def _blank(title: str, value: Callable[[Any], str]) -> Column:
    """A text column in which an empty value stays empty, and is sorted last."""
    return replace(text(title, value), text=lambda live, now: value(live.row))


def _ready_message(row: FluxRow) -> str:
    return shorten(condition(row.status.conditions, "Ready").message)


FLUX = (
    NAMESPACE,
    NAME,
    _blank("STATUS", flux_state),
    _blank("REVISION", flux_revision),
    text("SOURCE", flux_source),
    AGE,
    _blank("MESSAGE", _ready_message),
    LABELS,
)

APPLICATION = (
    NAMESPACE,
    NAME,
    text("STATUS", lambda row: str(row.status.health.status)),
    text("SYNC", lambda row: str(row.status.sync.status)),
    _blank("REVISION", _application_revision),
    text("AUTO-SYNC", lambda row: "on" if is_automated(row) else "off"),
    text("SOURCE", lambda row: ", ".join(map(source_text, application_sources(row)))),
    AGE,
    _blank("MESSAGE", _application_message),
    LABELS,
)

APPLICATION_SET = (
    NAMESPACE,
    NAME,
    text("STATUS", set_state),
    AGE,
    _blank("MESSAGE", _set_message),
    LABELS,
)
