"""Deprecated versions of APIs that a cluster's clients still use, and the objects that they wrote with them."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from core.kube.client import paths
from core.kube.client.api import Cluster
from core.model.schema.versions import version_order
from core.support.errors import Trouble

_METRIC = "apiserver_requested_deprecated_apis{"
"""A stable metric of every API server, set from its start on (kubernetes, apiserver/pkg/endpoints/metrics)."""

_LABEL = re.compile(r'(\w+)="([^"]*)"')
_MAX_OBJECTS = 500
_MAX_NAMES = 3


@dataclass(frozen=True, slots=True, order=True)
class DeprecatedApi:
    """A deprecated API version that was requested; `removed` is the minor that ends it, "" if none is known yet."""

    group: str
    version: str
    resource: str
    removed: str

    @property
    def api_version(self) -> str:
        return f"{self.group}/{self.version}" if self.group else self.version

    def is_removed_in(self, version: str) -> bool:
        """Whether a Kubernetes version no longer serves it."""
        return bool(self.removed) and version_order(self.removed) <= version_order(version)[:2]


def requested_apis(metrics: str) -> list[DeprecatedApi]:
    """The deprecated APIs in an API server's metrics."""
    lines = (dict(_LABEL.findall(line)) for line in metrics.splitlines() if line.startswith(_METRIC))
    apis = {
        DeprecatedApi(labels["group"], labels["version"], labels["resource"], labels["removed_release"])
        for labels in lines
    }
    return sorted(apis)


async def describe_users(cluster: Cluster, api: DeprecatedApi) -> str:
    """Some objects that were last written with this API version, and by whom; "" if none can be found.

    A server converts objects between versions, but remembers for each writer which one it used (managedFields).
    """
    try:
        group = await cluster.get(f"/apis/{api.group}") if api.group else None
        preferred = group["preferredVersion"]["groupVersion"] if group else "v1"
        listed = await cluster.get(paths.collection(preferred, api.resource), [("limit", str(_MAX_OBJECTS))])
    except Trouble:
        # A group may serve the resource in this version only, and the names are an addition.
        return ""
    return _shorten([name for item in (listed or {}).get("items") or () for name in _writers(item["metadata"], api)])


def _writers(metadata: dict[str, Any], api: DeprecatedApi) -> Iterator[str]:
    name = "/".join(part for part in (metadata.get("namespace"), metadata["name"]) if part)
    for entry in metadata.get("managedFields", ()):
        if entry.get("apiVersion") == api.api_version:
            yield f"{name} by {entry.get('manager', 'somebody')}"


def _shorten(names: Sequence[str]) -> str:
    more = len(names) - _MAX_NAMES
    return ", ".join(names[:_MAX_NAMES]) + (f" and {more} more" if more > 0 else "")
