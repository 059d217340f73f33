"""The record of the volumes that a Docker host lost last, with their machine and the time."""

from __future__ import annotations

import time
from collections.abc import Sequence

from core.api.status import ConditionStatus
from core.cluster.volumes.condition import REMINDER_SECONDS, TYPE
from core.environment.host_context import HostContext

_LOST = "lost-volumes"


def record_lost_volumes(host: HostContext, names: Sequence[str], machine: str) -> None:
    """Remember that these volumes lost their data with a machine."""
    if names:
        lost = {"names": list(names), "machine": machine, "time": int(time.time())}
        host.store.values.set(host.environment, host.component, _LOST, lost)


def forget_lost_volume(host: HostContext, name: str) -> None:
    """End the reminder for a volume that has got the data of a backup."""
    if lost := host.store.values.get(host.environment, host.component, _LOST):
        names = [other for other in lost["names"] if other != name]
        host.store.values.set(host.environment, host.component, _LOST, lost | {"names": names})


def lost_volumes_condition(host: HostContext) -> list[ConditionStatus]:
    """For some days after a loss, a condition that names the volumes."""
    lost = host.store.values.get(host.environment, host.component, _LOST)
    if lost is None or not lost["names"] or time.time() > lost["time"] + REMINDER_SECONDS:
        return []
    texts = (f"volume {name} lost its data with {lost['machine']} and started empty" for name in lost["names"])
    return [ConditionStatus(TYPE, "True", "StartedEmpty", "; ".join(texts))]
