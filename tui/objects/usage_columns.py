"""The columns with CPU and memory of pods and nodes: the latest values, and their share of what is reserved."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace

from core.agent.common.quantities import cpu_text, memory_text, parse_quantity
from core.api.live.trees import TreeRow
from core.api.objects import ClusterRef
from core.api.tables import Bound, LiveRow, Resource, TableShape
from core.api.views import Usage, UsagePoint
from tui.widgets.glyphs import Glyphs
from tui.widgets.table import Column
from tui.widgets.text import Tone

Usages = Mapping[ClusterRef, Usage]
Amount = Callable[[LiveRow, float], float | None]

USAGE_TITLES = frozenset(
    {"CPU", "MEMORY", "%CPU", "%CPU/R", "%CPU/L", "%MEM", "%MEM/R", "%MEM/L", "TREND CPU", "TREND MEM"}
)
"""The titles of these columns, whose order changes with each reading."""

_HIGH, _CRITICAL = 75.0, 90.0
"""Percentages of a limit, or of a node, from which a value is shown as a warning and as an error."""

_BAR = 8


def sparkline(values: Sequence[float], glyphs: Glyphs, width: int = 8, whole: float = 0) -> str:
    """Draw the latest values as bars of one cell each, as shares of `whole`, by default of the largest."""
    newest = values[-width:]
    whole = whole or max(newest, default=0) or 1
    steps = len(glyphs.sparks) - 1
    return "".join(glyphs.sparks[round(min(max(value, 0) / whole, 1) * steps)] for value in newest).rjust(width)


def share_text(percentage: float, glyphs: Glyphs, width: int = _BAR) -> str:
    """A percentage with its bar."""
    return f"{percentage:3.0f}% " + (glyphs.bar * round(min(percentage / 100, 1) * width)).ljust(width, glyphs.groove)


def pressure_tone(percentage: float) -> Tone:
    """The tone of a share of a limit or of a node."""
    return "bad" if percentage >= _CRITICAL else "warn" if percentage >= _HIGH else "text"


def usage_columns(shape: TableShape, usages: Usages, glyphs: Glyphs) -> list[Column[LiveRow]]:
    """CPU and memory with their shares of the request and of the limit or the node; the wide view adds trends."""
    cpu, memory = _Meter(shape, usages, glyphs, "cpu"), _Meter(shape, usages, glyphs, "memory")
    mark = "" if shape.kind.built_in == "Node" else "/L"
    columns = [
        cpu.used("CPU", cpu_text),
        *([cpu.of_request("%CPU/R")] if mark else ()),
        cpu.of_limit(f"%CPU{mark}"),
        memory.used("MEMORY", memory_text),
        *([memory.of_request("%MEM/R")] if mark else ()),
        memory.of_limit(f"%MEM{mark}"),
        cpu.trend("TREND CPU"),
        memory.trend("TREND MEM"),
    ]
    return [replace(column, sparse=True, wide=column.wide or shape.tree) for column in columns]


class _Meter:
    """Makes the columns of one resource."""

    def __init__(self, shape: TableShape, usages: Usages, glyphs: Glyphs, resource: Resource) -> None:
        assert shape.reserved is not None, "only kinds with metrics have these columns"
        self._reserved = shape.reserved
        self._usages = usages
        self._glyphs = glyphs
        self._resource = resource

    def used(self, title: str, text: Callable[[float], str]) -> Column[LiveRow]:
        return replace(_amount_column(title, self._newest, text), right=True)

    def of_limit(self, title: str) -> Column[LiveRow]:
        percent = self._percent_of("limits")
        column = _amount_column(title, percent, lambda percentage: share_text(percentage, self._glyphs))
        return replace(column, brief=True, tone=lambda row: pressure_tone(percent(row, 0) or 0))

    def of_request(self, title: str) -> Column[LiveRow]:
        percent = self._percent_of("requests")
        column = _amount_column(title, percent, "{:.0f}%".format)
        # More than was requested is allowed, but not guaranteed: a warning at most.
        return replace(column, right=True, tone=lambda row: pressure_tone(min(percent(row, 0) or 0, _HIGH)))

    def trend(self, title: str) -> Column[LiveRow]:
        def text(row: LiveRow, now: float) -> str:
            samples = [getattr(point, self._resource) for point in self._points(row)]
            limit = self._reserved(row, self._resource, "limits") if samples else 0
            return sparkline(samples, self._glyphs, whole=limit) if limit else ""

        return Column(
            title, text, _largest_first(self._percent_of("limits")), wide=True, tone=lambda row: "dim", falling=True
        )

    def _points(self, row: LiveRow) -> Sequence[UsagePoint]:
        usage, kind = self._usages.get(row.cluster), row.kind.built_in
        if usage is None or kind not in ("Node", "Pod"):
            return ()
        metadata = row.row.metadata
        if kind == "Node":
            return () if _is_silent(row) else usage.nodes.get(metadata.name, ())
        if isinstance(row, TreeRow) and row.container:
            return usage.containers.get(f"{metadata.namespace}/{metadata.name}/{row.container}", ())
        return usage.pods.get(f"{metadata.namespace}/{metadata.name}", ())

    def _newest(self, row: LiveRow, now: float) -> float | None:
        points = self._points(row)
        return getattr(points[-1], self._resource) if points else None

    def _percent_of(self, bound: Bound) -> Amount:
        def percent(row: LiveRow, now: float) -> float | None:
            used = self._newest(row, now)
            if used is None:
                return None
            if whole := self._reserved(row, self._resource, bound):
                return 100 * used / whole
            return max(self._container_percents(row), default=None) if bound == "limits" else None

        return percent

    def _container_percents(self, pod: LiveRow) -> Iterator[float]:
        """Each container's usage as a percentage of its limit.

        A pod without a limit may have containers that are about to reach theirs.
        """
        if pod.kind.built_in != "Pod" or (isinstance(pod, TreeRow) and pod.container):
            return
        for container in (*pod.row.spec.containers, *pod.row.spec.init_containers):
            points = self._usages[pod.cluster].containers.get(f"{pod.namespace}/{pod.name}/{container.name}")
            if points and (limit := parse_quantity(getattr(container.resources.limits, self._resource) or "0")):
                yield 100 * getattr(points[-1], self._resource) / limit


def _is_silent(node: LiveRow) -> bool:
    """Whether its kubelet has stopped reporting, so that its last reading is out of date."""
    return any((each.type, each.status) == ("Ready", "Unknown") for each in node.row.status.conditions)


def _amount_column(title: str, amount: Amount, text: Callable[[float], str]) -> Column[LiveRow]:
    def cell_text(row: LiveRow, now: float) -> str:
        number = amount(row, now)
        return "" if number is None else text(number)

    return Column(title, cell_text, _largest_first(amount), amount=amount, falling=True)


def _largest_first(amount: Amount) -> Callable[[LiveRow], tuple[float]]:
    """A sort key that puts rows without a value last."""

    def sort(row: LiveRow) -> tuple[float]:
        usage = amount(row, 0)
        return (1.0 if usage is None else -usage,)

    return sort
