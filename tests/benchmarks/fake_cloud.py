"""A fake OpenStack cloud with the calls that the provider needs, which takes hardly any processor time.

    python -m tests.benchmarks.fake_cloud ANSWER BOOT

answers each request after ANSWER seconds, has a server running BOOT seconds after it was made, and prints its port.
"""

from __future__ import annotations

import asyncio
import subprocess
import sys
import time
import uuid
from collections import defaultdict
from collections.abc import Awaitable, Callable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import yaml
from aiohttp import web

Row = dict[str, Any]

_VERSIONS = {
    "identity": ("v3.14", "v3"),
    "compute": ("v2.1", "v2.1"),
    "image": ("v2.9", "v2"),
    "network": ("v2.0",) * 2,
}
"""Each service's version, and its part of a path."""

_ROWS: Mapping[str, Row] = {
    "flavors": {"id": "1", "name": "m1.small", "vcpus": 1, "ram": 2048, "disk": 20},
    "images": {"id": "debian", "name": "debian-12", "status": "active"},
    "networks": {"id": "public", "name": "public", "router:external": True, "mtu": 1500, "description": "", "tags": []},
}
"""What there is from the beginning, one of each kind."""

_EXACT = ("description", "device_owner", "id", "name", "network_id")
"""The filters that are honoured, beside whether a network is external."""


class FakeCloud:
    """The cloud's objects by kind, as the API spells both."""

    def __init__(self, boot: float) -> None:
        self._boot = boot
        self._rows: defaultdict[str, dict[str, Row]] = defaultdict(dict)
        for kind, row in _ROWS.items():
            self._rows[kind][row["id"]] = dict(row)

    def routes(self) -> list[web.RouteDef]:
        """What it answers; of two that fit the first does."""
        return [
            web.post("/identity/v3/auth/tokens", self._token),
            web.get("/compute/v2.1/servers{detail:(/detail)?}", self._servers),
            web.post("/compute/v2.1/servers", self._boot_server),
            web.get("/compute/v2.1/flavors/detail", self._list),
            web.get("/image/v2/images", self._list),
            web.get("/network/v2.0/{kind}", self._list),
            web.post("/{service}/{version}/{kind}", self._create),
            web.put("/network/v2.0/routers/{id}/add_router_interface", self._join),
            web.put("/network/v2.0/routers/{id}/remove_router_interface", self._part),
            web.put("/network/v2.0/{kind}/{id}/tags", self._tag),
            web.get("/compute/v2.1/os-server-groups", self._list),
            web.get("/{service}/{version}/{kind}/{id}", self._show),
            web.delete("/{service}/{version}/{kind}/{id}", self._delete),
            web.get("/{service}{rest:.*}", self._version),
        ]

    async def _token(self, request: web.Request) -> web.Response:
        here = f"http://{request.host}"
        catalogue = [
            {"type": name, "name": name, "id": name, "endpoints": [_endpoint(name, f"{here}/{name}{path}")]}
            for name, path in (("identity", "/v3"), ("compute", "/v2.1"), ("network", ""), ("image", ""))
        ]
        domain = {"id": "default", "name": "Default"}
        token = {
            "methods": ["password"],
            "issued_at": "2026-01-01T00:00:00.000000Z",
            "expires_at": "2099-01-01T00:00:00.000000Z",
            "user": {"id": "user", "name": "user", "domain": domain},
            "project": {"id": "demo", "name": "demo", "domain": domain},
            "roles": [],
            "catalog": catalogue,
        }
        return web.json_response({"token": token}, status=201, headers={"X-Subject-Token": "token"})

    async def _version(self, request: web.Request) -> web.Response:
        """What a service says of its versions: one for a path that names it, else the list."""
        service = request.match_info["service"]
        version, part = _VERSIONS[service]
        link = {"rel": "self", "href": f"http://{request.host}/{service}/{part}/"}
        description = {"id": version, "status": "CURRENT", "links": [link], "version": "", "min_version": ""}
        if service == "compute":
            description |= {"version": "2.96", "min_version": "2.1"}
        is_specific = part in request.match_info["rest"]
        return web.json_response({"version": description} if is_specific else {"versions": [description]})

    async def _list(self, request: web.Request) -> web.Response:
        kind = _kind(request)
        rows = [row for row in self._rows[kind].values() if _fits(row, request)]
        return web.json_response({_spelled(kind): rows})

    async def _servers(self, request: web.Request) -> web.Response:
        for row in self._rows["servers"].values():
            if row["status"] == "BUILD" and time.monotonic() - row["began"] >= self._boot:
                row |= {"status": "ACTIVE", "OS-SRV-USG:launched_at": "2026-01-01T00:00:00.000000"}
        status = request.query.get("status")
        rows = [row for row in self._rows["servers"].values() if status in (None, row["status"])]
        return web.json_response({"servers": rows})

    async def _boot_server(self, request: web.Request) -> web.Response:
        body = (await request.json())["server"]
        row = {key: body.get(key) for key in ("name", "metadata", "tags")}
        row |= {"id": _new_id(), "status": "BUILD", "created": "2026-01-01T00:00:00Z", "began": time.monotonic()}
        self._rows["servers"][row["id"]] = row
        self._rows["ports"][body["networks"][0]["port"]]["device_id"] = row["id"]
        return web.json_response({"server": {"id": row["id"], "links": []}}, status=202)

    async def _create(self, request: web.Request) -> web.Response:
        """Make an object, or several that came in one request."""
        kind = _kind(request)
        ((key, body),) = (await request.json()).items()
        created = [self._made(kind, fields) for fields in (body if isinstance(body, list) else [body])]
        return web.json_response({key: created if isinstance(body, list) else created[0]}, status=201)

    def _made(self, kind: str, body: Row) -> Row:
        row = body | {"id": _new_id(), "tags": []}
        self._rows[kind][row["id"]] = row
        number = len(self._rows[kind]) + 10
        if kind == "ports":
            row |= {"fixed_ips": [{"subnet_id": "", "ip_address": f"10.76.0.{number}"}], "device_id": ""}
        elif kind == "floatingips":
            row["floating_ip_address"] = f"10.88.0.{number}"
        elif kind == "security-groups":
            row["security_group_rules"] = []
        elif kind == "security-group-rules":
            self._rows["security-groups"][row["security_group_id"]]["security_group_rules"].append(row)
        return row

    async def _join(self, request: web.Request) -> web.Response:
        subnet = self._rows["subnets"][(await request.json())["subnet_id"]]
        interface = {"network_id": subnet["network_id"], "device_owner": "network:router_interface", "description": ""}
        port = self._made("ports", interface)
        port["device_id"] = request.match_info["id"]
        return web.json_response({"port_id": port["id"]})

    async def _part(self, request: web.Request) -> web.Response:
        port = (await request.json())["port_id"]
        self._rows["ports"].pop(port, None)
        return web.json_response({"port_id": port})

    async def _tag(self, request: web.Request) -> web.Response:
        tags = (await request.json())["tags"]
        self._rows[_kind(request)][request.match_info["id"]]["tags"] = tags
        return web.json_response({"tags": tags})

    async def _show(self, request: web.Request) -> web.Response:
        kind = _kind(request)
        row = self._rows[kind].get(request.match_info["id"])
        return web.json_response({_spelled(kind).removesuffix("s"): row}, status=200 if row else 404)

    async def _delete(self, request: web.Request) -> web.Response:
        self._rows[_kind(request)].pop(request.match_info["id"], None)
        return web.Response(status=204)


