"""The imports that creating a client causes."""

from __future__ import annotations

import json
import subprocess
import sys

from tests.unit.kube.conftest import kubeconfig

_SCRIPT = """
import asyncio, json, sys, threading
from importlib.abc import MetaPathFinder
from core.kube.client.kubeconfig import open_client

class Noting(MetaPathFinder):
    def find_spec(self, name, path, target=None):
        if name.partition(".")[0] in ("kubernetes_asyncio", "aiohttp"):
            print(name, threading.current_thread() is threading.main_thread())

async def main():
    sys.meta_path.insert(0, Noting())
    client = await open_client(json.loads(sys.argv[1]), "alpha")
    await client.close()

asyncio.run(main())
"""


def test_the_library_is_imported_in_a_thread() -> None:
    command = [sys.executable, "-c", _SCRIPT, json.dumps(kubeconfig("http://127.0.0.1:1"))]
    said = subprocess.run(command, capture_output=True, text=True, timeout=60, check=True)
    imported = dict(line.split() for line in said.stdout.splitlines())
    assert {"kubernetes_asyncio", "kubernetes_asyncio.config.kube_config", "aiohttp"} <= imported.keys()
    assert [name for name, in_the_loop in imported.items() if in_the_loop == "True"] == []
    assert len([name for name in imported if name.startswith("kubernetes_asyncio.client.")]) < 10


def test_the_rest_of_the_library_is_imported_on_demand() -> None:
    script = """
from core.kube.client.library import load_library
load_library()
from kubernetes_asyncio.client import ApiClient, CoreV1Api, models
import kubernetes_asyncio
print(CoreV1Api.__name__, models.V1Pod(kind="Pod").kind, kubernetes_asyncio.watch.Watch.__name__)
"""
    said = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, timeout=60, check=True)
    assert said.stdout.split() == ["CoreV1Api", "Pod", "Watch"]
