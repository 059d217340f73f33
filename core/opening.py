"""Opens the backend: the one place where a front end gets an implementation of `core.api`.

The backend is imported on demand, so that neither `--help` nor the first paint waits for it.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import AbstractAsyncContextManager, contextmanager
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from core.api.backend import BackendApi, ConsoleApi
    from core.api.home.index import IndexApi
    from core.api.home.prompts import AskSecret
    from core.api.team.interface import LoginApi
    from core.backend import Backend
    from core.remote.backend import TeamBackend


def open_for_command(
    ask_secret: AskSecret | None, *, local: bool = False, caller: str | None = None
) -> AbstractAsyncContextManager[BackendApi]:
    """Open the backend for one command; with `local`, it uses no server."""
    return _backend_class(local=local).open(caller, ask_secret)


def open_logins() -> LoginApi:
    from core.remote.login.logins import Logins
    from core.store.home import home_directory

    return Logins(home_directory())


def _is_logged_in() -> bool:
    from core.store.home import LOGIN, home_directory

    return os.path.exists(home_directory() / LOGIN)  # noqa: PTH110 (it never raises, and the store says what is wrong)


def _backend_class(*, local: bool = False) -> type[Backend | TeamBackend]:
    if not local and _is_logged_in():
        from core.remote.backend import TeamBackend

        return TeamBackend
    from core.backend import Backend

    return Backend


@contextmanager
def open_index(*, local: bool = False) -> Iterator[IndexApi]:
    """The names in the home, and unless `local` on its server, for answers that must not wait for the backend."""
    from core.index import Index
    from core.store.store import Store

    with Store() as store:
        if not local and _is_logged_in():
            from core.remote.index import TeamIndex

            yield TeamIndex(store)
        else:
            yield Index(store)


async def open_for_console() -> ConsoleApi:
    """The backend for a console, which closes it; it is imported and opened in a thread."""
    import asyncio

    return await asyncio.to_thread(_console_backend)


def _console_backend() -> ConsoleApi:
    from core.backend.worker import Worker
    from core.kube.client.head_start import HEAD_START
    from core.kube.client.lazy_imports import load_aiohttp

    HEAD_START.offered = True
    if _is_logged_in():
        load_aiohttp()
        from core.remote.backend import TeamBackend

        return TeamBackend(worker=Worker(), for_console=True)
    return _backend_class(local=True)(worker=Worker())
