"""The columns with CPU and memory of pods and nodes: the latest values, and their share of what is reserved."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence

from core.api.objects import ClusterRef
from core.api.tables import Bound, LiveRow, Resource, TableShape
from core.api.views import Usage, UsagePoint
from tui.widgets.glyphs import Glyphs
from tui.widgets.table import Column
from tui.widgets.text import Tone

Usages = Mapping[ClusterRef, Usage]
Points = Callable[[LiveRow], Sequence[UsagePoint]]
Amount = Callable[[LiveRow, float], float | None]

USAGE_TITLES = frozenset({"CPU", "MEMORY", "%CPU", "%CPU/R", "%CPU/L", "%MEM", "%MEM/R", "%MEM/L"})
"""The titles of these columns, whose order changes with each reading."""

USAGE_WORTH = 2
"""The worth of CPU and memory among the columns of a table."""

_HIGH, _CRITICAL = 75.0, 90.0
"""Percentages of a limit, or of a node, from which a value is shown as a warning and as an error."""


def sparkline(values: Sequence[float], glyphs: Glyphs, width: int = 8) -> str:
    """Draw the latest values as bars of one cell each, scaled to the largest."""
    newest = values[-width:]
    most = max(newest, default=0) or 1
    steps = len(glyphs.sparks) - 1
    return "".join(glyphs.sparks[round(max(value, 0) / most * steps)] for value in newest).rjust(width)


def cpu_text(cores: float) -> str:
    """Format CPU usage like Kubernetes: "250m", "1.5"."""
    return f"{cores * 1000:.0f}m" if cores < 1 else f"{cores:.1f}"


def memory_text(size: float) -> str:
    """Format bytes in the largest suitable unit."""
    for unit in ("", "Ki", "Mi", "Gi"):
        if size < 1024:
            return f"{size:.0f}{unit}"
        size /= 1024
    return f"{size:.1f}Ti"


def usage_columns(shape: TableShape, usages: Usages, glyphs: Glyphs) -> list[Column[LiveRow]]:
    """CPU and memory; the wide view adds their percentages of requests and limits, or of a node's allocatable."""
    bounds: Mapping[str, Bound] = (
        {"": "limits"} if shape.kind.built_in == "Node" else {"/R": "requests", "/L": "limits"}
    )
    points = _points_of(shape, usages)
    return [
        _used("CPU", points, "cpu", cpu_text, glyphs),
        _used("MEMORY", points, "memory", memory_text, glyphs),
        *(_share(f"%CPU{mark}", shape, points, "cpu", bound) for mark, bound in bounds.items()),
        *(_share(f"%MEM{mark}", shape, points, "memory", bound) for mark, bound in bounds.items()),
    ]


def _points_of(shape: TableShape, usages: Usages) -> Points:
    is_node = shape.kind.built_in == "Node"

    def points(row: LiveRow) -> Sequence[UsagePoint]:
        usage = usages.get(row.cluster)
        if usage is None or not usage.available:
            return ()
        return usage.nodes.get(row.name, ()) if is_node else usage.pods.get(f"{row.namespace}/{row.name}", ())

    return points


def _used(
    title: str, points: Points, resource: Resource, text: Callable[[float], str], glyphs: Glyphs
) -> Column[LiveRow]:
    def cell_text(row: LiveRow, now: float) -> str:
        samples = [getattr(point, resource) for point in points(row)]
        return f"{sparkline(samples, glyphs)} {text(samples[-1]):>5}" if samples else ""

    def newest(row: LiveRow, now: float) -> float | None:
        samples = points(row)
        return getattr(samples[-1], resource) if samples else None

    return Column(title, cell_text, _largest_first(newest), right=True, amount=newest, worth=USAGE_WORTH)


def _share(title: str, shape: TableShape, points: Points, resource: Resource, bound: Bound) -> Column[LiveRow]:
    reserved = shape.reserved
    assert reserved is not None, "only kinds with metrics have these columns"

    def percent(row: LiveRow, now: float) -> float | None:
        samples = points(row)
        whole = reserved(row, resource, bound) if samples else 0
        return 100 * getattr(samples[-1], resource) / whole if whole else None

    def cell_text(row: LiveRow, now: float) -> str:
        percentage = percent(row, now)
        return "-" if percentage is None else f"{percentage:.0f}%"

    def tone(row: LiveRow) -> Tone:
        percentage = percent(row, 0)
        if percentage is None:
            return "dim"
        # More than was requested is allowed, but not guaranteed.
        critical = percentage >= _CRITICAL and bound == "limits"
        return "bad" if critical else "warn" if percentage >= _HIGH else "good"

    return Column(title, cell_text, _largest_first(percent), wide=True, right=True, amount=percent, tone=tone)


def _largest_first(amount: Amount) -> Callable[[LiveRow], tuple[float]]:
    """A sort key that puts rows without a value last."""

    def sort(row: LiveRow) -> tuple[float]:
        usage = amount(row, 0)
        return (1.0 if usage is None else -usage,)

    return sort
