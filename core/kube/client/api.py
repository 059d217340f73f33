"""A client for the Kubernetes API: raw JSON over one shared connection pool."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager
from pathlib import Path
from typing import TYPE_CHECKING, Any, TypeVar
from weakref import WeakValueDictionary

from core.kube.client import paths
from core.kube.client.contexts import KubeContext
from core.kube.client.decoding import JSON, RowFormat, TypedRows, decode
from core.kube.client.errors import Expired
from core.kube.client.kubeconfig import Kubeconfig
from core.kube.client.lazy_imports import ensure_kubernetes_asyncio
from core.kube.client.models import request_body
from core.kube.client.selector_filter import selector_filter
from core.kube.client.servers import Route, Servers
from core.kube.client.session import Session
from core.kube.client.transport import HEARTBEAT, Query, Transport
from core.support.errors import Refusal
from core.support.shared_requests import SharedRequest

if TYPE_CHECKING:
    from aiohttp import ClientResponse, ClientWebSocketResponse

FIELD_MANAGER = "gondolier"
PAGE = 500
SLICE = 100
"""The number of rows decoded before yielding to the event loop, which takes a few milliseconds."""

Object = dict[str, Any]
T = TypeVar("T")

_APPLY = "application/apply-patch+yaml"
_JSON_PATCH = "application/json-patch+json"
_MERGE = "application/merge-patch+json"
_STRATEGIC = "application/strategic-merge-patch+json"

_NO_VERSION = "1"
"""A resourceVersion that no object ever has: the first write to etcd is revision 2.

