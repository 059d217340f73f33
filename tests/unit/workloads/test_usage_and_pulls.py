"""Progress of pulls and resource usage of containers, from the Docker engine's messages."""

from __future__ import annotations

from typing import Any

from core.workloads.docker.pull_progress import PullProgress
from core.workloads.docker.usage import parse_usage


def progress_lines(*messages: dict[str, Any]) -> list[str]:
    pull = PullProgress("nginx:1.29")
    return [line for message in messages if (line := pull.update(message))]


def layer(name: str, status: str, current: int = 0, total: int = 0) -> dict[str, Any]:
    return {"id": name, "status": status, "progressDetail": {"current": current, "total": total} if total else {}}


def test_a_pull_is_reported_in_a_few_lines() -> None:
    steps = [layer("a", "Downloading", n * 10**6, 100 * 10**6) for n in range(101)]
    lines = progress_lines(
        layer("b", "Already exists"), *steps, layer("a", "Download complete"), layer("a", "Pull complete")
    )
    assert len(lines) <= 5
    assert lines[-1] == "nginx:1.29: 2 of 2 layers pulled, 100 MB of 100 MB"


def test_an_image_with_existing_layers_is_reported_once() -> None:
    assert progress_lines({"id": "1.29", "status": "Pulling from library/nginx"}, layer("a", "Already exists")) == [
        "nginx:1.29: 1 of 1 layers pulled"
    ]
    assert progress_lines({"status": "Digest: sha256:00"}, {"status": "Status: Image is up to date"}) == []


def test_usage_matches_docker_stats() -> None:
    stats = {
        "cpu_stats": {"cpu_usage": {"total_usage": 3_000}, "system_cpu_usage": 20_000, "online_cpus": 4},
        "precpu_stats": {"cpu_usage": {"total_usage": 1_000}, "system_cpu_usage": 10_000},
        "memory_stats": {"usage": 500, "limit": 1_000, "stats": {"inactive_file": 100}},
        "networks": {"eth0": {"rx_bytes": 1, "tx_bytes": 2}, "eth1": {"rx_bytes": 10, "tx_bytes": 20}},
        "pids_stats": {"current": 3},
    }
    usage = parse_usage("box", "one", stats)
    assert (usage.cpu, usage.memory, usage.memory_limit) == (0.8, 400, 1_000)
    assert (usage.received, usage.sent, usage.processes) == (11, 22, 3)


def test_a_stopped_container_uses_nothing() -> None:
    assert parse_usage("box", "one", {}).cpu == 0.0
    assert parse_usage("box", "one", {"networks": None, "memory_stats": {}}).memory == 0
