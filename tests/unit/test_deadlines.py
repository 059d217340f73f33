"""A deadline runs only while nothing moves, and what flaps does not move."""

from __future__ import annotations

import asyncio
import itertools
from collections.abc import Iterable

import msgspec
import pytest

from core.cluster.waiting import WaitReasons
from core.engine.step import Change
from core.kube.objects.pod_progress import is_pulling, stages_reached
from core.kube.rows import EventRow, PodRow
from core.support.deadlines import Deadline, Figures, Measure, Records, moved, turn_at, watching
from core.support.errors import Unreachable
from tests.unit.skipping_loop import ending


def showing(values: Iterable[float]) -> Measure:
    remaining = iter(values)

    async def measure() -> Figures:
        if (value := next(remaining, None)) is None:
            raise Unreachable("no answer")
        return {"bytes": value}

    return measure


def test_progress_in_a_task_restarts_every_deadline_around_it() -> None:
    async def crawl() -> None:
        async with Deadline(55):
            for _ in range(10):
                await asyncio.sleep(50)
                moved()
        await asyncio.sleep(1000)

    async def work() -> None:
        await asyncio.create_task(crawl())

    assert ending(work) == ("expired", 560)


def test_the_wait_for_a_turn_is_not_counted_but_the_turn_is() -> None:
    async def work() -> None:
        lock = asyncio.Lock()
        await lock.acquire()
        asyncio.get_running_loop().call_later(500, lock.release)
        async with turn_at(lock):
            await asyncio.sleep(1000)

    assert ending(work) == ("expired", 560)


@pytest.mark.parametrize(
    ("values", "expected"),
    [
        (itertools.count(1), ("done", 1000)),
        (itertools.repeat(7), ("expired", 60)),
        (itertools.cycle([1, 2, 3]), ("expired", 90)),
        ([1, 2], ("expired", 80)),
    ],
    ids=["grows", "stands", "flaps", "falls silent"],
)
def test_silent_work_lives_while_it_sets_records(values: Iterable[float], expected: tuple[str, int]) -> None:
    async def work() -> None:
        async with watching(showing(values)):
            await asyncio.sleep(1000)

    assert ending(work) == expected


def test_only_new_stages_of_a_wait_are_progress() -> None:
    reasons = WaitReasons(lambda text, level="info": None)
    texts = ["not registered", "restarted 1 times", "not registered", "restarted 2 times", "no network"]
    assert [reasons.report_new([Change("wait", "node", after=text)]) for text in texts] == [0, 1, 0, 0, 1]
    assert sum(reasons.report_new([Change("wait", "node", after="x" * count)]) for count in range(50)) == 2
    assert [reasons.report_new([]) for _ in range(2)] == [True, False]


def pod(name: str = "web-a", *, waiting: str = "", restarts: int = 0) -> PodRow:
    state = {"waiting": {"reason": waiting}} if waiting else {"running": {}}
    container = {"name": "web", "ready": not waiting, "restartCount": restarts, "state": state}
    metadata = {"name": name, "uid": name, "ownerReferences": [{"kind": "ReplicaSet", "name": "web"}]}
    return msgspec.convert({"metadata": metadata, "status": {"containerStatuses": [container]}}, PodRow)


def test_a_crash_loop_and_replaced_pods_set_no_record_but_one_more_ready_replica_does() -> None:
    records, crashed = Records(), pod(waiting="CrashLoopBackOff")
    views = [[crashed], [pod()], [crashed], [pod(restarts=2)], [pod("web-b")], [pod("web-b"), pod("web-c")]]
    assert [records.are_broken_by(stages_reached(pods)) for pods in views] == [0, 1, 0, 0, 0, 1]


@pytest.mark.parametrize(
    ("row", "reasons", "expected"),
    [
        (pod(waiting="ContainerCreating"), ["Scheduled", "Pulling"], True),
        (pod(waiting="ContainerCreating"), ["Scheduled", "FailedMount"], False),
        (pod(waiting="ContainerCreating"), ["Pulling", "Pulled"], False),
        (pod(waiting="ContainerCreating"), ["Pulling", "Failed", "Pulling"], False),
        (pod(waiting="ContainerCreating", restarts=1), ["Pulling", "Pulled", "Pulling"], False),
    ],
)
def test_only_a_first_pull_that_has_not_failed_is_progress(row: PodRow, reasons: list[str], expected: bool) -> None:
    events = [{"metadata": {"name": "e"}, "involvedObject": {"uid": "web-a"}, "reason": text} for text in reasons]
    assert is_pulling([row], msgspec.convert(events, list[EventRow])) == expected
