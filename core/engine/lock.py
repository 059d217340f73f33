"""The lock that allows one run per environment, and the rules for taking it over."""

from __future__ import annotations

import asyncio
import secrets
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass

from core.store import Deployment, LockRecord, Store
from core.support.errors import Refusal, Trouble
from core.support.processes import Process, this_process

BEAT_SECONDS = 2.0
SILENCE_SECONDS = 30.0
"""A holder on another host counts as dead after fifteen missed heartbeats."""


@dataclass(frozen=True, slots=True)
class Lock:
    """An acquired lock; `interrupted` are the deployments that a dead holder left unfinished."""

    store: Store
    record: LockRecord
    interrupted: tuple[Deployment, ...] = ()

    def beat(self) -> bool:
        """Update the heartbeat; returns False if another run has taken over."""
        return self.store.locks.beat(self.record.token)

    def release(self) -> None:
        """Release the lock; does nothing if another run has taken over."""
        self.store.locks.remove(self.record.token)


def acquire(store: Store, environment: str, owner: str | None = None) -> Lock:
    """Lock the environment for this process.

    Raises:
        Refusal: another run holds the lock (the message names its user).
        NotFound: the environment does not exist.
    """
    with store.transaction():
        require_no_active_run(store, environment)
        record = _new_record(environment, owner or store.caller)
        store.locks.put(record)
        return Lock(store, record, tuple(store.deployments.interrupt(environment)))


def require_no_active_run(store: Store, environment: str) -> None:
    """Raises `Refusal` if a run holds the environment's lock."""
    if holder := live_holder(store, environment):
        raise Refusal(_describe_holder(holder), where=environment, fix="wait for it, follow it or cancel it")


@asynccontextmanager
async def hold_lock(store: Store, environment: str) -> AsyncIterator[None]:
    """Hold the environment's lock for work outside a run. Raises `Refusal` if a run holds it."""

    async def beat() -> None:
        while True:
            await asyncio.sleep(BEAT_SECONDS)
            with suppress(Trouble):  # The database may be busy for a moment.
                await asyncio.to_thread(lock.beat)

    lock = acquire(store, environment)
    heartbeat_task = asyncio.create_task(beat())
    try:
        yield
    finally:
        heartbeat_task.cancel()
        lock.release()


def live_holder(store: Store, environment: str) -> LockRecord | None:
    """The current holder of the environment's lock, or None if there is none or it is dead."""
    holder = store.locks.holder(environment)
    return holder if holder is not None and not is_stale(holder) else None


def mark_interrupted(store: Store, environment: str) -> tuple[Deployment, ...]:
    """Mark the deployments of a dead process as interrupted, so that the status is correct before the next run.

    Does nothing while a run is active; returns the marked deployments.
    """
    with store.transaction():
        holder = store.locks.holder(environment)
        if holder is not None and not is_stale(holder):
            return ()
        if holder is not None:
            store.locks.remove(holder.token)
        return tuple(store.deployments.interrupt(environment))


def is_stale(holder: LockRecord) -> bool:
    """Whether the holder is dead: its process has ended on this host, or its heartbeat has stopped on another one."""
    process = Process(holder.host, holder.pid, holder.process)
    if process.is_local:
        return not process.is_running
    return time.time() - holder.heartbeat > SILENCE_SECONDS


def _new_record(environment: str, owner: str) -> LockRecord:
    now = time.time()
    process = this_process()
    return LockRecord(environment, secrets.token_hex(16), owner, process.host, process.pid, process.started, now, now)


def _describe_holder(holder: LockRecord) -> str:
    age = max(0.0, time.time() - holder.taken)
    return f"a run by {holder.owner} on {holder.host} (process {holder.pid}) has been active for {age:.0f} s"
