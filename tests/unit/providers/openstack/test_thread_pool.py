"""Threads are started as needed, and the program does not wait for them."""

from __future__ import annotations

import threading

import pytest

from core.providers.openstack.client.thread_pool import DaemonThreadPool


def _hold(began: threading.Semaphore, gate: threading.Event) -> bool:
    began.release()
    return gate.wait()


def test_no_more_threads_than_are_needed_or_allowed() -> None:
    threads = DaemonThreadPool(2, "test")
    names = {threads.submit(lambda: threading.current_thread().name).result() for _ in range(5)}
    assert len(names) <= 2
    gate, began = threading.Event(), threading.Semaphore(0)
    futures = [threads.submit(_hold, began, gate) for _ in range(5)]
    assert began.acquire(timeout=30) and began.acquire(timeout=30)
    assert not began.acquire(timeout=0.05)
    assert sum(future.running() for future in futures) == 2
    gate.set()
    assert all(future.result(5) for future in futures)
    threads.stop(5)


def test_a_failure_reaches_the_caller_and_the_thread_continues() -> None:
    threads = DaemonThreadPool(1, "test")
    with pytest.raises(ZeroDivisionError):
        threads.submit(lambda: 1 // 0).result(5)
    assert threads.submit(lambda: "well").result(5) == "well"
    threads.stop(5)


def test_stopping_cancels_pending_calls_and_abandons_hanging_ones() -> None:
    threads, gate, began = DaemonThreadPool(1, "test"), threading.Event(), threading.Semaphore(0)
    hanging, waiting = threads.submit(_hold, began, gate), threads.submit(gate.wait)
    assert began.acquire(timeout=30)
    threads.stop(0.1)
    assert hanging.running()
    assert waiting.cancelled()
    with pytest.raises(RuntimeError):
        threads.submit(gate.wait)
    gate.set()
    assert hanging.result(5)
