"""The controller manager: all controllers of a cluster, started and stopped together."""

from __future__ import annotations

import time
from collections.abc import Callable

from core.simulator.kubernetes.controllers.driver import Driver
from core.simulator.kubernetes.controllers.event_expiry import EventExpiry
from core.simulator.kubernetes.controllers.lifecycle import Settings
from core.simulator.kubernetes.controllers.registry import controllers
from core.simulator.kubernetes.objects import Objects


class Controllers:
    """Runs between `start` and `stop`; pauses while `usable` returns False, and reports errors to `failed`."""

    def __init__(
        self,
        objects: Objects,
        settings: Settings | None = None,
        *,
        clock: Callable[[], float] = time.time,
        usable: Callable[[], bool] = lambda: True,
        failed: Callable[[str], None] = lambda text: None,
    ) -> None:
        self._driver = Driver(objects, controllers(settings or Settings()), clock, usable, failed)
        self._expiry = EventExpiry(objects, clock)

    async def start(self) -> None:
        """Start the controllers and return at once."""
        await self._driver.start()
        await self._expiry.start()

    async def stop(self) -> None:
        """Stop the controllers; the cluster's objects do not change."""
        await self._expiry.stop()
        await self._driver.stop()
