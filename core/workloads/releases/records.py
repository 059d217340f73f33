"""Changes Helm's record of a revision, where no command of Helm does what is needed."""

from __future__ import annotations

import asyncio
import base64
import gzip
from collections.abc import Callable, Iterable
from typing import Any

import msgspec

from core.kube.client.api import Cluster, Object
from core.support.decodable import decodable
from core.workloads.releases.installed import Revision

_Fields = dict[str, msgspec.Raw]


async def set_objects(cluster: Cluster, revision: Revision, manifests: Iterable[Object]) -> None:
    """Replace the objects that a revision lists.

    Helm uninstalls the objects of the newest revision, whatever the live objects say (pkg/action/uninstall.go).
    """
    text = "\n---\n".join(msgspec.json.encode(manifest).decode() for manifest in manifests)
    await _rewrite(cluster, revision, lambda _: {"manifest": text}, {})


async def mark_failed(cluster: Cluster, revision: Revision) -> None:
    """Mark an unfinished revision as failed.

    Helm refuses to continue from a pending revision, but continues from a failed one, whose objects and passwords stay
    known.
    """

    def failed(fields: _Fields) -> dict[str, Any]:
        info = msgspec.json.decode(fields["info"])
        return {"info": info | {"status": "failed", "description": f"Interrupted while {revision.status}"}}

    await _rewrite(cluster, revision, failed, {"status": "failed"})


async def _rewrite(
    cluster: Cluster, revision: Revision, changes: Callable[[_Fields], dict[str, Any]], labels: dict[str, str]
) -> None:
    if secret := await cluster.get(revision.path):
        entry = await asyncio.to_thread(_changed, secret["data"]["release"], changes)
        patch = {"metadata": {"labels": labels}, "data": {"release": entry}}
        await cluster.patch(revision.path, patch, uid=revision.uid)


def _changed(entry: str, changes: Callable[[_Fields], dict[str, Any]]) -> str:
    """A stored revision with changed fields.

    Helm compresses a revision and encodes it in base64, and the Secret encodes it again (helm/helm,
    pkg/storage/driver/util.go).
    """
    fields = msgspec.json.decode(gzip.decompress(base64.b64decode(base64.b64decode(entry))), type=decodable(_Fields))
    changed = msgspec.json.encode({**fields, **changes(fields)})
    return base64.b64encode(base64.b64encode(gzip.compress(changed))).decode()
