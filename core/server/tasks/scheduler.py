"""Starts the first task of each environment's queue, and notices those whose process has died."""

from __future__ import annotations

import subprocess

from core.api.home.orders import REPAIR
from core.backend.runs.runner import start_process
from core.engine.lock import live_holder
from core.server import limits
from core.server.access.callers import SERVER
from core.server.service import Service
from core.server.state.tasks import TaskRecord
from core.server.tasks.endings import finish, settle
from core.server.tasks.reports import LOG, task_directory
from core.store.home import private_directory


class Scheduler:
    """Starts the processes of tasks. The queues are in the database, so a restarted server continues with them."""

    def __init__(self, service: Service) -> None:
        self._service = service
        self._children: dict[int, subprocess.Popen[bytes]] = {}

    def tick(self) -> None:
        """Settle the tasks whose process has died, and start those whose turn has come. This call blocks."""
        self._reap()
        for record in self._service.state.tasks.active():
            if record.process is not None and not (record.process.is_local and record.process.is_running):
                settle(self._service, record.task.id)
        self._start_next()

    def _reap(self) -> None:
        for number, child in list(self._children.items()):
            if child.poll() is not None:
                del self._children[number]
                record = self._service.state.tasks.get(number)
                # A process that a signal killed is started again. One that exited with an error would only fail again.
                if child.returncode > 0 and record is not None and record.task.state == "queued":
                    log = task_directory(self._service, number) / LOG
                    finish(self._service, number, "failed", f"its process could not start: details in {log}")

    def _start_next(self) -> None:
        active = self._service.state.tasks.active()
        busy = [record for record in active if record.process is not None or record.task.id in self._children]
        first = {record.task.environment: record for record in reversed(active)}
        for record in sorted(first.values(), key=lambda record: record.task.id):
            if self._may_start(record, busy):
                self._start(record.task.id)
                busy.append(record)

    def _may_start(self, record: TaskRecord, busy: list[TaskRecord]) -> bool:
        """Whether a task can start now. Nightly tasks run one at a time, which leaves processes for the others."""
        task = record.task
        if len(busy) >= limits.PROCESSES or record in busy:
            return False
        if _is_nightly(record) and any(map(_is_nightly, busy)):
            return False
        return live_holder(self._service.store, task.environment) is None

    def _start(self, number: int) -> None:
        with (private_directory(task_directory(self._service, number)) / LOG).open("ab") as log:
            self._children[number] = start_process(self._service.home, log, "core.server.tasks.process", str(number))


def _is_nightly(record: TaskRecord) -> bool:
    return record.task.owner == SERVER and record.task.action != REPAIR
