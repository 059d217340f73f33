"""How a task ends: with an outcome, by a cancellation, or because its process has died."""

from __future__ import annotations

import os
import signal
import time
from contextlib import suppress
from dataclasses import replace

from core.api.access import COUNT_ACTIONS
from core.api.home import orders
from core.api.home.orders import Order
from core.api.team.errors import Failure
from core.api.team.tasks import ACTIVE, Task, TaskState
from core.engine.downtime import Downtime
from core.engine.lock import mark_interrupted
from core.environment.runs import SCALINGS
from core.server.service import Service
from core.server.state.tasks import TaskRecord
from core.server.tasks.reports import ReportWriter, task_directory
from core.store.deployments import Deployment
from core.support.errors import Refusal

ATTEMPTS = 3

_REPEATABLE = (orders.DESTROY, orders.ROTATE, orders.MAINTAIN)
"""The actions that can safely be repeated after an interruption."""


def finish(
    service: Service,
    number: int,
    state: TaskState,
    message: str,
    *,
    simulated: bool = False,
    failure: Failure | None = None,
    downtimes: tuple[Downtime, ...] = (),
) -> Task:
    """Store a task's result and announce it, in one transaction. A task that has already ended is left as it is."""

    def ended(record: TaskRecord) -> TaskRecord:
        if record.task.state not in ACTIVE:
            return record
        task = replace(
            record.task,
            state=state,
            ended=time.time(),
            message=message,
            simulated=simulated,
            failure=failure,
            costs=downtimes,
        )
        subject = f"{task.action} {task.target}".strip()
        text = f"{task.environment}: {subject} by {task.owner} {state}: {message}"
        service.announce("task", task.environment, text, task=task)
        return replace(record, task=task, order=replace(record.order, passphrase=b""), process=None)

    return service.state.tasks.change(number, ended).task


def cancel(service: Service, number: int, name: str) -> Task:
    """Take a task out of the queue, or stop its run as Ctrl-C does: gracefully, and the second time at once."""
    with service.state.transaction():
        record = service.state.tasks.get(number)
        if record is None or record.task.state not in ACTIVE:
            raise Refusal(f"task {number} has ended")
        task = record.task if record.process else finish(service, number, "cancelled", f"cancelled by {name}")
    if record.process and record.process.is_running:
        with suppress(ProcessLookupError):
            os.kill(record.process.pid, signal.SIGTERM)
    service.note(name, "cancel", task.environment, f"task {number} of {task.owner} was cancelled")
    return task


def run_of(service: Service, record: TaskRecord) -> Deployment | None:
    """The newest run of a task that was started, if it has recorded one."""
    latest = service.store.deployments.latest(record.task.environment)
    return latest if latest and latest.number > record.runs_before and latest.owner == record.task.owner else None


def settle(service: Service, number: int) -> None:
    """Handle a task whose process has died: queue it again if it can safely continue, or else end it."""
    record = service.state.tasks.get(number)
    if record is None or record.task.state != "running":
        return
    mark_interrupted(service.store, record.task.environment)
    run = run_of(service, record)
    order = record.order if run is None else _continuation(record.order)
    if record.order.action == orders.DESTROY and service.store.environments.get(record.task.environment) is None:
        finish(service, number, "succeeded", f"environment {record.task.environment} was removed")
    elif order is None or record.attempts >= ATTEMPTS:
        finish(
            service, number, "interrupted", "its process ended before it was finished: check the result, then repeat it"
        )
    else:
        ReportWriter(task_directory(service, number)).report("its process has ended; the task goes on", "warning")
        queued = replace(record, task=replace(record.task, state="queued"), order=order, process=None)
        service.state.tasks.change(number, lambda _: queued)


def _continuation(order: Order) -> Order | None:
    """The order that completes an interrupted run, or None if no order safely can.

    A run first stores its document, so deploying that document completes it; scaling again would count twice.
    """
    if order.action in (orders.DEPLOY, *SCALINGS, *COUNT_ACTIONS):
        return replace(order, action=orders.DEPLOY, target="", document=None, base=0, count=0, plan=None)
    return order if order.action in _REPEATABLE else None
