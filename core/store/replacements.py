"""Requests to replace machines, stored until the replacements exist."""

from __future__ import annotations

from core.store.machines import MachineRecord
from core.store.store import Store

_KEY = "replaced"


def pending_replacements(
    store: Store, environment: str, component: str, unsaved: MachineRecord | None = None
) -> dict[str, list[str | None]]:
    """The identities of a component's machines to replace, by name; `unsaved` is a request not stored yet."""
    stored = dict(store.values.get(environment, component, _KEY, {}))
    return stored | {unsaved.name: _identity(unsaved)} if unsaved and unsaved.component == component else stored


def is_replacement_pending(store: Store, record: MachineRecord) -> bool:
    """Whether this is a machine that must be replaced, rather than its replacement."""
    return pending_replacements(store, record.environment, record.component).get(record.name) == _identity(record)


def request_replacement(store: Store, record: MachineRecord) -> None:
    """Record that this machine must be replaced, even if the current run fails."""
    pending = pending_replacements(store, record.environment, record.component, record)
    store.values.set(record.environment, record.component, _KEY, pending)


def clear_replacement(store: Store, environment: str, component: str, name: str) -> None:
    """Delete a request, because it was fulfilled or refused."""
    pending = pending_replacements(store, environment, component)
    if pending.pop(name, None):
        store.values.set(environment, component, _KEY, pending)


def _identity(record: MachineRecord) -> list[str | None]:
    """What distinguishes a machine from its replacement: the host key in a cloud, the host in an inventory."""
    return [record.cloud_id, record.host_key]
