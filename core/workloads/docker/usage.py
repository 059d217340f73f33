"""Computes a container's resource usage from the engine's statistics, by the rules of `docker stats`; no I/O."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from core.api.status import UsageStatus

Stats = Mapping[str, Any]


def parse_usage(component: str, application: str, stats: Stats) -> UsageStatus:
    """The usage in processors and bytes; zeros for a stopped container.

    Memory excludes page cache that can be reclaimed immediately (docker/cli, `calculateMemUsageUnixNoCache`).
    """
    memory = stats.get("memory_stats", {})
    networks = (stats.get("networks") or {}).values()
    return UsageStatus(
        component=component,
        application=application,
        cpu=round(_processors(stats.get("cpu_stats", {}), stats.get("precpu_stats", {})), 3),
        memory=max(0, int(memory.get("usage", 0)) - _cache(memory.get("stats") or {})),
        memory_limit=int(memory.get("limit", 0)),
        received=_sum(networks, "rx_bytes"),
        sent=_sum(networks, "tx_bytes"),
        processes=int(stats.get("pids_stats", {}).get("current", 0)),
    )


def _processors(now: Stats, before: Stats) -> float:
    """The container's share of the machine's CPU time between two samples, times the number of processors."""
    used = _total(now) - _total(before)
    passed = int(now.get("system_cpu_usage", 0)) - int(before.get("system_cpu_usage", 0))
    if used <= 0 or passed <= 0:
        return 0.0
    return used / passed * int(now.get("online_cpus", 1))


def _total(cpu_stats: Stats) -> int:
    return int(cpu_stats.get("cpu_usage", {}).get("total_usage", 0))


def _cache(stats: Stats) -> int:
    """The inactive page cache; cgroup v1 has it as a total of the hierarchy, v2 only for the cgroup itself."""
    return int(stats.get("total_inactive_file", stats.get("inactive_file", 0)))


def _sum(networks: Iterable[Stats], name: str) -> int:
    return sum(int(network.get(name, 0)) for network in networks)
