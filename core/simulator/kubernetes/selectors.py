"""Label and field selectors, and their effect on watch events.

Source: kubernetes.io, "Labels and Selectors" and "Field Selectors".
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

import msgspec

from core.simulator.kubernetes.errors import bad_request
from core.simulator.kubernetes.history import Event, EventType, labels_of
from core.simulator.kubernetes.unstructured import Object

Labels = Mapping[str, str]
Test = Callable[[Labels], bool]

_KEY = r"[A-Za-z0-9]([A-Za-z0-9_./-]*[A-Za-z0-9])?"
_VALUE = r"[A-Za-z0-9_.-]*"
_REQUIREMENT = re.compile(
    rf"\s*(?:!\s*(?P<absent>{_KEY})"
    rf"|(?P<set>{_KEY})\s+(?P<how>in|notin)\s*\((?P<values>[^()]*)\)"
    rf"|(?P<key>{_KEY})\s*(?P<operator>==|=|!=|>|<)\s*(?P<value>{_VALUE})"
    rf"|(?P<present>{_KEY}))\s*(?:,|$)"
)
_FIELD = re.compile(r"(?P<path>[A-Za-z0-9.\[\]-]+)(?P<operator>==|!=|=)(?P<value>.*)")

_COMMON_FIELDS = ("metadata.name", "metadata.namespace")
_EVENT_FIELDS = ("kind", "namespace", "name", "uid", "apiVersion", "resourceVersion", "fieldPath")
_FIELDS: dict[str, tuple[str, ...]] = {
    "pods": (
        "spec.nodeName",
        "spec.restartPolicy",
        "spec.schedulerName",
        "spec.serviceAccountName",
        "spec.hostNetwork",
        "status.phase",
        "status.podIP",
        "status.nominatedNodeName",
    ),
    "events": (
        "type",
        "reason",
        "reportingComponent",
        "source",
        *(f"involvedObject.{name}" for name in _EVENT_FIELDS),
        *(f"regarding.{name}" for name in _EVENT_FIELDS),
    ),
    "nodes": ("spec.unschedulable",),
    "namespaces": ("status.phase",),
    "secrets": ("type",),
    "services": ("spec.clusterIP", "spec.type"),
    "replicationcontrollers": ("status.replicas",),
    "replicasets.apps": ("status.replicas",),
    "jobs.batch": ("status.successful",),
    "certificatesigningrequests.certificates.k8s.io": ("spec.signerName",),
}


def parse_label_selector(text: str) -> Test:
    """Parse a label selector; an empty one matches everything.

    Raises:
        ApiError: 400, the selector is invalid.
    """
    tests: list[Test] = []
    position = 0
    while position < len(text):
        requirement = _REQUIREMENT.match(text, position)
        if requirement is None:
            raise bad_request(f'unable to parse requirement: found "{text[position:]}", expected a label requirement')
        tests.append(_label_requirement(requirement))
        position = requirement.end()
    return lambda labels: all(test(labels) for test in tests)


def _label_requirement(requirement: re.Match[str]) -> Test:
    key, value, operator = requirement["key"], requirement["value"], requirement["operator"]
    if absent := requirement["absent"]:
        return lambda labels: absent not in labels
    if present := requirement["present"]:
        return lambda labels: present in labels
    if set_key := requirement["set"]:
        values = {member.strip() for member in requirement["values"].split(",")}
        return (
            (lambda labels: labels.get(set_key) in values)
            if requirement["how"] == "in"
            else (lambda labels: labels.get(set_key) not in values)
        )
    if operator in (">", "<"):
        return _ordered(key, operator, value)
    return (lambda labels: labels.get(key) != value) if operator == "!=" else (lambda labels: labels.get(key) == value)


def _ordered(key: str, operator: str, value: str) -> Test:
    if not value.lstrip("-").isdecimal():
        raise bad_request(f'unable to parse requirement: "{value}" must be an integer')

    def test(labels: Labels) -> bool:
        label_value = labels.get(key, "")
        if not label_value.lstrip("-").isdecimal():
            return False
        return int(label_value) > int(value) if operator == ">" else int(label_value) < int(value)

    return test


def selects(selector: Mapping[str, Any] | None, labels: Labels) -> bool:
    """Whether a LabelSelector object matches labels; None matches nothing, an empty one everything."""
    if selector is None:
        return False
    if any(labels.get(key) != value for key, value in (selector.get("matchLabels") or {}).items()):
        return False
    return all(_expression(expression, labels) for expression in selector.get("matchExpressions") or ())


def _expression(rule: Mapping[str, Any], labels: Labels) -> bool:
    key, values = rule["key"], rule.get("values") or ()
    match rule["operator"]:
        case "In":
            return labels.get(key) in values
        case "NotIn":
            return labels.get(key) not in values
        case "Exists":
            return key in labels
        case _:
            return key not in labels


@dataclass(frozen=True, slots=True)
class FieldRule:
    """A requirement of a field selector."""

    path: tuple[str, ...]
    value: str
    equal: bool

    def may_match(self, raw: bytes) -> bool:
        """Whether an object can match, judged by its JSON alone: the value must occur in it. This saves decoding."""
        plain = self.equal and self.value.isascii() and self.value.replace("-", "").isalnum()
        return not plain or self.value.encode() in raw

    def matches(self, obj: Object) -> bool:
        """Whether an object matches."""
        return (_text_at(obj, self.path) == self.value) is self.equal


def parse_field_selector(resource: str, text: str) -> list[FieldRule]:
    """Parse a field selector.

    Raises:
        ApiError: 400, the selector is invalid, or the kind does not support the field.
    """
    rules = []
    for part in filter(None, text.split(",")):
        requirement = _FIELD.fullmatch(part.strip())
        if requirement is None:
            raise bad_request(f"invalid selector: '{text}'; can't understand '{part}'")
        path = requirement["path"]
        if path not in _COMMON_FIELDS and path not in _FIELDS.get(resource, ()):
            raise bad_request(f"field label not supported: {path}")
        rules.append(FieldRule(_path(path), requirement["value"], requirement["operator"] != "!="))
    return rules


def _path(text: str) -> tuple[str, ...]:
    named = {"source": ("source", "component")}
    return named.get(text) or tuple(text.replace("regarding.", "involvedObject.").split("."))


def _text_at(obj: Object, path: tuple[str, ...]) -> str:
    current: Any = obj
    for part in path:
        current = current.get(part) if isinstance(current, dict) else None
    if isinstance(current, bool):
        return str(current).lower()
    return str(current) if isinstance(current, str | int) else ""


_EVENT_TYPES: dict[tuple[bool, bool], EventType | None] = {
    (True, True): "MODIFIED",
    (True, False): "DELETED",
    (False, True): "ADDED",
    (False, False): None,
}
"""The event type for a change, by whether the object matched before and matches now."""


@dataclass(frozen=True)
class Selection:
    """The objects of a resource that a request selects; empty values match everything."""

    resource: str
    namespace: str = ""
    labels: str = ""
    fields: str = ""
    _test: Test | None = field(init=False, default=None)
    _rules: tuple[FieldRule, ...] = field(init=False, default=())

    def __post_init__(self) -> None:
        object.__setattr__(self, "_test", parse_label_selector(self.labels) if self.labels else None)
        object.__setattr__(self, "_rules", tuple(parse_field_selector(self.resource, self.fields)))

    def matches(self, key: tuple[str, str], raw: bytes) -> bool:
        """Whether an object, given by namespace, name and JSON, is selected."""
        if self.namespace and key[0] != self.namespace:
            return False
        if self._test is not None and not self._test(labels_of(raw)):
            return False
        return not self._rules or self._matches_fields(key, raw)

    def _matches_fields(self, key: tuple[str, str], raw: bytes) -> bool:
        if all(rule.path[0] == "metadata" for rule in self._rules):
            obj: Object = {"metadata": {"namespace": key[0], "name": key[1]}}
        elif not all(rule.may_match(raw) for rule in self._rules):
            return False
        else:
            obj = msgspec.json.decode(raw)
        return all(rule.matches(obj) for rule in self._rules)

    def event_type(self, event: Event) -> EventType | None:
        """The event type to report: an object that starts to match is added, one that stops matching is deleted."""
        key = (event.namespace, event.name)
        if self.namespace and event.namespace != self.namespace:
            return None
        if self._test is None and not self._rules:
            return event.type
        fits = self.matches(key, event.raw)
        if event.type == "ADDED" or event.before is None:
            return "ADDED" if fits else None
        before = self.matches(key, event.before)
        if event.type == "DELETED":
            return "DELETED" if before else None
        return _EVENT_TYPES[before, fits]
