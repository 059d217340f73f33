"""Events: repeated ones are counted, old ones are deleted."""

from __future__ import annotations

import asyncio

from core.simulator.kubernetes.controllers.event_expiry import HOUR, EventExpiry
from core.simulator.kubernetes.objects import Objects
from core.simulator.kubernetes.recorder import Recorder
from core.simulator.kubernetes.unstructured import Object
from tests.simulator.kubernetes.builders import NOW


class Clock:
    """A clock that the test controls."""

    def __init__(self) -> None:
        self.now = NOW

    def __call__(self) -> float:
        return self.now


def about(name: str = "web") -> Object:
    return {"apiVersion": "v1", "kind": "Pod", "namespace": "default", "name": name, "uid": f"uid-{name}"}


def test_repeated_events_are_counted() -> None:
    objects, clock = Objects(), Clock()
    recorder = Recorder(objects, clock, "kubelet", "kube-1")
    for _ in range(3):
        recorder.record(about(), "BackOff", "Back-off restarting", "Warning")
        clock.now += 10
    recorder.record(about(), "Pulled", "Image is there")
    first, second = objects.list("events")
    assert (first["reason"], first["count"], second["count"]) == ("BackOff", 3, 1)
    assert first["firstTimestamp"] < first["lastTimestamp"]
    assert first["source"] == {"component": "kubelet", "host": "kube-1"}


def test_an_objects_events_are_listed_in_order() -> None:
    objects, clock = Objects(), Clock()
    recorder = Recorder(objects, clock, "kubelet")
    reasons = ["Scheduled", "Pulling", "Pulled", "Created", "Started"]
    for reason in reasons:
        recorder.record(about(), reason, reason)
    assert [event["reason"] for event in objects.list("events")] == reasons


async def test_only_old_events_are_deleted() -> None:
    objects, clock = Objects(), Clock()
    recorder, expiry = Recorder(objects, clock, "kubelet"), EventExpiry(objects, clock, limit=3)
    await expiry.start()
    await asyncio.sleep(0)
    for number in range(5):
        recorder.record(about(f"pod-{number}"), "Started", "Started container")
    await until(objects, {"pod-2", "pod-3", "pod-4"})
    clock.now += HOUR + 1
    recorder.record(about("late"), "Started", "Started container")
    await until(objects, {"late"})
    await expiry.stop()


async def until(objects: Objects, names: set[str]) -> None:
    async with asyncio.timeout(5):
        while {event["involvedObject"]["name"] for event in objects.list("events")} != names:
            await asyncio.sleep(0)
