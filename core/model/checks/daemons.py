"""Compares what a document tells Kubernetes' daemons with what those of the cluster's version know."""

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

_OPEN_GATES = "a gate that is still open to choice; most others have become part of Kubernetes"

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


def daemon_contradictions(cluster: KubernetesCluster, here: Path) -> Iterator[Contradiction]:
    """Everything that would keep a daemon from starting, or replace what Gondolier sets."""
    for (part, section), program, compare in _SECTIONS:
        for name, value in getattr(getattr(cluster, part), section).items():
            options = _options(minor_of(cluster.version)).get(section, {})
            path, about = (*here, part, section, name), ((*here, "version"),)
            if name in RESERVED_OPTIONS.get(section, {}):
                yield Contradiction(
                    path, f"`{name}`, which Gondolier sets itself", _instead(RESERVED_OPTIONS[section][name])
                )
            elif options and name not in options:
                allowed = _OPEN_GATES if section == "feature_gates" else "a name that it knows"
                found = f"`{name}`, which {program} {cluster.version} does not have"
                yield Contradiction(path, found, f"{allowed}{suggestion(name, options)}", about)
            elif allowed := compare(value, options.get(name, "")):
                yield Contradiction(path, json.dumps(value), allowed, about)


def _instead(field: str) -> str:
    return f"the cluster's field `{field}` instead" if field else "anything else"


@cache
def _options(minor: str) -> Mapping[str, Mapping[str, str]]:
    """What the daemons of a minor version know, each with its sort; empty for a version newer than this program."""
    file = _FOLDER / f"{minor}.json"
    known = json.loads(file.read_text(encoding="utf-8")) if file.exists() else {}
    return {section: found if isinstance(found, dict) else dict.fromkeys(found, "") for section, found in known.items()}


def _of_flag(value: str, sort: str) -> str:
    """What is allowed instead of this text on a command line, "" if it is right."""
    form, allowed = _FLAG_FORMS.get(sort, (None, ""))
    return "" if form is None or form.fullmatch(value) else allowed


def _of_field(value: object, sort: str) -> str:
    """What is allowed instead of this value in a configuration file, "" if it is right."""
    types, allowed = _FIELD_TYPES.get(sort, ((object,), ""))
    # In Python, true and false are numbers.
    right = isinstance(value, types) and (sort != "number" or not isinstance(value, bool))
    return "" if right and (sort != "duration" or _DURATION.fullmatch(str(value))) else allowed


_SECTIONS: tuple[tuple[tuple[str, str], str, Callable[[Any, str], str]], ...] = (
    (("daemons", "api_server"), "kube-apiserver", _of_flag),
    (("daemons", "controller_manager"), "kube-controller-manager", _of_flag),
    (("daemons", "scheduler"), "kube-scheduler", _of_flag),
    (("daemons", "kubelet"), "kubelet", _of_field),
    (("daemons", "kube_proxy"), "kube-proxy", _of_field),
    (("daemons", "feature_gates"), "Kubernetes", _of_field),
    (("api", "admission"), "Kubernetes", _of_field),
)
"""Where a document names options, whose they are, and what compares a value with the sort that is known."""
