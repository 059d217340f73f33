"""Defers reading the system's certificate authorities until a connection needs them.

aiohttp reads them twice when it is imported (aiohttp/connector.py, `_make_ssl_context`), which takes nearly as long
as the rest of its import. A kubeconfig with an authority of its own uses neither copy.
"""

from __future__ import annotations

import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

_READING = threading.Lock()
_read_authorities = ssl.SSLContext.set_default_verify_paths


class _DeferredContext(ssl.SSLContext):
    """A TLS context that loads the system's authorities just before its first connection, and becomes a normal one."""

    def wrap_bio(self, *arguments: Any, **options: Any) -> ssl.SSLObject:
        return _completed(self).wrap_bio(*arguments, **options)

    def wrap_socket(self, *arguments: Any, **options: Any) -> ssl.SSLSocket:
        return _completed(self).wrap_socket(*arguments, **options)


def _completed(context: ssl.SSLContext) -> ssl.SSLContext:
    with _READING:
        if isinstance(context, _DeferredContext):
            _read_authorities(context)
        context.__class__ = ssl.SSLContext
    return context


@contextmanager
def deferred_system_trust() -> Iterator[None]:
    """Defer loading the system's authorities for the TLS contexts that this thread creates inside the block.

    Their other settings are unchanged.
    """
    thread = threading.current_thread()

    def defer(context: ssl.SSLContext) -> None:
        if threading.current_thread() is thread and type(context) is ssl.SSLContext:
            context.__class__ = _DeferredContext
        else:
            _read_authorities(context)

    ssl.SSLContext.set_default_verify_paths = defer  # type: ignore[method-assign, assignment]
    try:
        yield
    finally:
        ssl.SSLContext.set_default_verify_paths = _read_authorities  # type: ignore[method-assign]
