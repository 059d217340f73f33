"""Finds out whether an environment is in the home or on the server, and routes calls there."""

from __future__ import annotations

from collections.abc import AsyncGenerator, AsyncIterator, Callable, Coroutine
from contextlib import AbstractAsyncContextManager, aclosing, asynccontextmanager
from functools import partial
from inspect import getmembers, isfunction
from types import SimpleNamespace
from typing import Any, ParamSpec, TypeVar, cast

from core.api.objects import CONTEXT
from core.api.team.calls import CALLS
from core.remote.client import Client
from core.remote.parts.calls import perform
from core.store.store import Store
from core.support.errors import NotFound
from core.support.spelling import did_you_mean

P = ParamSpec("P")
T = TypeVar("T")


class Places:
    """The names in the home; it is hosted on the worker, like all that uses the database."""

    def __init__(self, store: Store) -> None:
        self._store = store

    async def names(self) -> list[str]:
        return [record.name for record in self._store.environments.list()]

    async def is_local(self, name: str) -> bool:
        return name.startswith(CONTEXT) or self._store.environments.get(name) is not None


def _environment_of(subject: Any) -> str:
    """The environment of "ENVIRONMENT[/COMPONENT]", or of anything with that attribute."""
    return subject.partition("/")[0] if isinstance(subject, str) else str(subject.environment)


def _returns(method: Callable[..., object]) -> str:
    return str(method.__annotations__["return"]).partition("[")[0]


class Router:
    """Joins a local and a remote method of the same signature into one that chooses by its first argument."""

    def __init__(self, places: Places, client: Client) -> None:
        self._places, self._client = places, client

    def join(self, part: str, protocol: Callable[..., T], local: object, remote: object) -> T:
        """A backend's part with every method routed. One that `remote` lacks must be in the table of calls."""
        kinds: dict[str, Any] = dict.fromkeys(("AsyncIterator", "AsyncGenerator"), self.stream)
        kinds["AbstractAsyncContextManager"], routed = self.context, SimpleNamespace()
        for name, declared in getmembers(protocol, isfunction):
            if not name.startswith("_"):
                route = kinds.get(_returns(declared), self.call)
                method = getattr(remote, name, None) or self.from_table(f"{part}.{name}")
                setattr(routed, name, route(getattr(local, name), method))
        return cast("T", routed)

    def from_table(self, method: str) -> Callable[..., Coroutine[Any, Any, Any]]:
        return partial(perform, self._client, CALLS[method])

    async def is_local(self, subject: object) -> bool:
        return await self._places.is_local(_environment_of(subject))

    def call(
        self, local: Callable[P, Coroutine[Any, Any, T]], remote: Callable[P, Coroutine[Any, Any, T]]
    ) -> Callable[P, Coroutine[Any, Any, T]]:
        async def routed(*arguments: P.args, **options: P.kwargs) -> T:
            async with self._chosen(local, remote, arguments[0]) as method:
                return await method(*arguments, **options)

        return routed

    def stream(
        self, local: Callable[P, AsyncIterator[T]], remote: Callable[P, AsyncIterator[T]]
    ) -> Callable[P, AsyncGenerator[T]]:
        async def routed(*arguments: P.args, **options: P.kwargs) -> AsyncGenerator[T]:
            async with (
                self._chosen(local, remote, arguments[0]) as method,
                # Both are generators; the protocols promise only iterators.
                aclosing(cast("AsyncGenerator[T]", method(*arguments, **options))) as stream,
            ):
                async for element in stream:
                    yield element

        return routed

    def context(
        self, local: Callable[P, AbstractAsyncContextManager[T]], remote: Callable[P, AbstractAsyncContextManager[T]]
    ) -> Callable[P, AbstractAsyncContextManager[T]]:
        @asynccontextmanager
        async def routed(*arguments: P.args, **options: P.kwargs) -> AsyncIterator[T]:
            async with self._chosen(local, remote, arguments[0]) as method, method(*arguments, **options) as resource:
                yield resource

        return routed

    @asynccontextmanager
    async def _chosen(self, local: T, remote: T, subject: object) -> AsyncIterator[T]:
        if await self.is_local(subject):
            yield local
            return
        try:
            yield remote
        except NotFound as missing:
            if missing.what == f"there is no environment {(name := _environment_of(subject))}":
                missing.fix = did_you_mean(name, await self._places.names(), missing.fix)
            raise
