"""The condition that names the claims whose data is lost or out of reach."""

from __future__ import annotations

import json
from collections.abc import Collection, Sequence

from core.api.status import ConditionStatus
from core.cluster.volumes.local import LOST, PARKED, LocalVolume
from core.support.times import local_minute

TYPE = "VolumesIntact"

REMINDER_SECONDS = 7 * 24 * 3600
"""Seconds for which the condition names a claim that has started empty."""


def volumes_condition(volumes: Sequence[LocalVolume], machines: Collection[str], now: float) -> ConditionStatus:
    """False until a deployment has dealt with a loss; then true with a reminder, so that it fails no later one."""
    if withdrawn := [volume.title for volume in volumes if volume.withdrawn]:
        message = f"the move of {', '.join(withdrawn)} is not finished; a deployment continues it"
        return ConditionStatus(TYPE, "False", "Moving", message)
    if orphaned := [volume for volume in volumes if volume.movable and volume.node not in machines]:
        texts = (f"{volume.title} has its data on {volume.node}, which does not exist any more" for volume in orphaned)
        return ConditionStatus(TYPE, "False", "DataLost", "; ".join(texts))
    losses = [text for volume in volumes if (text := _recent_loss(volume, now))]
    parked = [
        f"{volume.title} is parked on {volume.node}: no node suits its pod"
        for volume in volumes
        if volume.annotation(PARKED)
    ]
    if losses or parked:
        return ConditionStatus(TYPE, "True", "StartedEmpty" if losses else "Parked", "; ".join([*losses, *parked]))
    return ConditionStatus(
        TYPE, "True", "OnTheirNodes", f"{len(volumes)} of {len(volumes)} local volumes have their node"
    )


def reminders(condition: ConditionStatus) -> tuple[str, ...]:
    """The condition's message, if it deserves a warning although the condition holds."""
    return (condition.message,) if condition.reason in ("StartedEmpty", "Parked") else ()


def _recent_loss(volume: LocalVolume, now: float) -> str:
    mark = json.loads(volume.annotation(LOST) or "null")
    if mark is None or now > mark["time"] + REMINDER_SECONDS:
        return ""
    moment = local_minute(mark["time"])
    return f"{volume.title} lost its data with {mark['node']} and started empty at {moment}"
