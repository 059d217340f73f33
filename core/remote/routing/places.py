"""Where an environment is, and a proxy that sends each call of a part there."""

from __future__ import annotations

import inspect
from collections.abc import AsyncGenerator, AsyncIterator
from contextlib import aclosing, asynccontextmanager
from functools import partial
from typing import Any

from core.api.objects import CONTEXT
from core.store.store import Store
from core.support.errors import NotFound
from core.support.spelling import did_you_mean


class Places:
    """The names in the home; it is hosted on the worker, like all that uses the database."""

    def __init__(self, store: Store) -> None:
        self._store = store

    async def names(self) -> list[str]:
        return [record.name for record in self._store.environments.list()]

    async def is_here(self, name: str) -> bool:
        return name.startswith(CONTEXT) or self._store.environments.get(name) is not None


def _environment_of(subject: Any) -> str:
    """The environment of "ENVIRONMENT[/COMPONENT]", or of anything with that attribute."""
    return subject.partition("/")[0] if isinstance(subject, str) else str(subject.environment)


class Routed:
    """A part whose calls go to the home or the server by their first argument; those that the server's part lacks stay.

    A subclass defines the calls that need both.
    """

    def __init__(self, places: Places, own: Any, held: Any) -> None:
        self._places, self._own, self._held = places, own, held

    async def _is_here(self, subject: Any) -> bool:
        return await self._places.is_here(_environment_of(subject))

    def __getattr__(self, name: str) -> Any:
        own = getattr(self._own, name)
        if not hasattr(self._held, name):
            return own
        held = getattr(self._held, name)
        if inspect.iscoroutinefunction(held):
            return partial(self._call, own, held)
        return partial(self._enter if hasattr(held, "__wrapped__") else self._stream, own, held)

    async def _call(self, own: Any, held: Any, subject: Any, *arguments: Any, **options: Any) -> Any:
        async with self._chosen(own, held, subject) as method:
            return await method(subject, *arguments, **options)

    async def _stream(self, own: Any, held: Any, subject: Any, *arguments: Any, **options: Any) -> AsyncGenerator[Any]:
        async with (
            self._chosen(own, held, subject) as method,
            aclosing(method(subject, *arguments, **options)) as stream,
        ):
            async for element in stream:
                yield element

    @asynccontextmanager
    async def _enter(self, own: Any, held: Any, subject: Any, *arguments: Any, **options: Any) -> AsyncIterator[Any]:
        async with self._chosen(own, held, subject) as method, method(subject, *arguments, **options) as resource:
            yield resource

    @asynccontextmanager
    async def _chosen(self, own: Any, held: Any, subject: Any) -> AsyncIterator[Any]:
        if await self._is_here(subject):
            yield own
            return
        try:
            yield held
        except NotFound as missing:
            if missing.what == f"there is no environment {(name := _environment_of(subject))}":
                missing.fix = did_you_mean(name, await self._places.names(), missing.fix)
            raise
