"""Calls to the cloud from the event loop. As openstacksdk blocks, they run in threads, each with its own connection.

All connections share one login, so that a token is requested once and renewed for all when it expires.
"""

from __future__ import annotations

import asyncio
import logging
import random
import threading
import time
import warnings
from collections.abc import Awaitable, Callable
from typing import Any, TypeVar

from openstack.connection import Connection
from openstack.warnings import OpenStackWarning

from core.providers.openstack.client.errors import Busy, translate_error
from core.providers.openstack.client.login import CloudLogin
from core.providers.openstack.client.slow_calls import SlowCallNotices
from core.providers.openstack.client.thread_pool import DaemonThreadPool
from core.support.backoff import Backoff
from core.support.errors import Transient, Unreachable

THREADS = 12
"""Concurrent calls: enough to avoid queues, but not so many that they look like an attack."""

RETRY_TIMEOUT = 60.0
"""Seconds for which queries are retried while the cloud is busy or unreachable."""

LOGIN_TIMEOUT = 20.0
"""Seconds for the first login; a cloud that takes longer is considered unreachable, not restarting."""

CONNECT_TIMEOUT = 5.0
"""Seconds for establishing a connection; the response may take longer."""

_CLOSE_TIMEOUT = 1.0
"""Seconds that running calls get to finish when the provider is closed."""

_MIN_BACKOFF, _MAX_BACKOFF = 0.5, 8.0

Result = TypeVar("Result")
SdkCall = Callable[[Connection], Result]

# The SDK logs and warns about every retried request; the report has our own message for that.
logging.getLogger("openstack").setLevel(logging.ERROR)
logging.getLogger("keystoneauth").setLevel(logging.ERROR)
warnings.filterwarnings("ignore", category=OpenStackWarning)


class Calls:
    """Runs calls to one cloud; the first one logs in, `close` closes the connections."""

    def __init__(
        self,
        login: CloudLogin,
        sleep: Callable[[float], Awaitable[None]] = asyncio.sleep,
        retry_timeout: float = RETRY_TIMEOUT,
    ) -> None:
        self.cloud = login.cloud
        self._login = login
        self._sleep = sleep
        self._retry_timeout = retry_timeout
        self._notices = SlowCallNotices(login.cloud)
        self._local = threading.local()
        self._opened: list[Connection] = []
        self._threads = DaemonThreadPool(THREADS, "openstack")
        self._login_task: asyncio.Future[None] | None = None
        self._has_logged_in = False

    async def query(self, call: SdkCall[Result]) -> Result:
        """Run a read-only call; it is retried, with growing pauses, while the cloud is busy or unreachable.

        Raises:
            Transient: the cloud is still unavailable when the retry timeout expires.
            NotFound, Conflict, Refusal, Trouble: see `errors`.
        """
        spent, pauses = 0.0, Backoff(_MIN_BACKOFF, _MAX_BACKOFF, 2)
        with self._notices.watched(self._retry_timeout) as pending:
            while True:
                started = time.monotonic()
                try:
                    return await self.execute(call)
                except Transient as trouble:
                    wait = max(pauses.take() * (1 + random.random()) / 2, trouble.after)
                    spent += time.monotonic() - started + wait
                    pending.trouble, pending.retry_timeout = trouble, self._retry_timeout_for(trouble)
                    if spent > pending.retry_timeout:
                        raise
                await self._sleep(wait)

    async def execute(self, call: SdkCall[Result]) -> Result:
        """Run a call once. It may have taken effect despite a `Transient`, so check before a retry."""
        attempt = await self._ensure_login()
        try:
            return await self._run(call)
        except Unreachable:
            if self._login_task is attempt:
                self._login_task = None
            raise

    async def close(self) -> None:
        """Close all connections; running calls are abandoned after a moment."""
        await asyncio.to_thread(self._close)

    def _retry_timeout_for(self, trouble: Transient) -> float:
        is_first_contact = not self._has_logged_in and not isinstance(trouble, Busy)
        return min(self._retry_timeout, LOGIN_TIMEOUT) if is_first_contact else self._retry_timeout

    async def _ensure_login(self) -> asyncio.Future[None]:
        """Wait until the login has succeeded. All calls share one attempt, as the SDK processes logins one by one, and
        each call would wait for the timeout again.
        """
        attempt = self._login_task
        if attempt is None or (attempt.done() and (attempt.cancelled() or attempt.exception())):
            attempt = self._login_task = asyncio.ensure_future(self._log_in_once())
        await asyncio.shield(attempt)
        return attempt

    async def _log_in_once(self) -> None:
        within = min(self._retry_timeout, LOGIN_TIMEOUT)
        try:
            async with asyncio.timeout(within):
                await self._run(_log_in)
        except TimeoutError:
            message, fix = f"no answer to the login within {within:.0f} s", "check whether its API can be reached"
            raise Unreachable(message, where=f"cloud {self.cloud}", fix=fix) from None
        self._has_logged_in = True

    async def _run(self, call: SdkCall[Result]) -> Result:
        return await asyncio.get_running_loop().run_in_executor(self._threads, self._run_in_thread, call)

    def _run_in_thread(self, call: SdkCall[Result]) -> Result:
        try:
            return call(self._connection())
        except Exception as error:
            translated = translate_error(error, self.cloud)
            if translated is error:
                raise
            raise translated from error

    def _connection(self) -> Connection:
        connection: Connection | None = getattr(self._local, "connection", None)
        if connection is None:
            connection = self._local.connection = self._login.connect()
            session: Any = connection.session
            # The session accepts one number for both, but passes any value on to the HTTP library.
            session.timeout = (CONNECT_TIMEOUT, session.timeout)
            self._opened.append(connection)
        return connection

    def _close(self) -> None:
        self._threads.stop(_CLOSE_TIMEOUT)
        while self._opened:
            self._opened.pop().close()


def _log_in(cloud: Connection) -> None:
    """Request a token, unless there is a valid one."""
    cloud.session.get_token()
