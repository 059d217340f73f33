"""The report of `gondolier backups --rehearse`."""

from __future__ import annotations

from dataclasses import asdict
from typing import TYPE_CHECKING

from core.cli.output import say
from core.cli.running import FAILED, print_json, stop

if TYPE_CHECKING:
    from core.api.home.backups import RehearsedBackup


def print_rehearsal(rehearsed: RehearsedBackup, *, as_json: bool) -> None:
    """Exits with 1 unless the rehearsal has passed."""
    if as_json:
        print_json(asdict(rehearsed) | {"file": str(rehearsed.file), "passed": rehearsed.passed})
    else:
        say("\n".join(rehearsed.lines))
    if not rehearsed.passed:
        failed = [each.application for each in rehearsed.applications if each.result == "failed"]
        reason = f"the rehearsal has failed for {', '.join(failed)}" if failed else "no application could be rehearsed"
        stop(FAILED, f"{rehearsed.file}: {reason}")
