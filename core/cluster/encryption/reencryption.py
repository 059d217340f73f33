"""Encrypts all Secrets anew, so that the former key can go."""

from __future__ import annotations

import asyncio
import shlex
from collections.abc import Sequence

from core.cluster.context import ClusterContext
from core.cluster.daemons.etcd import etcdctl
from core.cluster.spec.keyring import Keyring
from core.engine.step import Change, Report, Step
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.rows import AnyRow
from core.machines.ssh.connection import Connection
from core.support.errors import Trouble

_PREFIX = "/registry/secrets/"


def reencryption_step(context: ClusterContext) -> Step:
    """Write every Secret again until none is encrypted with another key than the first one."""
    first, *others = Keyring(context.blueprint.pki.directory).accepted
    # Values tell only the name of their key: with a namesake, all have to be written once.
    ambiguous = any(key.name == first.name for key in others)

    async def count(member: Connection) -> int:
        total = await etcdctl(member, f"get {_PREFIX} --prefix --keys-only | grep -c {_PREFIX} || true")
        return int(total) - await count_encrypted(member, first.name)

    async def probe() -> Sequence[Change]:
        left = "some" if ambiguous else await context.ask_voter(count)
        return [Change("update", "Secrets in etcd", after=f"{left} are encrypted with the former key")] if left else []

    async def apply(changes: Sequence[Change], report: Report) -> None:
        nonlocal ambiguous
        api = await context.api()
        listed = await api.list("/api/v1/secrets", AnyRow)
        await asyncio.gather(*(_write_again(api, secret) for secret in listed))
        ambiguous = False
        report(f"encrypted {len(listed)} Secrets with {first.name}")

    return context.step("secrets", "encrypt all Secrets with the key in use", probe, apply, deadline=1800)


async def count_encrypted(member: Connection, name: str) -> int:
    """The number of Secrets in etcd whose key has this name."""
    # Every value begins with the name of its key (k8s.io/apiserver, encryptionconfig/config.go).
    prefix = shlex.quote(f"^k8s:enc:secretbox:v1:{name}:")
    return int(await etcdctl(member, f"get {_PREFIX} --prefix --print-value-only | grep -a -c {prefix} || true"))


async def _write_again(api: Cluster, secret: AnyRow) -> None:
    """Change nothing: the API server writes an object all the same if its value has another key than the first.

    Source: k8s.io/apiserver, storage/etcd3/store.go, `origState.stale`.
    """
    path = paths.item("v1", "secrets", secret.metadata.namespace, secret.metadata.name)
    try:
        await api.patch(path, {})
    except Trouble:
        if await api.fetch(path) is not None:
            raise