def _endpoint(name: str, url: str) -> Row:
    return {"id": name, "interface": "public", "region": "here", "region_id": "here", "url": url}


def _new_id() -> str:
    return uuid.uuid4().hex


def _kind(request: web.Request) -> str:
    """The part of the path that says what is asked about."""
    return request.path.split("/")[3]


def _spelled(kind: str) -> str:
    """A kind as bodies have it."""
    return kind.removeprefix("os-").replace("-", "_")


def _fits(row: Row, request: web.Request) -> bool:
    query = request.query
    outside = "router:external" not in query or bool(row.get("router:external"))
    return outside and all(str(row.get(key)) in query.getall(key) for key in _EXACT if key in query)


def _late(seconds: float) -> Callable[..., Awaitable[web.StreamResponse]]:
    """Answers after a while, as over a network and from services that have processors of their own."""

    @web.middleware
    async def late(request: web.Request, handler: Any) -> web.StreamResponse:
        await asyncio.sleep(seconds)
        answer: web.StreamResponse = await handler(request)
        return answer

    return late


@contextmanager
def serving_fake_cloud(answer: float, boot: float, clouds: Path) -> Iterator[None]:
    """A fake cloud in a process of its own until the block ends; `clouds` is written: its cloud is `testbed`."""
    command = [sys.executable, "-m", "tests.benchmarks.fake_cloud", str(answer), str(boot)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        try:
            assert process.stdout is not None
            url = f"http://127.0.0.1:{int(process.stdout.readline())}/identity/v3"
            domains = {"user_domain_name": "Default", "project_domain_name": "Default"}
            auth = {"auth_url": url, "username": "user", "password": "-", "project_name": "demo"} | domains
            clouds.write_text(yaml.safe_dump({"clouds": {"testbed": {"auth": auth, "region_name": "here"}}}))
            yield
        finally:
            process.terminate()


async def main(answer: float, boot: float) -> None:
    """Serve until the process is ended."""
    app = web.Application(middlewares=[_late(answer)])
    app.add_routes(FakeCloud(boot).routes())
    runner = web.AppRunner(app, access_log=None)
    await runner.setup()
    site = web.TCPSite(runner, "127.0.0.1", 0)
    await site.start()
    print(runner.addresses[0][1], flush=True)
    await asyncio.Event().wait()


if __name__ == "__main__":
    asyncio.run(main(*map(float, sys.argv[1:3])))
