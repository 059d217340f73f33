"""What opening a context imports, and how a faulty one is explained."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from core.kube.client.api import Cluster
from core.kube.client.kubeconfig import resolve_context
from core.support.errors import Trouble
from tests.unit.kube.conftest import kubeconfig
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


def _config(cluster: dict[str, Any], user: dict[str, Any]) -> dict[str, Any]:
    entries = {"clusters": [{"name": "alpha", "cluster": cluster}], "users": [{"name": "admin", "user": user}]}
    return kubeconfig("") | entries


def test_only_aiohttp_is_imported_and_in_a_thread() -> None:
    command = [sys.executable, "-c", _SCRIPT, json.dumps(_config(_SERVER, {"username": "kim", "password": "s3cret"}))]
    output = subprocess.run(command, capture_output=True, text=True, timeout=60, check=True).stdout
    assert output == "aiohttp thread\n"


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"current-context": "other"}, "it has no context 'other'"),
        ({"users": []}, "names the user 'admin', who does not exist"),
        (_config(_SERVER | {"certificate-authority": "missing"}, {}), "certificate-authority .*missing does not exist"),
        (_config(_SERVER | {"certificate-authority-data": "x"}, {}), "certificate-authority-data is not base64"),
        (_config(_SERVER, {"token": "s3\ncret"}), "a line break or control character, in the header authorization"),
    ],
)
async def test_a_faulty_kubeconfig_is_explained(changes: dict[str, Any], reason: str) -> None:
    async with Cluster(_config(_SERVER, {}) | changes, "alpha") as cluster:
        with pytest.raises(Trouble, match=reason):
            await cluster.get(PODS)


def test_an_environments_kubeconfig_needs_no_working_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    tmp_path.rmdir()
    assert resolve_context(_config(_SERVER, {}), "alpha").server == _SERVER["server"]
