"""Checks a document's daemon options against those that the cluster's Kubernetes version supports."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator, Mapping
from functools import cache
from pathlib import Path as File
from typing import Any

from core.model.base import Path, suggestion
from core.model.checks.reserved_options import RESERVED_OPTIONS
from core.model.contradiction import Contradiction
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.versions import minor_of

_FOLDER = File(__file__).with_name("daemon_options")
"""A file for each minor version, which `tests/mirror/daemon_options.py` writes."""

_OPEN_GATES = "a gate that can still be set; most others have become part of Kubernetes"

_DURATION = re.compile(r"(\d+(\.\d+)?(ns|us|µs|ms|s|m|h))+")
_FLAG_FORMS = {
    "flag": (re.compile("true|false"), "true or false"),
    "number": (re.compile(r"-?\d+(\.\d+)?"), "a number"),
    "duration": (re.compile(f"0|{_DURATION.pattern}"), "a duration, such as 30s or 1h30m"),
}
_FIELD_TYPES: dict[str, tuple[tuple[type, ...], str]] = {
    "flag": ((bool,), "true or false"),
    "number": ((int, float), "a number"),
    "duration": ((str,), "a duration, such as 30s or 1h30m"),
    "text": ((str,), "a text"),
    "list": ((list, tuple), "a list"),
    "mapping": ((dict,), "a mapping"),
}


def daemon_contradictions(cluster: KubernetesCluster, base_path: Path) -> Iterator[Contradiction]:
    """Everything that would keep a daemon from starting, or replace what Gondolier sets."""
    for (part, section), program, compare in _SECTIONS:
        for name, value in getattr(getattr(cluster, part), section).items():
            options = _options(minor_of(cluster.version)).get(section, {})
            path, about = (*base_path, part, section, name), ((*base_path, "version"),)
            if name in RESERVED_OPTIONS.get(section, {}):
                yield Contradiction(
                    path, f"`{name}`, which Gondolier sets itself", _alternative(RESERVED_OPTIONS[section][name])
                )
            elif options and name not in options:
                allowed = _OPEN_GATES if section == "feature_gates" else "a name that it knows"
                actual = f"`{name}`, which {program} {cluster.version} does not have"
                yield Contradiction(path, actual, f"{allowed}{suggestion(name, options)}", about)
            elif allowed := compare(value, options.get(name, "")):
                yield Contradiction(path, json.dumps(value), allowed, about)


def _alternative(field: str) -> str:
    return f"the cluster's field `{field}` instead" if field else "anything else"


@cache
def _options(minor: str) -> Mapping[str, Mapping[str, str]]:
    """The daemon options of a minor version, each with its type; empty for a version newer than this program."""
    file = _FOLDER / f"{minor}.json"
    sections = json.loads(file.read_text(encoding="utf-8")) if file.exists() else {}
    return {
        section: options if isinstance(options, dict) else dict.fromkeys(options, "")
        for section, options in sections.items()
    }


def _check_flag(value: str, value_type: str) -> str:
    """Describe the allowed values if a flag's value is invalid, else return ""."""
    form, allowed = _FLAG_FORMS.get(value_type, (None, ""))
    return "" if form is None or form.fullmatch(value) else allowed


def _check_field(value: object, value_type: str) -> str:
    """Describe the allowed values if a value in a configuration file is invalid, else return ""."""
    types, allowed = _FIELD_TYPES.get(value_type, ((object,), ""))
    # In Python, true and false are numbers.
    has_type = isinstance(value, types) and (value_type != "number" or not isinstance(value, bool))
    return "" if has_type and (value_type != "duration" or _DURATION.fullmatch(str(value))) else allowed


_SECTIONS: tuple[tuple[tuple[str, str], str, Callable[[Any, str], str]], ...] = (
    (("daemons", "api_server"), "kube-apiserver", _check_flag),
    (("daemons", "controller_manager"), "kube-controller-manager", _check_flag),
    (("daemons", "scheduler"), "kube-scheduler", _check_flag),
    (("daemons", "kubelet"), "kubelet", _check_field),
    (("daemons", "kube_proxy"), "kube-proxy", _check_field),
    (("daemons", "feature_gates"), "Kubernetes", _check_field),
    (("api", "admission"), "Kubernetes", _check_field),
)
"""For each section of options: its path in a cluster, its program, and the function that checks a value's type."""
