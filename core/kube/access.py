"""A client for the Kubernetes API: raw JSON over one shared connection pool."""

from __future__ import annotations

import asyncio
import os
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any, TypeVar
from weakref import WeakValueDictionary

import msgspec

from core.kube import paths
from core.kube.contexts import KubeContext
from core.kube.forms import JSON, RowFormat, TypedRows, decode
from core.kube.kubeconfig import Kubeconfig
from core.kube.library import ensure_library
from core.kube.problems import Expired, StreamTimeout, api_error
from core.kube.selector_filter import selector_filter
from core.kube.servers import Servers, Way
from core.kube.session import Connection, Session
from core.kube.trust import certificate_error, expired_certificate
from core.support.errors import Refusal, Trouble, Unreachable
from core.support.shared_requests import SharedRequest

if TYPE_CHECKING:
    from aiohttp import ClientResponse, ClientTimeout, ClientWebSocketResponse

FIELD_MANAGER = "gondolier"
PAGE = 500
SLICE = 100
"""The number of rows decoded before the event loop gets its turn, which takes a few milliseconds."""

Object = dict[str, Any]
Query = Sequence[tuple[str, str]]
T = TypeVar("T")

_APPLY = "application/apply-patch+yaml"
_JSON_PATCH = "application/json-patch+json"
_MERGE = "application/merge-patch+json"
_STRATEGIC = "application/strategic-merge-patch+json"
_CONNECT_SECONDS = 5.0
_UNREADY = (500, 503)

HEARTBEAT = 40.0
"""Seconds between pings on an idle connection; few firewalls and load balancers drop one within a minute.

A lost connection is detected after 61 s, as in kubectl (k8s.io/client-go, tools/remotecommand/websocket.go).
"""

_NO_VERSION = "1"
"""A resourceVersion that no object ever has: the first write to etcd is revision 2.

The API server compares it with the version of an existing object and ignores it for a new one (k8s.io/apiserver,
pkg/registry/generic/registry/store.go `Update`, pkg/storage/api_object_versioner.go `PrepareObjectForStorage`).
"""

_AT_ONCE = 8
"""The maximum number of concurrent requests: each needs a connection, whose TLS handshake is expensive."""


