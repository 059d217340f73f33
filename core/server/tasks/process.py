"""The process of one task: `python -m core.server.tasks.process ID`."""

from __future__ import annotations

import asyncio
import signal
import sys
import time
from contextlib import closing
from dataclasses import replace

from core.api.home.foreground import Outcome
from core.api.team.errors import LoginRequired
from core.backend import Backend
from core.backend.runs.runner import Runner
from core.server.access.callers import Caller, identity_of
from core.server.service import Service
from core.server.settings_file import applied_settings
from core.server.state.tasks import TaskRecord
from core.server.tasks import approvals, plans
from core.server.tasks.admission import require_permission
from core.server.tasks.endings import finish, run_of
from core.server.tasks.execution import Execution
from core.server.tasks.reports import LOG, ReportWriter, task_directory
from core.store.surroundings import default_surroundings
from core.support.errors import NotFound
from core.support.gc_tuning import tune_garbage_collection
from core.support.processes import this_process


class TaskProcess:
    """Claims a queued task, runs its order and stores the result. SIGTERM cancels the task."""

    def __init__(self, service: Service, number: int) -> None:
        self._service, self._number = service, number
        self._run: int | None = None

    async def run(self) -> None:
        runner = Runner(task_directory(self._service, self._number) / LOG, signal.SIGTERM)
        record = self._service.state.tasks.change(self._number, self._claimed)
        if record.process == this_process():
            with default_surroundings(self._service.confinement(record.task.environment)):
                await self._attempt(runner, record)

    def _claimed(self, record: TaskRecord) -> TaskRecord:
        """Claim the task for this process, unless another has done so; a restarted server may have started two."""
        if record.task.state != "queued":
            return record
        latest = self._service.store.deployments.latest(record.task.environment)
        task = replace(record.task, state="running", started=record.task.started or time.time())
        runs_before = latest.number if latest else 0
        return replace(record, task=task, process=this_process(), runs_before=runs_before, attempts=record.attempts + 1)

    async def _attempt(self, runner: Runner, record: TaskRecord) -> None:
        backend = self._service.backend(record.task.owner, record.order)
        ending = await runner.run(self._execute(backend, record), backend.foreground.cancel)
        # "refused" promises that nothing was changed.
        state = "failed" if ending.state == "refused" and (self._run or record.task.run) else ending.state
        finish(
            self._service,
            self._number,
            state,
            ending.message,
            simulated=ending.simulated,
            failure=ending.failure,
            downtimes=ending.downtimes,
        )

    async def _execute(self, backend: Backend, record: TaskRecord) -> Outcome:
        self._require_right(record)
        printer = ReportWriter(task_directory(self._service, self._number), lambda: self._note_run(record))
        return await Execution(self._service, backend, record, printer).run()

    def _require_right(self, record: TaskRecord) -> None:
        """Check again after the wait: the token or approval may have ended, or the environment been replaced."""
        environment = self._service.store.environments.get(record.task.environment)
        if record.origin and (environment is None or environment.id != record.origin):
            raise NotFound(f"environment {record.task.environment} was removed while the task waited")
        if record.token is not None and record.attempts == 1:
            if (token := self._service.state.tokens.get(record.token)) is None:
                raise LoginRequired("its token was revoked while the task waited")
            caller = Caller(token.id, identity_of(token, self._service.settings))
            require_permission(caller, record.task.environment, record.order)
            if environment is not None and record.order.plan is not None:
                stored = plans.find_plan(self._service, environment, record.order.plan)
                approvals.require_approval(self._service, caller, plans.described(self._service, environment, stored))

    def _note_run(self, record: TaskRecord) -> None:
        """Store the run's number before its first line is reported, and mark the order's plan as used."""
        if self._run is None and (run := run_of(self._service, record)):
            self._run, state = run.number, self._service.state
            with state.transaction():
                state.tasks.change(
                    self._number, lambda stored: replace(stored, task=replace(stored.task, run=run.number))
                )
                if record.order.plan is not None:
                    state.plans.use(record.order.plan, self._number)


def main() -> None:
    tune_garbage_collection()
    with closing(Service(settings=applied_settings())) as service:
        asyncio.run(TaskProcess(service, int(sys.argv[1])).run())


if __name__ == "__main__":
    main()
