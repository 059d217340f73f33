"""The checks of scheduled backups and of their rehearsals, from what each machine says of its own."""

from __future__ import annotations

from collections.abc import Iterator

from core.agent.alerts.window import Fault
from core.agent.backups.status import BackupStatus, backup_problem, clock


def backup_faults(machine: str, status: BackupStatus | None, now: float) -> Iterator[Fault]:
    """A service that has stopped leaves its last status, which becomes late."""
    if status is None:
        yield Fault(f"object backup {machine}", "degraded", f"{machine} writes no backups")
        return
    if problem := backup_problem(status, now):
        yield Fault(f"object backup {machine}", "degraded", f"{machine}: {problem}")
    elif status.lacking:
        yield Fault(f"object backup {machine}", "degraded", f"{machine}: the backups lack {', '.join(status.lacking)}")
    for failed in (rehearsal for rehearsal in status.rehearsals if rehearsal.problem and not rehearsal.skipped):
        cause = f"{failed.application} did not start from the backup of {clock(failed.backup)}: {failed.problem}"
        yield Fault(f"object rehearsal {machine} {failed.application}", "degraded", cause)
