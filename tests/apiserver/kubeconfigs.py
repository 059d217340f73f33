"""A kubeconfig as people have them: several clusters and several kinds of credentials."""

from __future__ import annotations

import asyncio
import json
import stat
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from pathlib import Path
from typing import Any

import yaml

from core.cluster.spec.pki import Leaf, Pki
from tests.apiserver.servers import user_of

AWAY = {"server": "https://127.0.0.1:1"}
"""Nothing listens on this port."""

_PLUGIN = """\
#!{python}
import json
print(json.dumps({{"apiVersion": "client.authentication.k8s.io/v1", "kind": "ExecCredential", "status": {status}}}))
"""


def write_kubeconfig(directory: Path, config: dict[str, Any], proxy: str) -> Path:
    """Contexts of a real cluster (administrator, plug-in, proxy, editor), and one whose cluster is away."""
    cluster, admin = config["clusters"][0]["cluster"], config["users"][0]["user"]
    pki = Pki(directory)
    pki.issue(Leaf("editor", "ca", "kim", "people"))
    clusters = {"real": cluster, "proxied": cluster | {"proxy-url": proxy}, "away": AWAY}
    plugin = {"apiVersion": "client.authentication.k8s.io/v1", "command": "./login", "interactiveMode": "Never"}
    users = {"admin": admin, "plugin": {"exec": plugin}, "kim": user_of(pki, "editor")}
    contexts = {
        "admin": ("real", "admin", ""),
        "plugin": ("real", "plugin", ""),
        "proxied": ("proxied", "admin", ""),
        "kim": ("real", "kim", "payments"),
        "away": ("away", "admin", ""),
    }
    _write_plugin(directory / "login", pki)
    path = directory / "contexts"
    path.write_text(
        yaml.safe_dump(
            {
                "current-context": "kim",
                "clusters": [{"name": name, "cluster": entry} for name, entry in clusters.items()],
                "users": [{"name": name, "user": entry} for name, entry in users.items()],
                "contexts": [
                    {"name": name, "context": {"cluster": of, "user": user, "namespace": namespace}}
                    for name, (of, user, namespace) in contexts.items()
                ],
            }
        )
    )
    return path


def _write_plugin(path: Path, pki: Pki) -> None:
    """A plug-in that brings a certificate, as some do; the path in the kubeconfig is relative."""
    pair = pki.pair("admin")
    status = {"clientCertificateData": pair.certificate.decode(), "clientKeyData": pair.key.decode()}
    path.write_text(_PLUGIN.format(python=sys.executable, status=json.dumps(status)))
    path.chmod(path.stat().st_mode | stat.S_IXUSR)


@asynccontextmanager
async def http_proxy() -> AsyncIterator[tuple[str, list[str]]]:
    """A proxy that only tunnels: its address, and the places it was asked for."""
    targets: list[str] = []

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        header = (await reader.readuntil(b"\r\n\r\n")).decode()
        targets.append(header.split()[1])
        host, _, port = targets[-1].rpartition(":")
        far_reader, far_writer = await asyncio.open_connection(host, int(port))
        writer.write(b"HTTP/1.1 200 OK\r\n\r\n")
        await asyncio.gather(_copy(reader, far_writer), _copy(far_reader, writer))

    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    port = server.sockets[0].getsockname()[1]
    try:
        yield f"http://127.0.0.1:{port}", targets
    finally:
        server.close()


async def _copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with suppress(ConnectionError):
        while data := await reader.read(65536):
            writer.write(data)
            await writer.drain()
    writer.close()
