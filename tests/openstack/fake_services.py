"""Fakes of Cinder and Octavia in the real Keystone's catalog: they list what a test gives them, and delete it.

Source of the answers' form: https://docs.openstack.org/api-ref/, "Block Storage API V3" and "Octavia API v2".
"""

from __future__ import annotations

import json
import threading
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

Objects = dict[str, list[dict[str, Any]]]

_LISTS = {"os-availability-zone": "availabilityZoneInfo", "detail": "volumes", "loadbalancers": "loadbalancers"}


@contextmanager
def in_catalog(admin: Any) -> Iterator[Objects]:
    """Gives the lists that the services answer with, by their key in the answer."""
    objects: Objects = {key: [] for key in _LISTS.values()}
    with ExitStack() as stack:
        for kind, version in (("block-storage", "v3"), ("load-balancer", "v2")):
            server = stack.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), _handler(objects, version)))
            threading.Thread(target=server.serve_forever, daemon=True).start()
            stack.callback(server.shutdown)
            service = admin.identity.create_service(name=kind, type=kind)
            stack.callback(admin.identity.delete_service, service)
            url = f"http://127.0.0.1:{server.server_port}/{version}"
            admin.identity.create_endpoint(service_id=service.id, interface="public", url=url, region_id="RegionOne")
        yield objects


def _handler(objects: Objects, version: str) -> type[BaseHTTPRequestHandler]:
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            key = _LISTS.get(self.path.partition("?")[0].rpartition("/")[2])
            link = {"rel": "self", "href": f"http://{self.headers['Host']}/{version}"}
            versions = [{"id": f"{version}.0", "status": "CURRENT", "links": [link]}]
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps({key: objects[key]} if key else {"versions": versions}).encode())

        def do_DELETE(self) -> None:
            id, _, query = self.path.rpartition("/")[2].partition("?")
            if query.lower() == "cascade=true":
                objects["loadbalancers"] = [balancer for balancer in objects["loadbalancers"] if balancer["id"] != id]
            self.send_response(204 if query else 400)
            self.end_headers()

    return Handler
