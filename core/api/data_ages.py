"""The words for how well data is backed up, so that every place that shows it says the same."""

from __future__ import annotations

from collections.abc import Callable

from core.agent.common.periods import age_text
from core.api.status import DataStatus


def data_title(data: DataStatus) -> str:
    """For example "claim default/ledger"."""
    return f"{data.kind.replace('-', ' ')} {data.name}"


def age_of_copy(data: DataStatus, now: float, age: Callable[[int], str] = age_text) -> str:
    """The age of the data's newest backup, or that there is none; then why backups leave it out, if they do."""
    if data.may_be_newer:
        return "its machine does not answer; `gondolier backups` lists what it has saved"
    if data.saved is None:
        return f"in no backup: {data.reason}" if data.reason else "in no backup"
    text = f"backed up {age(max(0, int(now - data.saved)))} ago"
    return f"{text}, and left out since: {data.reason}" if data.reason else text
