"""Recorded responses of a real API server (1.36.4), compared with the simulated one; known differences have reasons."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any

from core.kube.client.http_client import open_client
from tests.simulator.kubernetes.record import RECORDED, ask
from tests.simulator.kubernetes.recorded_requests import CREATED, REQUESTS, Request
from tests.simulator.kubernetes.serving import Served

KNOWN: tuple[tuple[str, str], ...] = (
    (r"POST \S+/daemonsets \S+ \.metadata\.annotations", "an old template counter that nobody reads"),
    (
        r"POST \S+/pods \S+ \.spec\.(volumes|containers\[0\]\.volumeMounts)",
        "no token is mounted: nothing in a pod runs",
    ),
    (r"POST \S+/jobs \S+ \.\S*(uid|controller-uid)$", "the uid of the job itself"),
    (r"POST \S+/nodes \S+ \.(spec\.taints|status\.)", "a node is tainted and described by its kubelet"),
    (r"POST \S+/customresourcedefinitions \S+ \.status", "names are accepted at once, not a moment later"),
    (r"PATCH \S+/pods/d \S+ \.\S*message", "the real one adds a difference of Go structures"),
    (r"PATCH \S+ text/plain \.message", "more words"),
    (r"PATCH \S+ application/json-patch\S+ \.message", "more words"),
    (r"PATCH \S+ application/strategic\S+ (status|\.(message|reason|code))$", "400 in the place of 500"),
    (r"GET \S+\?\S+ \S+ \.message", "the words of Go's parsers"),
    (r"\S+ \S+ \S+ \.details$", "an empty object"),
)
"""Patterns of "method path media place" for intended differences, with their reasons."""


async def test_responses_match_the_recorded_ones(served: Served) -> None:
    served.objects.remove("serviceaccounts", "default", "default")
    client = await open_client(served.kubeconfig(), "sim")
    recorded = json.loads(RECORDED.read_text())
    assert len(recorded) == len(REQUESTS)
    mismatches: list[str] = []
    for request, real in zip(REQUESTS, recorded, strict=True):
        simulated = await ask(client.pool, served.url, request)
        mismatches += [f"{_title(request)} {mismatch}" for mismatch in differences(real, simulated)]
    await client.close()
    assert all(any(re.match(pattern, mismatch) for mismatch in mismatches) for pattern, _ in KNOWN)
    unexplained = [mismatch for mismatch in mismatches if not any(re.match(pattern, mismatch) for pattern, _ in KNOWN)]
    assert unexplained == []


def test_the_recording_is_complete() -> None:
    recorded = json.loads(RECORDED.read_text())
    assert {response["status"] for response in recorded[: len(CREATED)]} == {200, 201}


def _title(request: Request) -> str:
    return f"{request[0]} {request[1]} {request[3]}"


def differences(real: dict[str, Any], simulated: dict[str, Any]) -> Iterator[str]:
    """The places where two responses differ, with both values if they are short."""
    if real["status"] != simulated["status"]:
        yield "status"
    yield from _compare(real["answer"], simulated["answer"], "")


def _compare(real: Any, simulated: Any, place: str) -> Iterator[str]:
    if isinstance(real, dict) and isinstance(simulated, dict):
        for key in sorted(real.keys() | simulated.keys()):
            if key in real and key in simulated:
                yield from _compare(real[key], simulated[key], f"{place}.{key}")
            else:
                yield f"{place}.{key}"
    elif isinstance(real, list) and isinstance(simulated, list) and len(real) == len(simulated):
        for index, (real_element, simulated_element) in enumerate(zip(real, simulated, strict=True)):
            yield from _compare(real_element, simulated_element, f"{place}[{index}]")
    elif real != simulated:
        yield place
