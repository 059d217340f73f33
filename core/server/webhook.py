"""Posts the waiting events to the webhook, in their order and at least once."""

from __future__ import annotations

import hashlib
import hmac
import logging
import time

import aiohttp

from core.server.service import Service
from core.server.settings import Webhook, read_own_secret
from core.support.errors import Trouble

_TIMEOUT, _MAX_PAUSE = 10, 300

_log = logging.getLogger(__name__)


class Deliveries:
    """After a failure it waits twice as long each time."""

    def __init__(self, service: Service) -> None:
        self._service = service
        self._pause = 0.0
        self._failed = 0.0

    async def deliver(self) -> None:
        service, webhook = self._service, self._service.settings.webhook
        if webhook is None or time.monotonic() - self._failed < self._pause:
            return
        for number, body in await service.call(service.state.events.waiting):
            try:
                await _post(webhook, number, body.encode())
            except (aiohttp.ClientError, OSError, Trouble) as error:
                self._failed, self._pause = time.monotonic(), min(max(1, 2 * self._pause), _MAX_PAUSE)
                # Not aiohttp's message, which has the URL: that is a secret for most chat services.
                reason = error if isinstance(error, Trouble) else getattr(error, "status", type(error).__name__)
                _log.warning("the webhook failed (%s); next attempt in %d s", reason, self._pause)
                return
            self._pause = 0
            await service.call(service.state.events.remove, number)


async def _post(webhook: Webhook, number: int, body: bytes) -> None:
    headers = {"Content-Type": "application/json", "Gondolier-Event": str(number)}
    if webhook.secret_file:
        digest = hmac.new(read_own_secret(webhook.secret_file).encode(), body, hashlib.sha256).hexdigest()
        headers["Gondolier-Signature"] = f"sha256={digest}"
    async with aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(total=_TIMEOUT), trust_env=True) as session:
        (await session.post(webhook.url, data=body, headers=headers, raise_for_status=True)).release()
