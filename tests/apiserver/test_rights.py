"""Users with few rights on a real API server: what works with kubectl works here."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import aclosing
from pathlib import Path
from typing import Any

import pytest

from core.api.objects import ClusterRef, Kind, Target
from core.api.operations import EditConflict, Replaced
from core.api.tables import TableQuery
from core.backend import Backend
from core.kube.client.api import Cluster
from core.kube.client.session import private_kubeconfig
from core.support.errors import Refusal

SPACE = "rights"
DEV = ClusterRef.of_context("dev")
RBAC = "rbac.authorization.k8s.io"


@pytest.fixture
def user(request: pytest.FixtureRequest) -> str:
    """A user for each test, because the server takes a moment to notice that a role has changed."""
    return "".join(letter for letter in request.node.name if letter.isalpha())[-40:].lower()


@pytest.fixture
async def backend(
    config: dict[str, Any], cluster: Cluster, user: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[Backend]:
    await cluster.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": SPACE}})
    users = [{"name": "me", "user": config["users"][0]["user"] | {"as": user}}]
    contexts = [{"name": "dev", "context": {"cluster": "real", "user": "me", "namespace": SPACE}}]
    with private_kubeconfig(config | {"users": users, "contexts": contexts}) as path:
        monkeypatch.setenv("KUBECONFIG", str(path))
        monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path))
        monkeypatch.setenv("GONDOLIER_CONFIG", str(tmp_path / "config.toml"))
        async with Backend.open() as opened:
            yield opened


async def grant(cluster: Cluster, user: str, resource: str, *verbs: str) -> None:
    """Let a user get a resource, and use these verbs; returns when the server knows it."""
    metadata = {"name": user, "namespace": SPACE}
    rules = [{"apiGroups": [""], "resources": [resource], "verbs": ["get", *verbs]}]
    await cluster.apply({"apiVersion": f"{RBAC}/v1", "kind": "Role", "metadata": metadata, "rules": rules})
    binding = {"roleRef": {"kind": "Role", "name": user}, "subjects": [{"kind": "User", "name": user}]}
    await cluster.apply({"apiVersion": f"{RBAC}/v1", "kind": "RoleBinding", "metadata": metadata, **binding})
    review = {"spec": {"user": user, "resourceAttributes": {"namespace": SPACE, "resource": resource, "verb": "get"}}}
    while not (await cluster.create("/apis/authorization.k8s.io/v1/subjectaccessreviews", review))["status"]["allowed"]:
        pass


async def secret(cluster: Cluster, name: str) -> tuple[Target, str]:
    """A new Secret, and its path."""
    metadata = {"name": name, "namespace": SPACE, "labels": {"old": "x", "kept": "y"}}
    manifest = {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": {"a": "a2VwdA==", "b": "b2xk"}}
    await cluster.apply(manifest)
    return Target(DEV, Kind("Secret", "secrets", "v1"), name, SPACE), await cluster.path_of(manifest)


async def test_a_table_follows_without_the_right_to_watch(backend: Backend, cluster: Cluster, user: str) -> None:
    await grant(cluster, user, "pods", "list")
    pods, spec = f"/api/v1/namespaces/{SPACE}/pods", {"containers": [{"name": "app", "image": "busybox"}]}
    await cluster.create(pods, {"metadata": {"name": "old"}, "spec": spec})
    async with backend.tables.listing(TableQuery((DEV,), "pods")) as table, aclosing(table.changes()) as changes:

        async def shows(name: str) -> None:
            while [row.name for row in table.rows.values()] != [name] or not table.sources[0].synced:
                await anext(changes)

        await shows("old")
        await cluster.delete(f"{pods}/old", grace=0)
        await cluster.create(pods, {"metadata": {"name": "new"}, "spec": spec})
        await shows("new")
        assert [source.trouble for source in table.sources] == [""]


@pytest.mark.parametrize("verb", ["patch", "update"])
async def test_one_verb_is_enough_to_edit(backend: Backend, cluster: Cluster, user: str, verb: str) -> None:
    await grant(cluster, user, "secrets", verb)
    target, path = await secret(cluster, verb)
    base = await backend.live.yaml(target)
    edited = base.replace("old: x", "new: z").replace("'[hidden: 4 characters]'", "bmV3")
    assert isinstance(await backend.live.replace(target, base, edited), Replaced)
    stored = await cluster.get(path)
    assert stored is not None
    assert (stored["metadata"]["labels"], stored["data"]) == ({"new": "z", "kept": "y"}, {"a": "a2VwdA==", "b": "bmV3"})
    assert "gondolier" in {entry["manager"] for entry in stored["metadata"]["managedFields"]}
    assert isinstance(await backend.live.replace(target, base, base.replace("old: x", "old: late")), EditConflict)
    assert await cluster.get(path) == stored


async def test_a_reader_may_not_edit(backend: Backend, cluster: Cluster, user: str) -> None:
    await grant(cluster, user, "secrets")
    target, _ = await secret(cluster, "read")
    base = await backend.live.yaml(target)
    with pytest.raises(Refusal, match="you may not patch secrets in namespace rights"):
        await backend.live.replace(target, base, base.replace("old: x", "new: z"))
