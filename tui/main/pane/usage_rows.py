"""The CPU and memory rows of the overview."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from core.agent.common.quantities import cpu_text, memory_text
from core.api.objects import ClusterRef
from core.api.status import UsageStatus
from core.api.views import Usage
from tui.main.pane.facts import instances_of, machines_of
from tui.main.pane.readings import Reading
from tui.main.pane.sheet import SheetRow
from tui.objects.usage_columns import pressure_tone, share_text
from tui.state.live_targets import measured_clusters
from tui.state.loads import Load, cores_text, total_load
from tui.state.shared import SharedState
from tui.state.tree import TreeLine
from tui.widgets.glyphs import Glyphs
from tui.widgets.text import Span

_BAR = 20


def usage_rows(line: TreeLine, shared: SharedState) -> Iterator[SheetRow]:
    """CPU and memory in each cluster of a line, or why they are unknown."""
    for cluster in measured_clusters(line):
        usage, name = shared.usages.get(cluster), cluster.cluster if line.kind == "environment" else ""
        if usage is not None and not usage.available:
            yield SheetRow(name or "unknown", usage.reason)
        elif usage is not None and (load := total_load(_loads(line, cluster, usage, shared))):
            yield from _load_rows(name, load, shared.glyphs)


def container_rows(
    line: TreeLine, reading: Reading[tuple[str, str], Sequence[UsageStatus]], glyphs: Glyphs
) -> Iterator[SheetRow]:
    """CPU and memory of a Docker host's containers; the limit of one that has none is the machine's memory."""
    yield SheetRow("unknown", reading.trouble)
    for used in reading.value or ():
        if line.instance in ("", used.application):
            load = Load(used.cpu, used.memory, memory_total=used.memory_limit)
            yield from _load_rows("" if line.instance else used.application, load, glyphs)


def _loads(line: TreeLine, cluster: ClusterRef, usage: Usage, shared: SharedState) -> list[Load]:
    nodes = shared.loads.get(cluster, {})
    if line.kind in ("environment", "cluster", "context"):
        return list(nodes.values())
    if line.component is None:
        names = [name for name in usage.pods if name.startswith(f"{line.name}/")]
    elif line.component.nodes:
        return [nodes[node.name] for node in machines_of(line) if node.ready and node.name in nodes]
    else:
        names = [f"{line.component.namespace}/{pod.name}" for pod in instances_of(line)]
    histories = [
        usage.containers.get(f"{name}/{line.container}") if line.container else usage.pods.get(name) for name in names
    ]
    return [Load(points[-1].cpu, points[-1].memory) for points in histories if points]


def _load_rows(name: str, load: Load, glyphs: Glyphs) -> Iterator[SheetRow]:
    """CPU and memory, with a bar where the total is known."""
    cores = cores_text(load.cpu, load.cpu_total) if load.cpu_total else cpu_text(load.cpu)
    memory = memory_text(load.memory) + (f" of {memory_text(load.memory_total)}" if load.memory_total else "")
    yield _row(f"{name} CPU".lstrip(), load.cpu, load.cpu_total, cores, glyphs)
    yield _row(f"{name} memory".lstrip(), load.memory, load.memory_total, memory, glyphs)


def _row(label: str, used: float, total: float, amount: str, glyphs: Glyphs) -> SheetRow:
    if not total:
        return SheetRow(label, amount)
    percentage = 100 * used / total
    number, bar = share_text(percentage, glyphs, _BAR).split()
    tone = pressure_tone(percentage)
    gauge = glyphs.gauge(bar.count(glyphs.bar), _BAR, "good" if tone == "text" else tone)
    return SheetRow(label, (*gauge, Span(f" {number:>4}", tone)), hint=(Span(amount, "dim"),))
