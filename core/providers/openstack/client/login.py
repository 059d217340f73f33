"""Logins to clouds with clouds.yaml, OS_* variables or application credentials, as read by openstacksdk."""

from __future__ import annotations

import threading
from typing import Any

from openstack.config.cloud_region import CloudRegion
from openstack.connection import Connection

from core.providers.openstack.client.configuration import read_cloud

_TIMEOUT = 60
"""Seconds that one request may take."""


class CloudLogin:
    """A login to a cloud, shared by all its connections.

    `cloud` is an entry of clouds.yaml, or `envvars` for the OS_* variables; `timeout` is the limit of one request in
    seconds.
    """

    def __init__(
        self, cloud: str, region: str | None = None, project: str | None = None, timeout: int = _TIMEOUT
    ) -> None:
        self.cloud = cloud
        self._timeout = timeout
        self._region = region
        self._project = project
        self._lock = threading.Lock()
        self._settings: CloudRegion | None = None
        # Caches the API versions of services for all connections; not empty, as the SDK does not share an empty cache.
        self._discovered: dict[str, Any] = {"": None}

    def connect(self) -> Connection:
        """A connection for the calling thread; sends nothing yet. Raises `Refusal` if the settings are wrong."""
        with self._lock:
            if self._settings is None:
                self._settings = read_cloud(self.cloud, self._region, self._project, self._timeout)
        return Connection(config=self._sharing(self._settings))

    def _sharing(self, settings: CloudRegion) -> CloudRegion:
        return CloudRegion(
            name=settings.name,
            region_name=settings.region_name,
            # A copy, as the SDK stores in it what it learns about services.
            config=dict(settings.config),
            auth_plugin=settings.get_auth(),
            app_name="gondolier",
            discovery_cache=self._discovered,
        )