class Cluster:
    """The API of a cluster, connected with the first request and closed by `close`.

    `kubeconfig` is a file, its content, or one of the user's contexts; `name` identifies the cluster in errors, and
    `namespace` is that of manifests without one. Paths are those of the Kubernetes API, starting with "/api" or "/apis"
    (`core.kube.paths`). A request takes at most `timeout` seconds. `servers` are the cluster's API servers by name, if
    there may be others than that of the kubeconfig.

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
        servers: Mapping[str, Way] | None = None,
    ) -> None:
        self.name = name
        self.namespace = "default"
        self._session = Session(kubeconfig, name, context, Servers(servers) if servers else None)
        self._timeout = timeout
        self._slots = asyncio.Semaphore(_AT_ONCE)
        self._pending: WeakValueDictionary[tuple[str, Query], SharedRequest[bytes | None]] = WeakValueDictionary()
        self._kinds: dict[str, dict[str, tuple[str, bool]]] = {}

    async def __aenter__(self) -> Cluster:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Close all connections; the next request reconnects."""
        await self._session.close()

    async def server(self) -> str:
        """The name of the API server that is asked now, "" if there is only that of the kubeconfig."""
        return await self._session.server()

    @property
    def message(self) -> str:
        """What the login wants the user to do now, "" if nothing."""
        return self._session.message

    async def url(self) -> str:
        """The address at which this program reaches the API server that is asked now."""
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
        asked = self._pending.get(key)
        if asked is None:
            asked = self._pending[key] = SharedRequest(lambda: self._send("GET", path, query, absent_ok=True))
        return await asked.answer()

    async def fetch_from_all(self, path: str) -> Sequence[bytes]:
        """The answers of all API servers that give one: each has metrics of its own."""
        await ensure_library()
        import aiohttp

        async def ask(connection: Connection) -> bytes:
            limit = aiohttp.ClientTimeout(total=self._timeout, sock_connect=_CONNECT_SECONDS)
            async with await self._request_once(connection, "GET", path, {"Accept": "*/*"}, timeout=limit) as response:
                return await response.read() if response.status == 200 else b""

        answers = await asyncio.gather(*map(ask, await self._session.connections()), return_exceptions=True)
        return [answer for answer in answers if isinstance(answer, bytes)]

    async def list(self, path: str, row: type[T], *, labels: str = "", fields: str = "") -> Sequence[T]:
        """All rows of a collection that match both selectors."""
        form, rows = TypedRows(row), list[T]()
        try:
            async for page, _ in self.pages(path, form, labels, fields):
                rows += page
        except Expired:
            # Page tokens expire after five minutes: then list everything at once (client-go, tools/pager/pager.go).
            rows = [found async for page, _ in self.pages(path, form, labels, fields, whole=True) for found in page]
        return rows

    async def pages(
        self, path: str, form: RowFormat[T], labels: str = "", fields: str = "", *, whole: bool = False
    ) -> AsyncIterator[tuple[Sequence[T], str]]:
        """The rows of a collection in batches (at least one), each with the resource version of the list.

        Pages are decoded in slices, so that the event loop is not blocked; a `whole` list is a single page.

        Raises:
            Gone: reading took so long that the token of the next page has expired.
        """
        more: str | None = None
        matches = selector_filter(labels, fields)
        while more != "":
            asked = [*selectors(labels, fields), *form.query, *([] if whole else [("limit", str(PAGE))])]
            asked += [("continue", more)] if more else []
            body = await self._send("GET", path, asked, accept=form.accept)
            items, place = form.page(body or b"{}")
            for start in range(0, max(1, len(items)), SLICE):
                rows = form.rows(items[start : start + SLICE])
                yield [row for row in rows if matches(row)], place.resource_version
                await asyncio.sleep(0)
            more = place.continue_

    async def create(self, path: str, body: Object) -> Object:
        """Create an object in a collection, or call a subresource; raises Conflict if the object exists."""
        return await self._write("POST", path, body, query=[("fieldManager", FIELD_MANAGER)])

    async def apply(self, manifest: Object, *, over: str | None = None, dry_run: bool = False) -> Object:
        """Server-side apply that takes over fields from other managers.

        The field manager is "gondolier"; fields from an earlier apply that are missing in the manifest are removed.
        `over` is the resourceVersion that the manifest is based on, "" for a new object: raises Conflict if it differs.
        """
        if over is not None:
            manifest = manifest | {"metadata": manifest["metadata"] | {"resourceVersion": over or _NO_VERSION}}
        query = [("fieldManager", FIELD_MANAGER), ("force", "true")]
        query += [("dryRun", "All")] if dry_run else []
        return await self._write("PATCH", await self.path_of(manifest), manifest, query=query, content=_APPLY)

    async def patch(self, path: str, body: Object) -> Object:
        """Apply a merge patch to an object or a subresource (RFC 7386: null removes a field)."""
        return await self._write("PATCH", path, body, query=[("fieldManager", FIELD_MANAGER)], content=_MERGE)

    async def patch_strategic(self, path: str, body: Object) -> Object:
        """Apply a strategic merge patch to a built-in object: lists are merged by the keys of their entries."""
        return await self._write("PATCH", path, body, query=[("fieldManager", FIELD_MANAGER)], content=_STRATEGIC)

    async def patch_json(self, path: str, changes: Sequence[Object]) -> Object:
        """Apply a JSON Patch to an object: all operations or none (RFC 6902)."""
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
        if wanted := {key: value for key, value in (("uid", uid), ("resourceVersion", version)) if value}:
            options["preconditions"] = wanted
        if grace is not None:
            options["gracePeriodSeconds"] = grace
        return await self._send("DELETE", path, body=options, absent_ok=True) is not None

    async def evict(self, namespace: str, pod: str, *, uid: str = "", grace: int | None = None) -> bool:
        """Evict a pod; returns False if it does not exist.

        Raises:
            Blocked: a PodDisruptionBudget does not allow it at the moment.
        """
        options: Object = {"preconditions": {"uid": uid}} if uid else {}
        if grace is not None:
            options["gracePeriodSeconds"] = grace
        eviction = {
            "apiVersion": "policy/v1",
            "kind": "Eviction",
            "metadata": {"name": pod, "namespace": namespace},
            "deleteOptions": options,
        }
        path = paths.pod(namespace, pod, "eviction")
        return await self._send("POST", path, body=eviction, absent_ok=True) is not None

    async def serves(self, manifest: Object) -> bool:
        """Whether the server has the kind of a manifest; one that it lacked is asked for again."""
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

    @asynccontextmanager
    async def stream(
        self, path: str, query: Query, *, silence: float | None = None, accept: str = JSON
    ) -> AsyncIterator[ClientResponse]:
        """A streamed answer; `silence` is the maximum time without data, in seconds."""
        await ensure_library()
        import aiohttp

        timeout = aiohttp.ClientTimeout(total=None, sock_connect=_CONNECT_SECONDS, sock_read=silence)
        async with self._answer("GET", path, query, timeout=timeout, accept=accept) as response:
            yield response

    @asynccontextmanager
    async def socket(
        self, path: str, query: Query, protocols: Sequence[str], *, heartbeat: float | None = HEARTBEAT
    ) -> AsyncIterator[ClientWebSocketResponse]:
        """A WebSocket to a subresource (exec, attach, port-forward) with one of the given subprotocols.

        After `heartbeat` idle seconds a ping is sent; the socket is closed if the answer takes longer than half of that
        time.
        """
        await ensure_library()
        import aiohttp

        connection = await self._session.connection()
        try:
            async with connection.pool.ws_connect(
                f"{connection.host}{path}",
                params=list(query),
                headers=connection.headers,
                protocols=protocols,
                heartbeat=heartbeat,
                **connection.options,
            ) as socket:
                yield socket
        except aiohttp.WSServerHandshakeError as error:
            raise self._error_answer(error.status, b"", {}, "GET", path) from None
        except (aiohttp.ClientError, OSError, TimeoutError) as error:
            self._session.leave(connection)
            raise self._connection_error(error) from None

    async def _write(
        self, method: str, path: str, body: Object | Sequence[Object], *, query: Query, content: str = ""
    ) -> Object:
        answer = await self._send(method, path, query, body=body, content=content or JSON)
        return decode(answer or b"{}", Object)

    async def _send(
        self,
        method: str,
        path: str,
        query: Query = (),
        *,
        body: Object | Sequence[Object] | None = None,
        content: str = JSON,
        accept: str = JSON,
        absent_ok: bool = False,
    ) -> bytes | None:
        answer = self._answer(method, path, query, body=body, content=content, accept=accept, absent_ok=absent_ok)
        try:
            async with self._slots, answer as response:
                return None if response.status == 404 else await response.read()
        except TimeoutError as error:
            raise self._unreachable(error) from None

    @asynccontextmanager
    async def _answer(
        self,
        method: str,
        path: str,
        query: Query,
        *,
        body: Object | Sequence[Object] | None = None,
        content: str = JSON,
        accept: str = JSON,
        absent_ok: bool = False,
        timeout: ClientTimeout | None = None,
    ) -> AsyncIterator[ClientResponse]:
        """A successful answer, or a 404 if `absent_ok`; connection errors are raised as Unreachable."""
        await ensure_library()
        import aiohttp

        data = None if body is None else msgspec.json.encode(body)
        limit = timeout or aiohttp.ClientTimeout(total=self._timeout, sock_connect=_CONNECT_SECONDS)
        own = {"Content-Type": content, "Accept": accept}
        try:
            async with await self._request(method, path, own, params=list(query), data=data, timeout=limit) as response:
                if response.status >= 400 and not (absent_ok and response.status == 404):
                    raise self._error_answer(response.status, await response.read(), response.headers, method, path)
                yield response
        except aiohttp.SocketTimeoutError:
            raise StreamTimeout(f"{path}: no data was received for too long", where=self.name) from None
        except (aiohttp.ClientError, OSError, TimeoutError) as error:
            raise self._connection_error(error) from None

    async def _request(self, method: str, path: str, own: Mapping[str, str], **options: Any) -> ClientResponse:
        """Send a request; where there are several API servers, again to another one if the first fails.

        What changes something is sent again only if it has not reached a server.
        """
        from aiohttp import ClientConnectorError, ClientError, ConnectionTimeoutError

        for left in reversed(range(self._session.attempts)):
            connection = await self._session.connection()
            try:
                response = await self._request_once(connection, method, path, own, **options)
            except (ClientError, OSError) as error:
                self._session.leave(connection)
                unsent = isinstance(error, (ClientConnectorError, ConnectionTimeoutError))
                if not left or not (unsent or (method == "GET" and not isinstance(error, TimeoutError))):
                    raise
            else:
                if not left or method != "GET" or response.status not in _UNREADY or not await self._moves(connection):
                    return response
                response.release()
        raise AssertionError("the last attempt returns or raises")

    async def _moves(self, connection: Connection) -> bool:
        """After an answer that an API server without etcd gives, too: whether another server is ready instead."""
        self._session.leave(connection)
        return await self._session.server() != connection.server

    async def _request_once(
        self, connection: Connection, method: str, path: str, own: Mapping[str, str], **options: Any
    ) -> ClientResponse:
        """Send a request; if the credentials are rejected, again with those of a new login."""
        for last in (False, True):
            connection.headers.update(own)
            response = await connection.pool.request(
                method, f"{connection.host}{path}", headers=connection.headers, **options, **connection.options
            )
            if response.status != 401 or last or not self._session.renew(connection):
                break
            response.release()
            connection = await self._session.connection()
        return response

    async def _discover(self, version: str) -> dict[str, tuple[str, bool]]:
        root = f"/apis/{version}" if "/" in version else f"/api/{version}"
        found = await self.get(root) or {}
        return {
            entry["kind"]: (entry["name"], entry["namespaced"])
            for entry in found.get("resources", ())
            if "/" not in entry["name"]
        }

    def _error_answer(self, status: int, body: bytes, headers: Mapping[str, str], method: str, path: str) -> Trouble:
        expired = expired_certificate(self._session, self.name) if status == 401 else None
        return expired or api_error(status, body, headers, method=method, path=path, where=self.name)

    def _connection_error(self, error: BaseException) -> Trouble:
        distrusted = getattr(error, "certificate_error", None)
        if distrusted is None:
            return self._unreachable(error)
        return certificate_error(distrusted, self._session, self.name)

    def _unreachable(self, error: BaseException) -> Unreachable:
        return Unreachable(f"the API server does not answer: {_describe_error(error)}", where=self.name)


def _describe_error(error: BaseException) -> str:
    """The error message of the operating system with the address, without the text that the HTTP library adds."""
    cause = getattr(error, "os_error", None)
    number = cause.errno if isinstance(cause, OSError) else None
    if number is None or number <= 0:
        return str(error) or type(error).__name__
    return f"{getattr(error, 'host', '')}:{getattr(error, 'port', '')}: {os.strerror(number)}"


def selectors(labels: str, fields: str) -> list[tuple[str, str]]:
    """The query parameters for a label and a field selector; empty selectors are omitted."""
    wanted = (("labelSelector", labels), ("fieldSelector", fields))
    return [(name, value) for name, value in wanted if value]
