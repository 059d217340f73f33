"""Re-encrypts all Secrets, so that the old key can be removed."""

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
from core.model.phases import Phase
from core.support.errors import Trouble
from core.support.spelling import counted

_PREFIX = "/registry/secrets/"


def reencryption_step(context: ClusterContext) -> Step:
    """Rewrite every Secret until all are encrypted with the first key."""
    write_key, *other_keys = Keyring(context.blueprint.pki.directory).accepted
    # Values record only their key's name: if two keys share it, all Secrets must be rewritten once.
    ambiguous = any(key.name == write_key.name for key in other_keys)

    async def count(member: Connection) -> int:
        total = await etcdctl(member, f"get {_PREFIX} --prefix --keys-only | grep -c {_PREFIX} || true")
        return int(total) - await count_encrypted(member, write_key.name)

    async def probe() -> Sequence[Change]:
        remaining = "some" if ambiguous else await context.ask_voter(count)
        return (
            [Change("update", "Secrets in etcd", after=f"{remaining} are encrypted with the former key")]
            if remaining
            else []
        )

    async def apply(changes: Sequence[Change], report: Report) -> None:
        nonlocal ambiguous
        api = await context.api()
        secrets = await api.list("/api/v1/secrets", AnyRow)
        await asyncio.gather(*(_rewrite(api, secret) for secret in secrets))
        ambiguous = False
        report(f"encrypted {counted(len(secrets), 'Secret')} with {write_key.name}")

    return context.step(Phase.ENCRYPT_SECRETS, "encrypt all Secrets with the key in use", probe, apply, deadline=1800)


async def count_encrypted(member: Connection, name: str) -> int:
    """The number of Secrets in etcd whose key has this name."""
    # Every value begins with the name of its key (k8s.io/apiserver, encryptionconfig/config.go).
    prefix = shlex.quote(f"^k8s:enc:secretbox:v1:{name}:")
    return int(await etcdctl(member, f"get {_PREFIX} --prefix --print-value-only | grep -a -c {prefix} || true"))


async def _rewrite(api: Cluster, secret: AnyRow) -> None:
    """Send an empty patch: the API server still rewrites an object that is not encrypted with the first key.

    Source: k8s.io/apiserver, storage/etcd3/store.go, `origState.stale`.
    """
    path = paths.item("v1", "secrets", secret.metadata.namespace, secret.metadata.name)
    try:
        await api.patch(path, {})
    except Trouble:
        if await api.fetch(path) is not None:
            raise
