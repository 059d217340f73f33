"""Cinder and Octavia, which join a running testbed only for the tests that need them.

Their APIs, Cinder's scheduler and volume manager, and Octavia's worker with the provider amphora are the real ones.
No volume has data and no amphora exists, but a load balancer has real ports and a real security group in Neutron.
"""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from typing import Any

from tests.openstack.testbed import configuration, schemas
from tests.openstack.testbed.place import PORTS, Place
from tests.openstack.testbed.processes import answers_http
from tests.openstack.testbed.services import Testbed

_CATALOGUE = {"cinder": ("block-storage", "/v3"), "octavia": ("load-balancer", "")}
"""The type and the API's path of each service."""

_DAEMONS = ("cinder-scheduler", "cinder-volume", "octavia-worker")


@contextmanager
def cinder_and_octavia(bed: Testbed) -> Iterator[None]:
    """Both services run and are in the catalogue until the end of the block."""
    with ExitStack() as stack:
        admin = stack.enter_context(bed.connect("testbed-admin"))
        with ThreadPoolExecutor() as together:
            list(together.map(lambda prepare: prepare(bed.place), (_prepare_cinder, _prepare_octavia)))
        for name in _CATALOGUE:
            _register(bed.place, admin.identity, name, stack)
        for name in (*_CATALOGUE, *_DAEMONS):
            (bed.start_api if name in _CATALOGUE else bed.start_daemon)(name)
            stack.callback(bed.processes.stop, name, 2)
        _wait(bed)
        yield


def _prepare_cinder(place: Place) -> None:
    schemas.create_database(place, "cinder")
    schemas.manage(place, "cinder", [f"{place.bin}/cinder-manage", configuration.option(place, "cinder"), "db", "sync"])


def _prepare_octavia(place: Place) -> None:
    schemas.create_database(place, "octavia")
    command = [f"{place.bin}/octavia-db-manage", configuration.option(place, "octavia"), "upgrade", "head"]
    schemas.manage(place, "octavia", command)
    # The worker issues a certificate for each amphora.
    files = ["-keyout", f"{place.etc}/octavia/ca.key", "-out", f"{place.etc}/octavia/ca.crt"]
    schemas.manage(place, "octavia", ["openssl", "req", "-x509", "-nodes", "-subj", "/CN=amphorae", *files])


def _register(place: Place, identity: Any, name: str, stack: ExitStack) -> None:
    """A service's user and endpoints, until the stack ends."""
    user = identity.create_user(name=name, password=place.password, domain_id="default")
    stack.callback(identity.delete_user, user)
    for role in ("admin", "service"):
        identity.assign_project_role_to_user(identity.find_project("service"), user, identity.find_role(role))
    kind, path = _CATALOGUE[name]
    service = identity.create_service(name=name, type=kind)
    stack.callback(identity.delete_service, service)
    for interface in ("public", "internal"):
        url = place.url(name) + path
        identity.create_endpoint(service_id=service.id, interface=interface, url=url, region_id="RegionOne")


def _wait(bed: Testbed) -> None:
    """The scheduler must know the storage, and a request to Octavia is lost unless its worker listens."""
    for name in _CATALOGUE:
        bed.processes.wait(name, lambda name=name: answers_http(PORTS[name]))
    with bed.connect("testbed-admin") as admin:
        bed.processes.wait("cinder-scheduler", lambda: len(list(admin.block_storage.services())) == 2)
        bed.processes.wait("cinder-volume", lambda: any(admin.block_storage.backend_pools()))
    bed.processes.wait("octavia-worker", lambda: "Starting V2 consumer" in _log(bed, "octavia-worker"))


def _log(bed: Testbed, name: str) -> str:
    return (bed.place.log / f"{name}.log").read_text(errors="replace")
