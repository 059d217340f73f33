"""Which contexts need kubernetes-asyncio, and that the others get the settings that it would give them."""

from __future__ import annotations

import base64
import json
import subprocess
import sys
from itertools import product
from pathlib import Path
from typing import Any

import pytest

from core.kube.client.api import Cluster
from core.kube.client.kubeconfig import client_settings, loaded_settings, static_settings
from core.support.errors import Trouble
from tests.unit.kube.conftest import kubeconfig
from tests.unit.kube.fake_api import FakeApi
from tests.unit.kube.samples import PODS

_SCRIPT = """
import asyncio, json, sys, threading
from importlib.abc import MetaPathFinder
from core.kube.client.http_client import open_client

class Recorder(MetaPathFinder):
    def find_spec(self, name, path, target=None):
        if name in ("kubernetes_asyncio", "aiohttp"):
            print(name, "loop" if threading.current_thread() is threading.main_thread() else "thread")

async def main():
    sys.meta_path.insert(0, Recorder())
    client = await open_client(json.loads(sys.argv[1]), "alpha")
    await client.close()

asyncio.run(main())
"""

_SERVER = {"server": "https://127.0.0.1:1"}
_CLUSTERS: tuple[dict[str, Any], ...] = (
    _SERVER,
    {"server": "http://127.0.0.1:1/", "certificate-authority": "missing"},
    {"server": "https://127.0.0.1:1/prefix/", "certificate-authority": "pki/../ca"},
    _SERVER | {"insecure-skip-tls-verify": True},
    _SERVER | {"insecure-skip-tls-verify": False, "tls-server-name": "kubernetes"},
    _SERVER | {"proxy-url": "socks5://127.0.0.1:2", "extensions": [{"name": "any"}]},
)
_USERS: tuple[dict[str, Any], ...] = (
    {},
    {"token": ""},
    {"token": "s3cret", "as": "kim"},
    {"client-certificate": "cert", "client-key": "./key"},
    {"client-certificate": "cert", "token": 12345},
)
_ID_TOKEN = f"e30.{base64.b64encode(json.dumps({'exp': 2**33}).encode()).decode().rstrip('=')}.e30"


def _config(cluster: dict[str, Any], user: dict[str, Any]) -> dict[str, Any]:
    entries = {"clusters": [{"name": "alpha", "cluster": cluster}], "users": [{"name": "admin", "user": user}]}
    return kubeconfig("") | entries


@pytest.mark.parametrize(
    ("user", "imports"),
    [
        ({"token": "s3cret"}, {"aiohttp": "thread"}),
        ({"username": "kim", "password": "s3cret"}, {"aiohttp": "thread", "kubernetes_asyncio": "thread"}),
    ],
)
def test_libraries_are_imported_in_a_thread_and_only_if_needed(user: dict[str, str], imports: dict[str, str]) -> None:
    command = [sys.executable, "-c", _SCRIPT, json.dumps(_config(_SERVER, user))]
    output = subprocess.run(command, capture_output=True, text=True, timeout=60, check=True).stdout
    assert dict(line.split() for line in output.splitlines()) == imports


async def test_static_settings_are_those_of_the_library(tmp_path: Path) -> None:
    for name in ("ca", "cert", "key"):
        (tmp_path / name).touch()
    for cluster, user, context in product(_CLUSTERS, _USERS, (None, "alpha")):
        config = _config(cluster, user)
        assert static_settings(config, context, tmp_path) == await loaded_settings(config, context, tmp_path), config


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"current-context": "other"}, "Expected object with name other"),
        ({"current-context": None}, "Expected key current-context"),
        ({"clusters": [{"name": "alpha", "cluster": _SERVER}] * 2}, "Expected only one object with name alpha"),
        ({"users": [{"user": {}}]}, "to have 'name' key"),
        (_config(_SERVER | {"certificate-authority": "missing"}, {}), "File does not exists"),
        (_config(_SERVER | {"proxy-url": None}, {}), "Expected key proxy-url"),
    ],
)
async def test_the_library_explains_a_faulty_kubeconfig(changes: dict[str, Any], reason: str) -> None:
    with pytest.raises(Trouble, match=f"the kubeconfig cannot be used: .*{reason}"):
        async with client_settings(_config(_SERVER, {}) | changes, "alpha"):
            pass


@pytest.mark.parametrize(
    ("user", "header"),
    [
        ({"username": "kim", "password": "s3cret"}, "Basic a2ltOnMzY3JldA=="),
        ({"auth-provider": {"name": "oidc", "config": {"id-token": _ID_TOKEN}}}, f"Bearer {_ID_TOKEN}"),
        ({"auth-provider": {"name": "gcp", "config": {"access-token": "s3cret"}}}, "Bearer s3cret"),
    ],
    ids=["password", "oidc", "gcp"],
)
@pytest.mark.filterwarnings("ignore:datetime.datetime.utc:DeprecationWarning")
async def test_the_library_logs_in(api: FakeApi, cluster: Cluster, user: dict[str, Any], header: str) -> None:
    async with Cluster(_config({"server": await cluster.url()}, user), "alpha") as logged_in:
        await logged_in.get(f"{PODS}/web")
    assert (api.headers[-1].getall("Authorization"), api.headers[-1]["User-Agent"]) == ([header], "gondolier")
