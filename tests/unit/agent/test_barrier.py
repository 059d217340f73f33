"""Machines with replicas of one set are frozen at a common moment, and nobody waits long for a dead machine."""

import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from core.agent.backups import barrier
from core.agent.backups.barrier import Barrier
from core.agent.common.kubernetes import Api, NoAnswer


class ConfigMap(Api):
    def __init__(self):
        self.data, self.is_up = {}, True

    def request(self, method, path, body):
        if not self.is_up:
            raise NoAnswer("refused")
        self.data |= (body or {}).get("data", {})
        return {"data": dict(self.data)}


def save(api, machine, sets, *, delay=0.0, machines="abc"):
    """The times between which the machine was frozen, and the machines that it missed."""
    own = Barrier(lambda: api, machine, machines, 7, sets)
    with own.joined():
        time.sleep(delay)
        if not sets:
            return None
        own.await_ready()
        time.sleep(delay / 2)
        frozen = time.monotonic()
        with own.held():
            pass
        return frozen, time.monotonic(), own.missed


def test_the_replicas_of_a_set_are_frozen_at_once_however_long_their_copies_take():
    api = ConfigMap()
    api.data["b"] = '[6, 3, ["db"]]'
    with ThreadPoolExecutor() as pool:
        jobs = [
            pool.submit(save, api, *job[:2], delay=job[2])
            for job in (("a", ["db"], 0), ("b", ["db"], 0.8), ("c", [], 0))
        ]
    frozen, thawed, missed = zip(*(job.result() for job in jobs[:2]), strict=True)
    assert max(frozen) < min(thawed) and missed == (set(), set())


def test_a_machine_with_another_set_is_not_awaited():
    api = ConfigMap()
    with Barrier(lambda: api, "b", "ab", 7, ["queue"]).joined():
        assert save(api, "a", ["db"], machines="ab")[2] == set()


@pytest.mark.parametrize("is_up", [True, False])
def test_a_dead_machine_or_api_holds_nobody_up(monkeypatch, is_up):
    monkeypatch.setitem(barrier._PATIENCE, barrier._COPYING, 0.1)
    (api := ConfigMap()).is_up = is_up
    assert save(api, "a", ["db"])[2] == {"b", "c"}


def test_a_second_attempt_knows_that_the_others_were_saved_earlier():
    (api := ConfigMap()).data["b"] = '[7, 3, ["db"]]'
    assert save(api, "a", ["db"], machines="ab")[2] == {"b"}