The API server compares it with the version of an existing object and ignores it for a new one (k8s.io/apiserver,
pkg/registry/generic/registry/store.go `Update`, pkg/storage/api_object_versioner.go `PrepareObjectForStorage`).
"""


class Cluster:
    """The API of a cluster, connected with the first request and closed by `close`.

    `kubeconfig` is a file, its content, or one of the user's contexts; `name` identifies the cluster in errors, and
    `namespace` is that of manifests without one. Paths are those of the Kubernetes API, starting with "/api" or "/apis"
    (`core.kube.client.paths`). A request takes at most `timeout` seconds. `servers` are the cluster's API servers by
    name, if there may be others than that of the kubeconfig. If `patient`, connecting may take all of that time.

    Raises (every method):
        Unreachable: no answer. Busy: the server asks to retry later (429, 5xx). Forbidden: 403. Conflict: 409.
        Refusal: the request is invalid (400, 422). Trouble: any other error.
    """

    def __init__(
        self,
        kubeconfig: Kubeconfig | KubeContext,
        name: str = "cluster",
        *,
        context: str | None = None,
        timeout: float = 30.0,
        servers: Mapping[str, Route] | None = None,
        patient: bool = False,
    ) -> None:
        self.name = name
        self.kubeconfig = kubeconfig
        self.servers = servers or {}
        self.namespace = "default"
        self.origin = kubeconfig.origin if isinstance(kubeconfig, KubeContext) else ""
        """Identifies the server of a context. An environment's cluster has none: only its own authority is trusted."""
        self._session = Session(kubeconfig, name, context, Servers(servers) if servers else None)
        self._transport = Transport(self._session, name, timeout, patient=patient)
        self._pending: WeakValueDictionary[tuple[str, Query], SharedRequest[bytes | None]] = WeakValueDictionary()
        self._kinds: dict[str, dict[str, tuple[str, bool]]] = {}

    async def __aenter__(self) -> Cluster:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Close all connections; the next request reconnects."""
        await self._session.close()

    async def retire(self, reason: str) -> None:
        """Close all connections permanently; every further request is refused with this reason."""
        await self._session.retire(reason)

    async def server(self) -> str:
        """The name of the API server in use, "" if there is only that of the kubeconfig."""
        return await self._session.server()

    @property
    def message(self) -> str:
        """What the login wants the user to do now, "" if nothing."""
        return self._session.message

    async def url(self) -> str:
        """The address at which this program reaches the API server in use."""
        return await self._session.url()

    def kubeconfig_file(self) -> AbstractAsyncContextManager[tuple[Path, str]]:
        """A kubeconfig for another program, and its context; see `Session.kubeconfig_file`."""
        return self._session.kubeconfig_file()

    async def get(self, path: str, query: Query = ()) -> Object | None:
        """The object at this path, None if it does not exist."""
        body = await self.fetch(path, query)
        return None if body is None else decode(body, Object)

    async def read(self, path: str, row: type[T]) -> T | None:
        """The object at this path as a typed row, None if it does not exist."""
        body = await self.fetch(path)
        return None if body is None else decode(body, row)

    async def fetch(self, path: str, query: Query = ()) -> bytes | None:
        """The body of the answer, None for 404; identical requests that are still queued share one answer."""
        key = path, tuple(query)
        request = self._pending.get(key)
        if request is None:
            request = self._pending[key] = SharedRequest(
                lambda: self._transport.send("GET", path, query, absent_ok=True)
            )
        return await request.answer()

    async def fetch_from_all(self, path: str) -> Sequence[bytes]:
        """The responses of all API servers that answer: each has its own metrics."""
        return await self._transport.fetch_from_all(path)

    async def list(self, path: str, row: type[T], *, labels: str = "", fields: str = "") -> Sequence[T]:
        """All rows of a collection that match both selectors."""
        row_format, rows = TypedRows(row), list[T]()
        try:
            async for page, _ in self.pages(path, row_format, labels, fields):
                rows += page
        except Expired:
            # Page tokens expire after five minutes: then list everything at once (client-go, tools/pager/pager.go).
            rows = [
                decoded
                async for page, _ in self.pages(path, row_format, labels, fields, whole=True)
                for decoded in page
            ]
        return rows

    async def pages(
        self, path: str, row_format: RowFormat[T], labels: str = "", fields: str = "", *, whole: bool = False
    ) -> AsyncIterator[tuple[Sequence[T], str]]:
        """The rows of a collection in batches (at least one), each with the resource version of the list.

        Pages are decoded in slices, so that the event loop is not blocked; a `whole` list is a single page.

        Raises:
            Expired: reading took so long that the token of the next page has expired.
        """
        token: str | None = None
        matches = selector_filter(labels, fields)
        while token != "":
            query = [*selectors(labels, fields), *row_format.query, *([] if whole else [("limit", str(PAGE))])]
            query += [("continue", token)] if token else []
            body = await self._transport.page(path, query, row_format.accept)
            items, list_meta = row_format.page(body or b"{}")
            for start in range(0, max(1, len(items)), SLICE):
                rows = row_format.rows(items[start : start + SLICE])
                yield [row for row in rows if matches(row)], list_meta.resource_version
                await asyncio.sleep(0)
            token = list_meta.continue_

    async def create(self, path: str, body: Object) -> Object:
        """Create an object in a collection, or call a subresource; raises Conflict if the object exists."""
        return await self._write("POST", path, body, query=[("fieldManager", FIELD_MANAGER)])

    async def apply(
        self,
        manifest: Object,
        *,
        over: str | None = None,
        dry_run: bool = False,
        manager: str = FIELD_MANAGER,
        path: str = "",
    ) -> Object:
        """Server-side apply that takes over fields from other managers.

        Fields from an earlier apply of this manager that are missing in the manifest are removed.
        `over` is the resourceVersion that the manifest is based on, "" for a new object: raises Conflict if it differs.
        """
        if over is not None:
            manifest = manifest | {"metadata": manifest["metadata"] | {"resourceVersion": over or _NO_VERSION}}
        query = [("fieldManager", manager), ("force", "true")]
        query += [("dryRun", "All")] if dry_run else []
        path = path or await self.path_of(manifest)
        return await self._write("PATCH", path, manifest, query=query, content=_APPLY)

    async def patch(self, path: str, body: Object, *, uid: str = "") -> Object:
        """Apply a merge patch to an object or a subresource (RFC 7386: null removes a field).

        With `uid`, the server refuses every kind of patch for another object of the same name.
        """
        body = _with_uid(body, uid)
        return await self._write("PATCH", path, body, query=[("fieldManager", FIELD_MANAGER)], content=_MERGE)

    async def patch_strategic(self, path: str, body: Object, *, uid: str = "") -> Object:
        """Apply a strategic merge patch to a built-in object: lists are merged by the keys of their entries."""
        body = _with_uid(body, uid)
        return await self._write("PATCH", path, body, query=[("fieldManager", FIELD_MANAGER)], content=_STRATEGIC)

    async def patch_json(self, path: str, changes: Sequence[Object], *, uid: str = "") -> Object:
        """Apply a JSON Patch to an object: all operations or none (RFC 6902)."""
        changes = [{"op": "test", "path": "/metadata/uid", "value": uid}, *changes] if uid else changes
        return await self._write("PATCH", path, changes, query=[("fieldManager", FIELD_MANAGER)], content=_JSON_PATCH)

    async def replace(self, path: str, body: Object) -> Object:
        """Replace an object; raises Conflict if its resourceVersion is not the latest."""
        return await self._write("PUT", path, body, query=[("fieldManager", FIELD_MANAGER)])

    async def delete(
        self, path: str, *, uid: str = "", version: str = "", grace: int | None = None, propagation: str = "Background"
    ) -> bool:
        """Delete an object; returns False if it does not exist.

        `uid` and `version` are preconditions on its uid and resourceVersion; raises Conflict if they do not match.
        """
        options: Object = {"kind": "DeleteOptions", "apiVersion": "v1", "propagationPolicy": propagation}
        if preconditions := {key: value for key, value in (("uid", uid), ("resourceVersion", version)) if value}:
            options["preconditions"] = preconditions
        if grace is not None:
            options["gracePeriodSeconds"] = grace
        return await self._transport.send("DELETE", path, body=options, absent_ok=True) is not None

    async def evict(self, namespace: str, pod: str, *, uid: str = "", grace: int | None = None) -> bool:
        """Evict a pod; returns False if it does not exist.

        Raises:
            Blocked: a PodDisruptionBudget does not allow it at the moment.
        """
        await ensure_kubernetes_asyncio()
        from kubernetes_asyncio.client import V1DeleteOptions, V1Eviction, V1ObjectMeta, V1Preconditions

        options = V1DeleteOptions(preconditions=V1Preconditions(uid=uid) if uid else None, grace_period_seconds=grace)
        metadata = V1ObjectMeta(name=pod, namespace=namespace)
        eviction = V1Eviction(api_version="policy/v1", kind="Eviction", metadata=metadata, delete_options=options)
        path = paths.pod(namespace, pod, "eviction")
        return await self._transport.send("POST", path, body=request_body(eviction), absent_ok=True) is not None

    async def serves(self, manifest: Object) -> bool:
        """Whether the server serves the kind of a manifest; discovery is repeated for a kind that was missing."""
        version, kind = manifest["apiVersion"], manifest["kind"]
        if kind not in self._kinds.get(version, ()):
            self._kinds[version] = await self._discover(version)
        return kind in self._kinds[version]

    async def path_of(self, manifest: Object) -> str:
        """The API path of the object in a manifest.

        Raises:
            Refusal: the server does not serve this kind.
        """
        version, kind = manifest["apiVersion"], manifest["kind"]
        if not await self.serves(manifest):
            raise Refusal(f"the API server has no kind {kind} in {version}", where=self.name)
        resource, namespaced = self._kinds[version][kind]
        metadata = manifest["metadata"]
        namespace = metadata.get("namespace", self.namespace) if namespaced else None
        return paths.item(version, resource, namespace, metadata["name"])

    def stream(
        self, path: str, query: Query, *, silence: float | None = None, accept: str = JSON
    ) -> AbstractAsyncContextManager[ClientResponse]:
        """A streamed answer; see `Transport.stream`."""
        return self._transport.stream(path, query, silence=silence, accept=accept)

    def socket(
        self,
        path: str,
        query: Query,
        protocols: Sequence[str],
        *,
        heartbeat: float | None = HEARTBEAT,
        headers: Mapping[str, str] | None = None,
    ) -> AbstractAsyncContextManager[ClientWebSocketResponse]:
        """A WebSocket to a subresource; see `Transport.socket`."""
        return self._transport.socket(path, query, protocols, heartbeat=heartbeat, headers=headers or {})

    def forward(
        self, method: str, target: str, headers: Mapping[str, str], body: bytes
    ) -> AbstractAsyncContextManager[ClientResponse]:
        """Another client's request; see `Transport.forward`."""
        return self._transport.forward(method, target, headers, body)

    async def _write(
        self, method: str, path: str, body: Object | Sequence[Object], *, query: Query, content: str = ""
    ) -> Object:
        response_body = await self._transport.send(method, path, query, body=body, content=content or JSON)
        return decode(response_body or b"{}", Object)

    async def _discover(self, version: str) -> dict[str, tuple[str, bool]]:
        resource_list = await self.get(paths.root(version)) or {}
        return {
            entry["kind"]: (entry["name"], entry["namespaced"])
            for entry in resource_list.get("resources") or ()
            if "/" not in entry["name"]
        }


def _with_uid(patch: Object, uid: str) -> Object:
    """A uid cannot be changed, so in a patch it is a precondition (k8s.io/apiserver, pkg/registry/rest/update.go)."""
    return patch | {"metadata": patch.get("metadata", {}) | {"uid": uid}} if uid else patch


def selectors(labels: str, fields: str) -> list[tuple[str, str]]:
    """The query parameters for a label and a field selector; empty selectors are omitted."""
    parameters = (("labelSelector", labels), ("fieldSelector", fields))
    return [(name, value) for name, value in parameters if value]
