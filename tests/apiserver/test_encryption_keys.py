"""A real snapshot names its keys, and a real API server reads with a borrowed key that has the name of its own."""

from __future__ import annotations

import asyncio
import gzip
import io
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from core.cluster.encryption.snapshot_keys import RequiredKeys, required_keys
from core.cluster.encryption.snapshot_label import SnapshotLabel
from core.cluster.etcd.snapshots import is_intact
from core.cluster.spec.keyring import ENCRYPTION, Keyring, new_key
from core.kube.client.api import Cluster
from tests.apiserver.servers import ADDRESS, _answers, _api_server, _etcd, _keys, _kubeconfig, _process
from tests.mirror.build import programs_of
from tests.ports import free_port

SECRETS = "/api/v1/namespaces/default/secrets"


class Servers:
    """An etcd that stays, and an API server that is started anew for each configuration."""

    def __init__(self, directory: Path) -> None:
        self.directory, self.ports = directory, [free_port() for _ in range(3)]
        self.config = _kubeconfig(_keys(directory), self.ports[2])

    @contextmanager
    def api_server(self) -> Iterator[None]:
        flag = f"--encryption-provider-config={self.directory / ENCRYPTION}"
        with _process(self.directory, [*_api_server(self.directory, self.ports, "kubernetes"), flag]):
            asyncio.run(_answers(self.config))
            yield

    def ask(self, method: str, *arguments: Any) -> Any:
        async def work() -> Any:
            async with Cluster(self.config, "real") as api:
                return await getattr(api, method)(*arguments)

        return asyncio.run(work())

    def snapshot(self) -> bytes:
        """A snapshot as the home has it, but without a label."""
        file, endpoint = self.directory / "snapshot.db", f"--endpoints=http://{ADDRESS}:{self.ports[0]}"
        subprocess.run([programs_of("etcd") / "etcdctl", endpoint, "snapshot", "save", file], check=True)
        return gzip.compress(file.read_bytes())


@pytest.mark.timeout(600)
def test_a_secret_is_reencrypted_from_a_borrowed_key_to_one_of_the_same_name(tmp_path: Path) -> None:
    servers, keyring, former, present = Servers(tmp_path), Keyring(tmp_path), new_key(1), new_key(1)
    with _process(tmp_path, _etcd(tmp_path, servers.ports)):
        keyring.configure([former])
        with servers.api_server():
            servers.ask("create", SECRETS, {"metadata": {"name": "till"}, "stringData": {"code": "4711"}})
        snapshot = servers.snapshot()
        assert required_keys(io.BytesIO(snapshot), []) == RequiredKeys([], ["key-1"])
        assert is_intact(io.BytesIO(SnapshotLabel("lab", "", {}).encoded() + snapshot))

        keyring.configure([present], [former])
        with servers.api_server():
            servers.ask("patch", f"{SECRETS}/till", {})

        latest = new_key(2)
        keyring.configure([latest], [present])
        with servers.api_server():
            assert servers.ask("patch", f"{SECRETS}/till", {})["data"] == {"code": "NDcxMQ=="}
        assert required_keys(io.BytesIO(servers.snapshot()), [latest]) == RequiredKeys([latest], []), (
            "old values do not count"
        )
