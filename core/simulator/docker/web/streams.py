"""Requests for logs and statistics of containers, which can also be streamed."""

from __future__ import annotations

import asyncio
import json
from collections import deque
from datetime import UTC, datetime

from aiohttp import web

from core.simulator.docker.errors import EngineError
from core.simulator.docker.output import follow_lines, read_lines
from core.simulator.docker.records import Body, DockerContainer
from core.simulator.docker.web.requests import container, engine, json_response, query_flag, query_number

_PERIOD = 1.0


async def logs(request: web.Request) -> web.StreamResponse:
    """Return the output of a container."""
    target, clock = container(request), engine(request).machine.clock
    if not query_flag(request, "stdout") and not query_flag(request, "stderr"):
        raise EngineError(400, "Bad parameters: you must choose at least one stream")
    # Simulated containers write only to standard output.
    with_stdout, with_timestamps, now = query_flag(request, "stdout"), query_flag(request, "timestamps"), clock()
    kind = "application/vnd.docker.raw-stream" if target.tty else "application/vnd.docker.multiplexed-stream"
    response = web.StreamResponse(headers={"Content-Type": kind})
    await response.prepare(request)
    until, since = query_number(request, "until") or now, query_number(request, "since") or 0.0
    tail = query_number(request, "tail")
    lines = read_lines(target, until, since) if with_stdout else iter(())
    for line in lines if tail is None else deque(lines, int(tail)):
        await response.write(line.encode(tty=target.tty, timestamps=with_timestamps))
    try:
        if query_flag(request, "follow"):
            async for line in follow_lines(target, clock, now):
                if with_stdout:
                    await response.write(line.encode(tty=target.tty, timestamps=with_timestamps))
    except ConnectionError:
        return response  # the client has disconnected
    return response


async def stats(request: web.Request) -> web.StreamResponse:
    """Return the resource usage of a container."""
    target, clock = container(request), engine(request).machine.clock
    memory = int(target.host.get("Memory") or engine(request).machine.record.spec.memory)
    if not query_flag(request, "stream", default=True):
        return json_response(statistics(target, clock(), memory))
    response = web.StreamResponse(headers={"Content-Type": "application/json"})
    await response.prepare(request)
    try:
        while target.running:
            await response.write(json.dumps(statistics(target, clock(), memory)).encode() + b"\n")
            await asyncio.sleep(_PERIOD)
    except ConnectionError:
        return response
    return response


def statistics(target: DockerContainer, now: float, memory: int) -> Body:
    """CPU time, memory and traffic. They grow with a container's run time and are 0 while it is stopped."""
    age = max(0.0, now - target.last.started) if target.running else 0.0
    weight = 1 + int(target.id[:2], 16) % 7
    used = int(20e6 * weight + 1e4 * min(age, 3600)) if target.running else 0
    busy, traffic = int(age * 2e7 * weight), int(age * 900 * weight)
    return {
        "read": datetime.fromtimestamp(now, UTC).isoformat().replace("+00:00", "Z"),
        "name": f"/{target.name}",
        "id": target.id,
        "pids_stats": {"current": weight if target.running else 0},
        "cpu_stats": _processors(busy, age),
        "precpu_stats": _processors(max(0, busy - int(2e7 * weight)), max(0.0, age - _PERIOD)),
        "memory_stats": {"usage": used, "limit": memory, "stats": {"inactive_file": used // 10}},
        "networks": {"eth0": {"rx_bytes": traffic, "tx_bytes": traffic * 2}} if target.running else {},
        "blkio_stats": {"io_service_bytes_recursive": []},
    }


def _processors(busy: int, age: float) -> Body:
    usage = {"total_usage": busy, "usage_in_usermode": busy * 7 // 10, "usage_in_kernelmode": busy * 3 // 10}
    return {"cpu_usage": usage, "system_cpu_usage": int(age * 4e9), "online_cpus": 4}


ROUTES = [("GET", "/containers/{id}/logs", logs), ("GET", "/containers/{id}/stats", stats)]
