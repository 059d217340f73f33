"""A Secret is read only by a server that has the key it was written with."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import pytest

from core.kube.client.api import Cluster
from core.simulator.kubernetes.encryption import EncryptionKey, configured_keys
from core.simulator.kubernetes.objects import Objects
from core.support.errors import Trouble
from tests.simulator.kubernetes.serving import serving

SECRETS = "/api/v1/namespaces/default/secrets"
FIRST, SECOND, NAMESAKE = EncryptionKey("key-1", "a"), EncryptionKey("key-2", "b"), EncryptionKey("key-1", "c")


@asynccontextmanager
async def server(directory: Path, objects: Objects, *keys: EncryptionKey) -> AsyncIterator[Cluster]:
    async with serving(directory, objects, keys=keys) as served, served.cluster() as api:
        yield api


@pytest.fixture
async def objects(tmp_path: Path) -> Objects:
    """A Secret that was written with the first key, saved and loaded again."""
    written, loaded = Objects(), Objects()
    async with server(tmp_path, written, FIRST) as api:
        await api.create(SECRETS, {"metadata": {"name": "token"}, "stringData": {"a": "b"}})
    loaded.load(written.stored())
    return loaded


@pytest.mark.parametrize(("key", "error"), [(SECOND, "no matching key was found"), (NAMESAKE, "output array")])
async def test_another_key_does_not_open_it(tmp_path: Path, objects: Objects, key: EncryptionKey, error: str) -> None:
    async with server(tmp_path, objects, key) as api:
        for path in (f"{SECRETS}/token", SECRETS, "/api/v1/secrets"):
            with pytest.raises(Trouble, match=error):
                await api.get(path)
        assert await api.get("/api/v1/namespaces/kube-system/secrets")


@pytest.mark.parametrize("key", [SECOND, NAMESAKE])
async def test_an_empty_patch_writes_a_stale_secret_once(tmp_path: Path, objects: Objects, key: EncryptionKey) -> None:
    async with server(tmp_path, objects, key, FIRST) as api:
        before = objects.version
        for _ in range(2):
            await api.patch(f"{SECRETS}/token", {})
        assert (objects.version, objects.encryption_keys) == (before + 1, {("default", "token"): key})
        await api.delete(f"{SECRETS}/token")
        assert not objects.encryption_keys


def test_the_keys_of_all_providers_count() -> None:
    providers = (
        "[{secretbox: {keys: [{name: b, secret: x}]}}, {secretbox: {keys: [{name: b, secret: y}]}}, identity: {}]"
    )
    first, second = configured_keys(f"resources: [{{providers: {providers}}}]".encode())
    assert first.name == second.name == "b"
    assert first != second
