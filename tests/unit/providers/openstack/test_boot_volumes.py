"""The SDK's requests to Nova and Cinder for a server that boots from a volume, received by a local server."""

from __future__ import annotations

import json
import threading
from collections.abc import AsyncIterator, Iterator
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import SimpleNamespace
from typing import Any

import pytest
from keystoneauth1.noauth import NoAuth
from keystoneauth1.session import Session
from openstack.connection import Connection

from core.model.schema.providers import OpenStack
from core.providers.openstack.client.calls import Calls
from core.providers.openstack.compute.boot_volumes import MAX_POLLS, Volumes, boot_source
from core.providers.openstack.compute.server_creation import create_server
from core.providers.openstack.objects.listing import server_row
from core.providers.openstack.objects.names import IDENTITY, Marks
from core.support.errors import Transient, Trouble
from tests.unit.providers.openstack.fakes import MARKS, Report, sdk_server

# openstacksdk emits deprecation warnings about itself at every request.
pytestmark = [
    pytest.mark.filterwarnings(f"ignore::{kind}") for kind in ("DeprecationWarning", "PendingDeprecationWarning")
]

_VERSIONS = {
    "GET /compute/v2.1": {"id": "v2.1", "version": "2.90", "min_version": "2.1"},
    "GET /volume/v3": {"id": "v3.0", "version": "3.70", "min_version": "3.0"},
    "GET /network/v2.0": {"id": "v2.0"},
}


class Services(ThreadingHTTPServer):
    """A minimal Nova and Cinder that record requests. `volume` is the only volume."""

    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.sent: list[tuple[str, Any]] = []
        self.versions: dict[str, str] = {}
        self.volume: dict[str, Any] | None = None
        self.listing = 200

    def answer(self, line: str) -> tuple[int, Any]:
        """The status and body of the response to a request."""
        if line in _VERSIONS:
            url = f"http://127.0.0.1:{self.server_address[1]}{line.split()[1]}"
            return 200, {"version": _VERSIONS[line] | {"status": "CURRENT", "links": [{"rel": "self", "href": url}]}}
        if line == "POST /compute/v2.1/servers":
            return 202, {"server": {"id": "s-1", "status": "BUILD"}}
        if line == "GET /compute/v2.1/servers/s-1":
            return 200, {"server": {"id": "s-1", "status": "BUILD", "metadata": {IDENTITY: MARKS.identity}}}
        if line == "GET /network/v2.0/ports/p":
            return 200, {"port": {"id": "p", "description": MARKS.description}}
        if line == "GET /volume/v3/volumes/detail":
            return self.listing, {"volumes": []}
        if line == "GET /volume/v3/snapshots/detail":
            return 200, {"snapshots": []}
        if line == "GET /volume/v3/volumes/v-1":
            return (200, {"volume": self.volume}) if self.volume else (404, {"itemNotFound": {"message": "no volume"}})
        return (202, None) if line == "DELETE /volume/v3/volumes/v-1" else (404, None)


class _Handler(BaseHTTPRequestHandler):
    server: Services

    def log_message(self, format: str, *args: object) -> None:
        """Logs nothing, as the tests check `sent`."""

    def _serve(self) -> None:
        line = f"{self.command} {self.path.partition('?')[0]}"
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        self.server.versions[line] = self.headers.get("OpenStack-API-Version", "")
        self.server.sent.append((line, json.loads(body) if body else None))
        status, content = self.server.answer(line)
        text = b"" if content is None else json.dumps(content).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST = do_DELETE = _serve


@pytest.fixture
def services() -> Iterator[Services]:
    server = Services()
    thread = threading.Thread(target=server.serve_forever, args=(0.05,))
    thread.start()
    yield server
    server.shutdown()
    server.server_close()
    thread.join()


@pytest.fixture
async def calls(services: Services) -> AsyncIterator[Calls]:
    url = f"http://127.0.0.1:{services.server_address[1]}"

    def connect() -> Connection:
        return Connection(
            session=Session(auth=NoAuth()),
            compute_endpoint_override=f"{url}/compute/v2.1",
            block_storage_endpoint_override=f"{url}/volume/v3",
            network_endpoint_override=f"{url}/network/v2.0",
        )

    client = Calls(SimpleNamespace(cloud="c", connect=connect))
    yield client
    await client.close()


