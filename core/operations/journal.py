"""The journal of operations: every operation is recorded, and entries can be searched."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import fields

from core.api.operations import JournalEntry, JournalQuery
from core.store.documents import is_simulated
from core.store.operations import OperationRecord, OperationResult
from core.store.store import Store
from core.support.errors import Trouble
from core.support.processes import Process, this_process
from core.support.redact import redact

_INTERRUPTED = "its process ended before it was finished: check the result before you repeat it"


class OpenEntry:
    """The entry of an operation that is still running; `text` is its result, `errors` are the errors so far."""

    def __init__(self) -> None:
        self.text = ""
        self.errors: list[str] = []
        self.cancelled = False

    @property
    def result(self) -> OperationResult:
        if self.cancelled:
            return "cancelled"
        return "failed" if self.errors else "succeeded"


class Journal:
    """The journal of one home directory."""

    def __init__(self, store: Store) -> None:
        self._store = store

    @contextmanager
    def entry(
        self, action: str, *, environment: str = "", cluster: str = "", subject: str = "", command: str = ""
    ) -> Iterator[OpenEntry]:
        """Record a block as an entry, which fails if the block raises or adds errors; secrets are redacted."""
        table, here = self._store.operations, this_process()
        number = table.begin(
            self._store.caller,
            action,
            environment=environment,
            cluster=cluster,
            subject=subject,
            command=redact(command),
            host=here.host,
            pid=here.pid,
            process=here.started,
            simulated=is_simulated(self._store, environment),
        )
        entry = OpenEntry()
        try:
            yield entry
        except (asyncio.CancelledError, GeneratorExit, KeyboardInterrupt):
            table.end(number, "cancelled", redact(entry.text), redact("\n".join(entry.errors)))
            raise
        except Exception as error:
            table.end(number, "failed", redact(entry.text), redact("\n".join([*entry.errors, _describe_error(error)])))
            raise
        table.end(number, entry.result, redact(entry.text), redact("\n".join(entry.errors)))

    def find(self, query: JournalQuery) -> Sequence[JournalEntry]:
        """The matching entries, newest first."""
        self._mark_interrupted()
        found = self._store.operations.find(
            text=query.text,
            since=query.since,
            limit=query.most,
            environment=query.environment,
            cluster=query.cluster,
            action=query.action,
            result=query.result or "",
        )
        return [_entry(record) for record in found]

    def _mark_interrupted(self) -> None:
        """Mark the running entries of dead processes as interrupted."""
        for record in self._store.operations.find(result="running"):
            if _is_interrupted(record):
                self._store.operations.interrupt(record.id, _INTERRUPTED)


def _describe_error(error: Exception) -> str:
    return str(error) if isinstance(error, Trouble) else f"{type(error).__name__}: {error}"


def _is_interrupted(record: OperationRecord) -> bool:
    """Whether its process has ended; entries without a process are from earlier versions, and have ended."""
    process = Process(record.host, record.pid, record.process)
    return not record.host or (process.is_local and not process.is_running)


def _entry(record: OperationRecord) -> JournalEntry:
    return JournalEntry(**{field.name: getattr(record, field.name) for field in fields(JournalEntry)})
