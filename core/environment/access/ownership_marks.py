"""The ownership marks that this home puts on an environment's machines."""

from __future__ import annotations

import socket
from functools import partial

from core.cluster.spec.key_rotation import FIRST_AUTHORITY
from core.environment.access.cleanup import clean_up_machine
from core.machines.ssh.connections import Connections
from core.providers.marks import Mark, fingerprint
from core.providers.ownership import Ownership
from core.store.home import home_identity
from core.store.keys import keys_directory, read_private
from core.store.store import Store

IMPORT_COUNT, EXPORTED = "term", "exported"
"""Environment-wide keys in the store: how often it was imported into another home, and whether it was exported."""


def ownership_of(store: Store, environment: str, connections: Connections, taken: frozenset[str]) -> Ownership:
    """The ownership check of an environment; `taken` are the names of machines to take over."""

    def is_recorded(machine: str) -> bool:
        record = store.machines.get(environment, machine)
        return record is not None and record.address is not None

    return Ownership(partial(_mark, store, environment), is_recorded, partial(clean_up_machine, connections), taken)


def _mark(store: Store, environment: str, component: str, machine: str) -> Mark:
    """This environment's mark for a machine; without a fingerprint until the cluster has an authority."""
    keys = keys_directory(store.home, environment) / "clusters" / component
    authority = read_private(keys / FIRST_AUTHORITY) or read_private(keys / "ca.crt")
    authority_fingerprint = fingerprint(authority) if authority else ""
    import_count = int(store.values.get(environment, "", IMPORT_COUNT, 0))
    return Mark(
        home_identity(store.home),
        home_location(store),
        environment,
        component,
        machine,
        authority_fingerprint,
        import_count,
    )


def home_location(store: Store) -> str:
    """The user, computer and directory of a home."""
    return f"{store.system_user}@{socket.gethostname()}:{store.home}"
