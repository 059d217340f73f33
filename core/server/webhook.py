"""Posts the waiting events to the webhook, at least once, and in their order unless the receiver refuses one."""

from __future__ import annotations

import hashlib
import hmac
import logging
import time
from collections.abc import Callable
from dataclasses import dataclass

import aiohttp

from core.agent.common.chat_formats import request_for
from core.api.access import USER_AGENT
from core.server.service import Service
from core.server.settings import Webhook, read_own_secret
from core.support.errors import Refusal, Transient, Trouble
from core.support.http.proxies import with_netrc, with_proxy
from core.support.http.trust import client_tls

_TIMEOUT, _MAX_PAUSE = 10, 300

_BUSY = (408, 429)
"""The HTTP statuses of a busy receiver. Like a 5xx, they say nothing about the event itself."""

_log = logging.getLogger(__name__)


class _Refused(Refusal):
    """The receiver does not take this event, but may take the next."""


@dataclass(frozen=True, slots=True)
class _Pause:
    """A back-off after a failure; each is twice as long as the one before."""

    seconds: float = 0.0
    end: float = 0.0

    def longer(self, now: float) -> _Pause:
        seconds = min(max(1, 2 * self.seconds), _MAX_PAUSE)
        return _Pause(seconds, now + seconds)


class Deliveries:
    """Delivers events to the webhook.

    While the receiver is unreachable all events wait; an event that it refuses does not hold up the others.
    """

    def __init__(self, service: Service, clock: Callable[[], float] = time.monotonic) -> None:
        self._service, self._clock = service, clock
        self._outage = _Pause()
        self._refused: dict[int, _Pause] = {}

    async def deliver(self) -> None:
        service, webhook = self._service, self._service.settings.webhook
        if webhook is None or self._clock() < self._outage.end:
            return
        waiting = await service.call(service.state.events.waiting)
        self._refused = {number: self._refused.get(number, _Pause()) for number, _ in waiting}
        try:
            for number, body in waiting:
                if self._clock() >= self._refused[number].end:
                    await self._attempt(webhook, number, body)
        except (aiohttp.ClientError, OSError, Trouble) as error:
            self._outage = self._outage.longer(self._clock())
            # Not aiohttp's message, which has the URL: that is a secret for most chat services.
            reason = error if isinstance(error, Trouble) else type(error).__name__
            _log.warning("the webhook failed (%s); next attempt in %d s", reason, self._outage.seconds)

    async def _attempt(self, webhook: Webhook, number: int, body: str) -> None:
        try:
            _require_success(await _post(webhook, number, body))
        except _Refused as refusal:
            pause = self._refused[number] = self._refused[number].longer(self._clock())
            _log.warning("the webhook refused event %d (%s); next attempt in %d s", number, refusal, pause.seconds)
        else:
            await self._service.call(self._service.state.events.remove, number)
        self._outage = _Pause()


def _require_success(status: int) -> None:
    if status >= 500 or status in _BUSY:
        raise Transient(f"HTTP {status}")
    if 300 <= status < 400:
        raise _Refused(
            f"HTTP {status}", fix="redirects are not followed: put the final address in `server.webhook.url`"
        )
    if not 200 <= status < 300:
        raise _Refused(f"HTTP {status}")


async def _post(webhook: Webhook, number: int, event: str) -> int:
    """Post an event, and return the HTTP status.

    Redirects are not followed: aiohttp would send a GET without the event.
    """
    body, headers = request_for(webhook.url, webhook.format, event)
    headers |= {"User-Agent": USER_AGENT, "Gondolier-Event": str(number)}
    if webhook.secret_file:
        digest = hmac.new(read_own_secret(webhook.secret_file).encode(), body, hashlib.sha256).hexdigest()
        headers["Gondolier-Signature"] = f"sha256={digest}"
    async with (
        aiohttp.ClientSession(
            timeout=aiohttp.ClientTimeout(total=_TIMEOUT), middlewares=(with_proxy, with_netrc)
        ) as session,
        session.post(webhook.url, data=body, headers=headers, allow_redirects=False, ssl=client_tls()) as response,
    ):
        return response.status
