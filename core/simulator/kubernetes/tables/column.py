"""Column definitions, and formatting shared by many columns.

Source of the texts: k8s.io/kubernetes/pkg/printers/internalversion/printers.go.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from core.simulator.kubernetes.unstructured import Object

NONE = "<none>"
UNKNOWN = "<unknown>"
UNSET = "<unset>"

_MINUTE, _HOUR, _DAY = 60, 3600, 86400
_YEAR = 365 * _DAY


@dataclass(frozen=True, slots=True)
class TableColumn:
    """A column, and the function for its cells; with a `priority` above 0 it is shown only with `-o wide`."""

    name: str
    of: Callable[[Object], object]
    type: str = "string"
    priority: int = 0


def metadata(name: str) -> Callable[[Object], object]:
    """A function that returns a metadata field."""
    return lambda obj: obj["metadata"].get(name)


def at(path: str, default: object = "") -> Callable[[Object], object]:
    """A function that returns the value at a dotted path."""
    parts = path.split(".")

    def find(obj: Object) -> object:
        current: Any = obj
        for part in parts:
            current = current.get(part) if isinstance(current, dict) else None
        return default if current is None else current

    return find


def age(path: str = "metadata.creationTimestamp") -> Callable[[Object], str]:
    """A function that returns the age of the time at a path."""
    find = at(path)
    return lambda obj: since(find(obj))


def count(path: str) -> Callable[[Object], int]:
    """A function that returns the number of items at a path."""
    find = at(path, ())
    return lambda obj: len(find(obj))  # type: ignore[arg-type]


def parse_timestamp(text: object) -> datetime | None:
    """Parse a Kubernetes timestamp; None if it is missing or invalid."""
    try:
        return datetime.fromisoformat(str(text)) if text else None
    except ValueError:
        return None


def since(text: object) -> str:
    """The time since a timestamp, for example "5m12s"; <unknown> without one."""
    parsed = parse_timestamp(text)
    return UNKNOWN if parsed is None else duration((datetime.now(UTC) - parsed).total_seconds())


def duration(seconds: float) -> str:
    """Format a duration with at most two units, like k8s.io/apimachinery/pkg/util/duration."""
    total = max(0, int(seconds))
    if total < 2 * _MINUTE:
        return f"{total}s"
    if total < 10 * _MINUTE:
        return _pair(total, _MINUTE, "m", 1, "s")
    if total < 3 * _HOUR:
        return f"{total // _MINUTE}m"
    if total < 8 * _HOUR:
        return _pair(total, _HOUR, "h", _MINUTE, "m")
    if total < 2 * _DAY:
        return f"{total // _HOUR}h"
    if total < 8 * _DAY:
        return _pair(total, _DAY, "d", _HOUR, "h")
    if total < 2 * _YEAR:
        return f"{total // _DAY}d"
    return _pair(total, _YEAR, "y", _DAY, "d") if total < 8 * _YEAR else f"{total // _YEAR}y"


def _pair(total: int, big: int, first: str, small: int, second: str) -> str:
    rest = total % big // small
    return f"{total // big}{first}" + (f"{rest}{second}" if rest else "")


def joined(values: Iterable[object], limit: int = 0) -> str:
    """Join values with commas; beyond a limit, add the number of remaining values."""
    texts = [str(value) for value in values]
    if limit and len(texts) > limit:
        return f"{','.join(texts[:limit])} + {len(texts) - limit} more..."
    return ",".join(texts) or NONE


def labels(label_map: Mapping[str, str] | None) -> str:
    """Format labels as a selector."""
    return joined(f"{key}={value}" for key, value in sorted((label_map or {}).items()))


def selector(label_selector: Mapping[str, Any] | None) -> str:
    """Format a LabelSelector as text."""
    if label_selector is None:
        return NONE
    parts = [f"{key}={value}" for key, value in sorted((label_selector.get("matchLabels") or {}).items())]
    for rule in label_selector.get("matchExpressions") or ():
        key, values = rule["key"], ",".join(sorted(rule.get("values") or ()))
        formats = {"In": f"{key} in ({values})", "NotIn": f"{key} notin ({values})", "Exists": key}
        parts.append(formats.get(rule["operator"], f"!{key}"))
    return joined(parts)


def containers_of(obj: Object) -> list[Object]:
    """The containers in a workload's pod template."""
    spec = obj.get("spec") or {}
    job = (spec.get("jobTemplate") or {}).get("spec") or spec
    template = job.get("template") or {}
    containers: list[Object] = (template.get("spec") or {}).get("containers") or []
    return containers


def condition(obj: Object, kind: str) -> Object | None:
    """The condition of this type in a status, None if there is none."""
    conditions = (obj.get("status") or {}).get("conditions") or ()
    return next((candidate for candidate in conditions if candidate.get("type") == kind), None)


NAME = TableColumn("Name", metadata("name"))
AGE = TableColumn("Age", age())
CREATED = TableColumn("Created At", metadata("creationTimestamp"), "date")
CONTAINERS = TableColumn(
    "Containers", lambda obj: joined(container["name"] for container in containers_of(obj)), priority=1
)
IMAGES = TableColumn(
    "Images", lambda obj: joined(container.get("image", "") for container in containers_of(obj)), priority=1
)
SELECTOR = TableColumn("Selector", lambda obj: selector((obj.get("spec") or {}).get("selector")), priority=1)
