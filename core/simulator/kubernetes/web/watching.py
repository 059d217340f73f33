"""The handler for watches, which stream the changes of a collection."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable

import msgspec
from aiohttp import web

from core.simulator.kubernetes.errors import ApiError
from core.simulator.kubernetes.history import Event
from core.simulator.kubernetes.kinds import Kind
from core.simulator.kubernetes.objects import Subscription
from core.simulator.kubernetes.selectors import Selection
from core.simulator.kubernetes.unstructured import Object
from core.simulator.kubernetes.web.backend import Backend
from core.simulator.kubernetes.web.reading import selection_of
from core.simulator.kubernetes.web.responses import format_object, requested_format
from core.simulator.kubernetes.web.target import Target, flag, number

_INITIAL_END = "k8s.io/initial-events-end"
_NAME_SELECTOR = "metadata.name="


async def watch(backend: Backend, request: web.Request, kind: Kind, target: Target) -> web.StreamResponse:
    """Send changes from a version on; without a version, the existing objects come first.

    The watch ends after `timeoutSeconds`, when the server stops, or when the client disconnects.
    """
    selection = selection_of(request, target)
    if target.name:
        selection = Selection(target.resource, target.namespace, selection.labels, f"{_NAME_SELECTOR}{target.name}")
    requested_format(request)
    response = web.StreamResponse(headers={"Content-Type": "application/json", "Cache-Control": "no-cache, private"})
    try:
        stream = _Watch(backend, request, kind, selection)
    except ApiError as error:
        if error.status != 410:
            raise
        await response.prepare(request)
        await response.write(_line("ERROR", error.body()))
        return response
    await response.prepare(request)
    try:
        await stream.run(response)
    finally:
        stream.close()
    return response


class _Watch:
    """An open watch."""

    def __init__(self, backend: Backend, request: web.Request, kind: Kind, selection: Selection) -> None:
        self._backend = backend
        self._request = request
        self._kind = kind
        self._selection = selection
        self._plain = not requested_format(request)
        self._bookmarks = flag(request.query, "allowWatchBookmarks")
        version = request.query.get("resourceVersion", "")
        self._initial = version in ("", "0") or flag(request.query, "sendInitialEvents")
        since = None if self._initial else self._since(version)
        self._events: Subscription = backend.objects.subscribe(selection.resource, since=since)
        backend.watches.add(self._events)

    def _since(self, text: str) -> int:
        if not text.isdecimal():
            raise ApiError(400, "BadRequest", f"Invalid value: {text!r}: strconv.ParseUint: invalid syntax")
        version, current = int(text), self._backend.objects.version
        if version > current:
            message = f"Too large resource version: {version}, current: {current}"
            raise ApiError(504, "Timeout", message, headers={"Retry-After": "1"})
        return version

    def close(self) -> None:
        """End the subscription."""
        self._events.close()
        self._backend.watches.discard(self._events)

    async def run(self, response: web.StreamResponse) -> None:
        """Send events until the timeout or the end of the subscription."""
        if self._initial:
            await self._send_initial_events(response)
        timeout = number(self._request.query, "timeoutSeconds")
        max_seconds = self._backend.settings.longest_watch
        clock = asyncio.get_running_loop().time
        end = clock() + (min(timeout, max_seconds) if timeout and timeout > 0 else max_seconds)
        while (remaining := end - clock()) > 0:
            if not await self._send_next(response, min(remaining, self._backend.settings.bookmarks)):
                return

    async def _send_next(self, response: web.StreamResponse, timeout: float) -> bool:
        try:
            async with asyncio.timeout(timeout):
                batch = await self._events.batch()
        except TimeoutError:
            await self._send_bookmark(response)
            return True
        except StopAsyncIteration:
            return False
        except ApiError as error:
            await response.write(_line("ERROR", error.body()))
            return False
        if lines := b"".join(self._lines(batch)):
            await response.write(lines)
        return True

    def _lines(self, batch: Iterable[Event]) -> Iterable[bytes]:
        for event in batch:
            event_type = self._selection.event_type(event)
            if event_type is None:
                continue
            if self._plain and event_type == event.type:
                yield event.line
            else:
                yield _line(event_type, format_object(self._request, self._kind, event.object))

    async def _send_initial_events(self, response: web.StreamResponse) -> None:
        version = self._backend.objects.version
        items = self._backend.objects.items(self._selection.resource, self._selection.namespace)
        selected = [raw for key, raw in items if self._selection.matches(key, raw)]
        if self._plain:
            lines = [b'{"type":"ADDED","object":%s}\n' % raw for raw in selected]
        else:
            lines = [
                _line("ADDED", format_object(self._request, self._kind, msgspec.json.decode(raw))) for raw in selected
            ]
        if lines:
            await response.write(b"".join(lines))
        if flag(self._request.query, "sendInitialEvents"):
            await response.write(self._bookmark(version, {_INITIAL_END: "true"}))

    async def _send_bookmark(self, response: web.StreamResponse) -> None:
        if self._bookmarks and not self._events.pending:
            await response.write(self._bookmark(self._backend.objects.version))

    def _bookmark(self, version: int, annotations: Object | None = None) -> bytes:
        metadata: Object = {"resourceVersion": str(version), "creationTimestamp": None}
        metadata |= {"annotations": annotations} if annotations else {}
        obj = {"kind": self._kind.name, "apiVersion": self._kind.api_version, "metadata": metadata}
        if not self._plain:
            obj = {"kind": "PartialObjectMetadata", "apiVersion": "meta.k8s.io/v1", "metadata": metadata}
            obj = format_object(self._request, self._kind, obj) | {"metadata": metadata}
        return _line("BOOKMARK", obj)


def _line(type: str, obj: Object) -> bytes:
    return msgspec.json.encode({"type": type, "object": obj}) + b"\n"