SERVER = server_row(sdk_server("kube-1", attached_volumes=[{"id": "v-1", "delete_on_termination": True}]))


async def test_nova_is_asked_for_a_volume_of_the_image_that_ends_with_the_server(
    services: Services, calls: Calls
) -> None:
    provider = OpenStack(cloud="c", boot_volume=40, volume_type="fast")
    await create_server(
        calls, MARKS, {"name": "n", "flavor_id": "f", "networks": [{"port": "p"}], **boot_source(provider, "i-1")}
    )
    (body,) = [body for line, body in services.sent if line.startswith("POST")]
    assert body["server"] == {
        "name": "n",
        "flavorRef": "f",
        "networks": [{"port": "p"}],
        "block_device_mapping_v2": [
            {
                "boot_index": 0,
                "uuid": "i-1",
                "source_type": "image",
                "destination_type": "volume",
                "volume_size": 40,
                "volume_type": "fast",
                "delete_on_termination": True,
            }
        ],
    }
    # Nova accepts a volume's type from microversion 2.67 on; source: its REST API version history.
    assert services.versions["POST /compute/v2.1/servers"] == "compute 2.90"


def volume(status: str, marks: Marks = MARKS) -> dict[str, Any]:
    return {"id": "v-1", "status": status, "metadata": marks.volume}


class Cinder:
    """A pause in which the volume changes to the next status; None means deleted."""

    def __init__(self, services: Services, *statuses: str | None) -> None:
        self.services = services
        self.statuses = list(statuses)

    async def __call__(self, seconds: float) -> None:
        status = self.statuses.pop(0)
        self.services.volume = volume(status) if status else None


async def test_a_volume_deleted_with_its_server_needs_no_action(services: Services, calls: Calls) -> None:
    await Volumes(calls, MARKS).ensure_deleted(SERVER, Report())
    assert not any(line.startswith("DELETE") for line, _ in services.sent)


async def test_a_volume_that_stayed_behind_is_removed_and_waited_for(services: Services, calls: Calls) -> None:
    services.volume = volume("available")
    report = Report()
    await Volumes(calls, MARKS, Cinder(services, "available", "deleting", None)).ensure_deleted(SERVER, report)
    assert [line for line, _ in services.sent if line.startswith("DELETE")] == ["DELETE /volume/v3/volumes/v-1"]
    assert report == ["removing volume v-1, left over from server lab-kube-1-g1-012345"]


async def test_a_volume_being_deleted_is_awaited(services: Services, calls: Calls) -> None:
    services.volume = volume("deleting")
    cinder = Cinder(services, "deleting", None)
    await Volumes(calls, MARKS, cinder).ensure_deleted(SERVER, Report())
    assert cinder.statuses == []
    assert not any(line.startswith("DELETE") for line, _ in services.sent)


async def test_a_volume_that_cannot_be_deleted_is_reported(services: Services, calls: Calls) -> None:
    services.volume = volume("error_deleting")
    with pytest.raises(Trouble, match=r"volume v-1 of server .*, which was deleted, is still error_deleting") as raised:
        await Volumes(calls, MARKS, Cinder(services, *["error_deleting"] * MAX_POLLS)).ensure_deleted(SERVER, Report())
    assert not isinstance(raised.value, Transient), "another attempt would not look for it"


async def test_a_volume_without_our_mark_stays_whoever_had_it(services: Services, calls: Calls) -> None:
    services.volume = volume("available", replace(MARKS, identity="b" * 12))
    report = Report()
    await Volumes(calls, MARKS).ensure_deleted(SERVER, report)
    assert report == ["volume v-1 of server lab-kube-1-g1-012345 does not belong to the environment and is kept"]
    assert not any(line.startswith("DELETE") for line, _ in services.sent)


@pytest.mark.parametrize("status", [403, 400])
async def test_removal_needs_the_volume_service_only_with_boot_volumes(
    services: Services, calls: Calls, status: int
) -> None:
    services.listing = status
    report = Report()
    await Volumes(calls, MARKS).delete_leftovers(report, used=False)
    assert [line.partition(":")[0] for line in report] == ["leftover volumes were not checked"]
    with pytest.raises(Trouble, match="not allowed" if status == 403 else "it answers 400"):
        await Volumes(calls, MARKS).delete_leftovers(report, used=True)
