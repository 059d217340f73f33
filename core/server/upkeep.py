"""What a server does by itself: the nightly maintenance and check for drift, its own backup, and tidying up."""

from __future__ import annotations

import logging
import shutil
import time
from datetime import datetime, timedelta
from pathlib import Path

from core.api.home import orders
from core.api.home.orders import Order
from core.environment.applications.charts import chart_cache
from core.server.access.callers import SERVER
from core.server.service import Service
from core.server.tasks.admission import enqueue_own
from core.server.tasks.reports import OUTPUT, task_directory
from core.store.keys import read_private, write_private
from core.store.trash import Trash
from core.support.errors import Trouble
from core.support.programs import run
from core.support.scratch import is_scratch
from core.support.startup import module_command

UPLOADS = "uploads"

_FILE_SECONDS = 86400
"""How long an upload or the output of a task waits to be used."""

_BACKUP_SECONDS = 1800

_log = logging.getLogger(__name__)


def last_night(now: datetime, time_of_day: str) -> datetime:
    """The latest moment at this local time, "03:00", that is not in the future."""
    hour, minute = map(int, time_of_day.split(":"))
    today = now.replace(hour=hour, minute=minute, second=0, microsecond=0)
    return today if today <= now else today - timedelta(days=1)


def begin_night(service: Service) -> None:
    """Queue the nightly tasks once their time has come, also if the server was down then; it blocks."""
    file, due = service.state.directory / "last-night", last_night(datetime.now(), service.settings.night).isoformat()
    before = read_private(file)
    if before is not None and before.decode() >= due:
        return
    if before is not None:
        _queue_nightly_tasks(service)
        _tidy(service)
    write_private(file, due.encode())


def _queue_nightly_tasks(service: Service) -> None:
    with service.state.transaction():
        own = (record.task for record in service.state.tasks.active() if record.task.owner == SERVER)
        waiting = {task.environment for task in own if task.action != orders.REPAIR}
        for record in service.store.environments.list():
            for action in (
                (orders.MAINTAIN, orders.CHECK_DRIFT) if record.document and record.name not in waiting else ()
            ):
                enqueue_own(service, record, Order(action))


def _tidy(service: Service) -> None:
    """Secrets stay as long as the trash can bring their environment back."""
    service.store.expire_trash()
    present = {record.id for record in service.store.environments.list()}
    service.state.plans.prune_others(present)
    service.state.secrets.prune(present | {entry.origin for entry in Trash(service.home).entries()}, _FILE_SECONDS)
    for folder in chart_cache().glob("*"):
        if folder.is_dir() and folder.name not in present and not is_scratch(Path(folder.name)):
            shutil.rmtree(folder, ignore_errors=True)
    service.state.tokens.prune()
    for number in service.state.tasks.prune():
        shutil.rmtree(task_directory(service, number), ignore_errors=True)
    for file in (*service.state.directory.glob(f"{UPLOADS}/*"), *service.state.directory.glob(f"tasks/*/{OUTPUT}")):
        if file.is_file() and time.time() - file.stat().st_mtime > _FILE_SECONDS:
            file.unlink(missing_ok=True)


class Backups:
    """Writes the server's backup after changes, in a process of its own, because its key takes 128 MB to derive."""

    def __init__(self, service: Service) -> None:
        self._service = service
        self._saved: object = None
        self._tried = 0.0
        self._problem = ""
        self.written = 0.0

    async def write_if_due(self) -> None:
        settings = self._service.settings
        if settings.backup is None or time.time() - self._tried < settings.backup.every:
            return
        version = await self._service.call(lambda: (self._service.store.version, self._service.state.version, settings))
        if version != self._saved:
            self._tried = time.time()
            await self._write(version)

    async def _write(self, version: object) -> None:
        home = {"GONDOLIER_HOME": str(self._service.home)}
        try:
            await run(*module_command("core.server.backups"), environment=home, timeout=_BACKUP_SECONDS)
        except Trouble as trouble:
            await self._report(f"the server's backup failed: {trouble.what.rpartition('status 1: ')[2]}")
        else:
            self._saved, self._problem, self.written = version, "", self._tried

    async def _report(self, problem: str) -> None:
        """Once, not every few minutes."""
        if problem != self._problem:
            self._problem = problem
            _log.error("%s", problem)
            await self._service.call(self._service.announce, "backup", "", problem)
