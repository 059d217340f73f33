"""Runs in the foreground, for environments in the home and on the server."""

from __future__ import annotations

from core.api.home.foreground import ForegroundApi
from core.remote.parts.runs import ServerForeground
from core.remote.routing.places import Router
from core.remote.tasks import Tasks


class AllForeground:
    """Implements `ForegroundApi`."""

    def __init__(self, router: Router, local: ForegroundApi, remote: ServerForeground, tasks: Tasks) -> None:
        self._local, self._tasks = local, tasks
        self.deploy = router.call(local.deploy, remote.deploy)
        self.act = router.call(local.act, remote.act)
        self.destroy = router.call(local.destroy, remote.destroy)
        # Always local: the server has no lock to check, because it has a queue.
        self.check_deployable = local.check_deployable
        self.lock_holder = local.lock_holder

    async def cancel(self) -> bool:
        return await self._tasks.cancel() or await self._local.cancel()
