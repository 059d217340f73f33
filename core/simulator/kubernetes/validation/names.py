"""Validation of names, labels and annotations.

Source: k8s.io/apimachinery/pkg/util/validation.
"""

from __future__ import annotations

import re

from core.simulator.kubernetes.kinds import Kind
from core.simulator.kubernetes.unstructured import Object

Cause = tuple[str, str]

_LABEL = re.compile(r"[a-z0-9]([-a-z0-9]*[a-z0-9])?")
_SUBDOMAIN = re.compile(r"[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*")
_QUALIFIED = re.compile(r"[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?")

_LABEL_TEXT = (
    "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with "
    "an alphanumeric character (e.g. 'my-name',  or '123-abc', regex used for validation is "
    "'[a-z0-9]([-a-z0-9]*[a-z0-9])?')"
)
_SUBDOMAIN_TEXT = (
    "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start and "
    "end with an alphanumeric character (e.g. 'example.com', regex used for validation is "
    r"'[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')"
)
_VALUE_TEXT = (
    "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', and must start and "
    "end with an alphanumeric character (e.g. 'MyValue',  or 'my_value',  or '12345', regex used for validation is "
    "'(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?')"
)
_KEY_TEXT = (
    "name part must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric "
    "character (e.g. 'MyName',  or 'my.name',  or '123-abc', regex used for validation is "
    "'([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]')"
)
_MAX_LABEL, _MAX_SUBDOMAIN = 63, 253
_MAX_ANNOTATIONS = 256 * 1024

_LABEL_NAMES = {"services", "namespaces"}
_PATH_SEGMENT_NAMES = {"roles", "clusterroles", "rolebindings", "clusterrolebindings"}
"""Kinds (by plural) whose names must be DNS labels, and kinds whose names need only be valid in a path."""


def name_errors(kind: Kind, metadata: Object) -> list[Cause]:
    """The errors in an object's name."""
    name, prefix = metadata.get("name", ""), metadata.get("generateName", "")
    if not name and not prefix:
        return [("metadata.name", "Required value: name or generateName is required")]
    field, text = ("metadata.name", name) if name else ("metadata.generateName", f"{prefix.rstrip('-.')}x")
    error = _path_segment_error(text) if kind.plural in _PATH_SEGMENT_NAMES else _name_error(kind, text)
    return [(field, f'Invalid value: "{name or prefix}": {error}')] if error else []


def label_error(text: str) -> str:
    """The error in a DNS label, empty if it is valid."""
    if len(text) > _MAX_LABEL:
        return f"must be no more than {_MAX_LABEL} characters"
    return "" if _LABEL.fullmatch(text) else _LABEL_TEXT


def metadata_errors(metadata: Object, path: str = "metadata") -> list[Cause]:
    """The errors in labels and annotations."""
    causes: list[Cause] = []
    for key, value in (metadata.get("labels") or {}).items():
        field = f"{path}.labels"
        causes += [(field, f'Invalid value: "{key}": {error}') for error in _key_errors(key)]
        if value and (len(value) > _MAX_LABEL or not _QUALIFIED.fullmatch(value)):
            too_long = len(value) > _MAX_LABEL
            text = f"must be no more than {_MAX_LABEL} characters" if too_long else _VALUE_TEXT
            causes.append((field, f'Invalid value: "{value}": {text}'))
    annotations = metadata.get("annotations") or {}
    for key in annotations:
        causes += [(f"{path}.annotations", f'Invalid value: "{key}": {error}') for error in _key_errors(key)]
    if sum(len(key) + len(value) for key, value in annotations.items()) > _MAX_ANNOTATIONS:
        causes.append((f"{path}.annotations", f"Too long: may not be more than {_MAX_ANNOTATIONS} bytes"))
    return causes


def _key_errors(key: str) -> list[str]:
    prefix, slash, name = key.rpartition("/")
    errors = []
    if slash and not (_SUBDOMAIN.fullmatch(prefix) and len(prefix) <= _MAX_SUBDOMAIN):
        errors.append(f"prefix part {_SUBDOMAIN_TEXT}")
    if not _QUALIFIED.fullmatch(name):
        errors.append(_KEY_TEXT)
    if len(name) > _MAX_LABEL:
        errors.append(f"name part must be no more than {_MAX_LABEL} characters")
    return errors


def _name_error(kind: Kind, text: str) -> str:
    if kind.plural in _LABEL_NAMES and not kind.custom:
        return label_error(text)
    if len(text) > _MAX_SUBDOMAIN:
        return f"must be no more than {_MAX_SUBDOMAIN} characters"
    return "" if _SUBDOMAIN.fullmatch(text) else _SUBDOMAIN_TEXT


def _path_segment_error(text: str) -> str:
    if text in (".", ".."):
        return f"may not be '{text}'"
    return "may not contain '/'" if "/" in text else "may not contain '%'" if "%" in text else ""
