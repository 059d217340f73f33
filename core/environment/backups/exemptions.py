"""Data that no backup can have fails every backup and its conditions, until the document exempts it."""

from __future__ import annotations

import json
from collections.abc import Iterable, Sequence
from dataclasses import replace

from core.agent.backups.settings import is_exempt
from core.api.health import BACKUP_VERIFIED, BACKUPS_ON_SCHEDULE
from core.api.status import ConditionStatus
from core.environment.backups.volume_index import Data
from core.model.schema.declaration import Declaration
from core.support.errors import Trouble


def unexempted(document: Declaration, data: Iterable[Data]) -> list[Data]:
    unsavable = (each for each in data if each.obstacle and not each.is_empty)
    return [each for each in unsavable if not is_exempt(each.volume.path, document.backup_exemptions)]


def refuse_lacking(document: Declaration, data: Iterable[Data], backup: str) -> None:
    """Raises `Trouble` if the `backup`, which has been written, lacks some of this data without an exemption."""
    if lacking := unexempted(document, data):
        reasons = "; ".join(f"{each.volume.title} ({each.obstacle})" for each in lacking)
        raise Trouble(f"{backup} is written, but lacks {reasons}", fix=_advice(document, lacking))


def with_lacking(
    conditions: Iterable[ConditionStatus], document: Declaration, data: Iterable[Data]
) -> tuple[ConditionStatus, ...]:
    """The conditions, of which those of backups are not true while the backups lack data."""
    if not (lacking := unexempted(document, data)):
        return tuple(conditions)
    message = f"the backups lack {', '.join(each.volume.title for each in lacking)}; {_advice(document, lacking)}"
    return tuple(
        replace(each, status="False", reason="DataLeftOut", message=message)
        if each.type in (BACKUP_VERIFIED, BACKUPS_ON_SCHEDULE) and each.status == "True"
        else each
        for each in conditions
    )


def _advice(document: Declaration, lacking: Sequence[Data]) -> str:
    names = json.dumps([*document.backup_exemptions, *(each.volume.path for each in lacking)], ensure_ascii=False)
    return f"if that data is saved elsewhere or may be lost, deploy the document with `backup_exemptions: {names}`"
