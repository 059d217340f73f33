"""Records which data is in which backup, and says for each volume how old its newest copy is."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence

import msgspec

from core.api.status import DataStatus
from core.environment.backups.scheduled.machine_status import Statuses
from core.environment.backups.scheduled.savers import savers
from core.environment.backups.volume_index import Contents, Data, Volume
from core.environment.context import EnvironmentContext
from core.store.store import Store
from core.support.decodable import decodable

_KEY, _RESTORED = "saved-data", "restored-data"


class _Record(msgspec.Struct, frozen=True):
    """A component's data as of its newest backup, at `time`; `saved` has the time of each copy by `_identity`."""

    time: float = 0
    data: list[Data] = []
    saved: dict[str, float] = {}


def _read(store: Store, environment: str, component: str) -> _Record:
    return msgspec.convert(store.values.get(environment, component, _KEY, {}), decodable(_Record))


def _write(store: Store, environment: str, component: str, record: _Record) -> None:
    store.values.set(environment, component, _KEY, msgspec.to_builtins(record))


def _identity(data: Data) -> str:
    """A claim that was deleted and made again has another uid."""
    return f"{data.volume.name} {data.uid}"


def record_contents(store: Store, environment: str, contents: Contents, time: float) -> None:
    """Record what a backup of this time has, and what else there was."""
    for component in contents.components:
        record = _read(store, environment, component)
        if time > record.time:
            data = [each for each in contents.data if each.volume.component == component]
            existing = set(map(_identity, data))
            record = _Record(time, data, {key: saved for key, saved in record.saved.items() if key in existing})
        for key in (_identity(each) for each in contents.saved if each.volume.component == component):
            record.saved[key] = max(time, record.saved.get(key, 0))
        _write(store, environment, component, record)


def record_restored(store: Store, environment: str, times: Mapping[Volume, int]) -> None:
    """Record the times of the copies in a restored scheduled backup, which a new machine does not know yet."""
    for component in {volume.component for volume in times}:
        own = {volume.name: time for volume, time in times.items() if volume.component == component}
        store.values.set(environment, component, _RESTORED, own)


def forget_backups(store: Store, environment: str, components: Collection[str], times: Collection[float]) -> None:
    """Forget the copies in the backups of these times, which have been deleted."""
    for component in components:
        record = _read(store, environment, component)
        if (kept := {key: saved for key, saved in record.saved.items() if saved not in times}) != record.saved:
            _write(store, environment, component, _Record(record.time, record.data, kept))


def last_listed(store: Store, environment: str, component: str) -> Sequence[Data]:
    """The data that a component had at its newest backup."""
    return _read(store, environment, component).data


def with_ages(context: EnvironmentContext, data: Sequence[Data], statuses: Statuses) -> Iterator[DataStatus]:
    """The data of one component with its newest copy, in a file or in the scheduled backups of these machines."""
    if not data:
        return
    component = data[0].volume.component
    in_files = _read(context.store, context.name, component).saved
    expected = {node.name for site, node in savers(context) if site.component == component}
    machines = [status for name, status in statuses.items() if status and name in expected]
    known = [context.store.values.get(context.name, component, _RESTORED, {}), *(each.volumes for each in machines)]
    for each in data:
        volume, silent = each.volume, expected - statuses.keys()
        # Machines know a claim only by its name, so a copy from before its creation is a namesake's.
        scheduled = [time for times in known if (time := times.get(volume.name, 0)) > each.created]
        reasons = [machine.omitted[volume.name] for machine in machines if volume.name in machine.omitted]
        saved, reason = max([in_files.get(_identity(each), 0), *scheduled]), each.obstacle or next(iter(reasons), "")
        may_be_newer = not each.obstacle and (volume.machine in silent if volume.machine else bool(silent))
        yield DataStatus(volume.kind, volume.name, volume.machine, saved or None, reason, may_be_newer)
