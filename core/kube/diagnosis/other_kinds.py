"""Rules for other kinds: autoscalers, namespaces, and any object with conditions."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from typing import Any

from core.api.live.diagnosis import ActionLink, Evidence, Finding
from core.api.objects import Target
from core.kube.diagnosis.facts import Facts, condition_evidence, condition_of, event_evidence
from core.kube.diagnosis.objects import Autoscaler, Namespace
from core.kube.diagnosis.phrases import duration, for_time, join_names, one_line, seconds_since
from core.kube.rows.status_text import event_time
from core.kube.tables.kinds import known_kind

_REMAINING = re.compile(r"(\S+?)\.? has (\d+) resource instances")
_FINALIZER = re.compile(r"(\S+) in \d+ resource instances")
_RECENT_SECONDS = 3600.0
_OVERDUE_SECONDS = 30.0

_NEGATIVE = ("Fail", "Stalled", "Degraded", "Error", "Pressure", "Unavailable", "Problem")
"""Parts of the types that are true when something is wrong."""

_TRANSITIONAL = frozenset({"Reconciling", "Progressing", "Issuing", "Updating", "Pending"})
"""Types that are true while a controller is working, and say nothing when they are false."""

_ESSENTIAL = ("Ready", "Available", "Healthy", "Synced", "Succeeded", "Accepted", "Programmed", "Established")
"""Types that sum up others, by importance."""


def diagnose_autoscaler(target: Target, scaler: Autoscaler, facts: Facts) -> Iterator[Finding]:
    """Why an autoscaler does not scale (kubernetes/pkg/controller/podautoscaler/horizontal.go, `setCondition`)."""
    scale_target = scaler.spec.scale_target_ref
    kind = known_kind(scale_target.built_in)
    link = None if kind is None else ActionLink("why", facts.target(kind, scale_target.name, target.namespace))
    edit = (ActionLink("edit", target),)
    for name in ("AbleToScale", "ScalingActive"):
        condition = condition_of(scaler.status.conditions, name)
        if condition is not None and condition.status == "False":
            disabled = condition.reason == "ScalingDisabled"
            why = f"{scale_target.kind} {scale_target.name} is scaled to 0" if disabled else one_line(condition.message)
            text = f"{target.name} does not scale {scale_target.kind} {scale_target.name}: {why}"
            yield Finding(
                "not-scaling", text, "warn" if disabled else "bad", (condition_evidence(condition),), link, edit
            )
            return
    limited = condition_of(scaler.status.conditions, "ScalingLimited")
    if limited is not None and limited.reason == "TooManyReplicas":
        text = f"{target.name} would start more pods than its maximum of {scaler.spec.max_replicas}"
        yield Finding("limit", text, "warn", (condition_evidence(limited),), link, edit)


def diagnose_namespace(target: Target, namespace: Namespace, facts: Facts) -> Iterator[Finding]:
    """Why a deleted namespace stays (kubernetes/pkg/controller/namespace/deletion/status_condition_utils.go)."""
    if namespace.status.phase != "Terminating":
        return
    conditions = namespace.status.conditions
    content, finalizers = (
        condition_of(conditions, "NamespaceContentRemaining"),
        condition_of(conditions, "NamespaceFinalizersRemaining"),
    )
    discovery = condition_of(conditions, "NamespaceDeletionDiscoveryFailure")
    lasted = for_time(namespace.metadata.deletion_timestamp, facts.now)
    prefix = f"namespace {target.name} has been terminating{lasted}"
    evidence = tuple(
        condition_evidence(condition)
        for condition in (discovery, content, finalizers)
        if condition and condition.status == "True"
    )
    if discovery is not None and discovery.status == "True":
        reason = one_line(discovery.message)
        text = f"{prefix}: a part of the API does not answer, so it is not known what is left: {reason}"
        yield Finding("api-away", text, "bad", evidence)
    elif content is not None and content.status == "True":
        remaining = [f"{count} {kind}" for kind, count in _REMAINING.findall(content.message)]
        holders = (
            _FINALIZER.findall(finalizers.message) if finalizers is not None and finalizers.status == "True" else []
        )
        why = f", held by the finalizer {join_names(holders)}" if holders else ""
        text = f"{prefix}: {join_names(remaining) or one_line(content.message)} left{why}"
        yield Finding("finalizer" if holders else "ending", text, "bad" if holders else "busy", evidence)
    else:
        yield Finding("ending", prefix, "busy", evidence)


def diagnose_conditions(target: Target, status: Any, facts: Facts) -> Iterator[Finding]:
    """What the conditions of any object say, by the usual conventions (cli-utils, pkg/kstatus/README.md)."""
    entries = status.get("conditions") if isinstance(status, Mapping) else None
    conditions = (
        [condition for condition in entries or () if isinstance(condition, Mapping)]
        if isinstance(entries, Sequence)
        else []
    )
    failing = [
        condition for condition in conditions if _is_wrong(str(condition.get("type")), str(condition.get("status")))
    ]
    for condition in sorted(failing, key=lambda condition: _rank(str(condition.get("type")))):
        kind, message = (
            str(condition.get("type")),
            one_line(str(condition.get("message") or condition.get("reason") or "")),
        )
        waits = condition.get("status") == "Unknown"
        verb = ("is" if kind.endswith("ed") else "reports") if _is_negative(kind) else "is not"
        text = f"{target.name} {verb} {_in_words(kind)}{f': {message}' if message else ''}"
        evidence = Evidence(
            "condition", f"{kind} is {condition.get('status')}: {condition.get('reason', '')}", _time(condition)
        )
        yield Finding("condition", text, "busy" if waits else "bad", (evidence,), ActionLink("describe", target))


def held_by_finalizers(target: Target, metadata: Mapping[str, Any], facts: Facts) -> Iterator[Finding]:
    """The object was deleted, and a controller has not released it."""
    deleted, finalizers = metadata.get("deletionTimestamp"), metadata.get("finalizers") or ()
    if not deleted or not finalizers:
        return
    lasted = seconds_since(datetime.fromisoformat(str(deleted)), facts.now)
    if lasted > _OVERDUE_SECONDS:
        text = f"{target.name} was deleted {duration(lasted)} ago, but {join_names(finalizers)} must release it first"
        yield Finding("finalizer", text, "bad", link=ActionLink("yaml", target), remedies=(ActionLink("edit", target),))


def recent_warning(target: Target, facts: Facts) -> Iterator[Finding]:
    """The newest warning about the object, if it is recent."""
    event = next((event for event in facts.events.get(target.uid, ()) if event.type == "Warning"), None)
    if event is not None and seconds_since(event_time(event), facts.now) < _RECENT_SECONDS:
        text = f"{target.name}: {one_line(event.message)}"
        yield Finding("warning", text, "warn", event_evidence(event, facts.cluster), ActionLink("describe", target))


def _is_wrong(kind: str, status: str) -> bool:
    if kind in _TRANSITIONAL:
        return False
    return status == "True" if _is_negative(kind) else status in ("False", "Unknown")


def _is_negative(kind: str) -> bool:
    return any(word in kind for word in _NEGATIVE)


def _rank(kind: str) -> int:
    return _ESSENTIAL.index(kind) if kind in _ESSENTIAL else len(_ESSENTIAL)


def _in_words(kind: str) -> str:
    """A type in words: "DiskPressure" → "disk pressure"."""
    return re.sub(r"(?<=[a-z])(?=[A-Z])", " ", kind).lower()


def _time(condition: Mapping[str, Any]) -> float | None:
    try:
        return datetime.fromisoformat(str(condition.get("lastTransitionTime"))).timestamp()
    except ValueError:
        return None
