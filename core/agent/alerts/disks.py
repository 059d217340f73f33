"""Turns disks that are nearly full into faults."""

from __future__ import annotations

from collections.abc import Iterable

from core.agent.alerts.settings import Targets
from core.agent.alerts.window import Fault
from core.agent.common.disk_space import Disk, disk_problem


def disk_faults(node: str, disks: Iterable[Disk], targets: Targets) -> list[Fault]:
    """At most one fault for a machine, so that it stays the same whoever measures."""
    problems = [problem for disk in disks if (problem := disk_problem(disk, targets.kubelets.get(node)))]
    return [Fault(f"disk {node}", "degraded", f"{node}: {problems[0]}")] if problems else []
