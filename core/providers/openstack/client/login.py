"""Logins to clouds with clouds.yaml, OS_* variables or application credentials, as read by openstacksdk."""

from __future__ import annotations

import threading
from typing import Any

from openstack.config.cloud_region import CloudRegion
from openstack.connection import Connection
from requests import PreparedRequest
from requests.utils import get_netrc_auth

from core.providers.openstack.client.configuration import read_cloud
from core.support.http.proxies import netrc_login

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
        connection = Connection(config=self._sharing(self._settings))
        connection.session.session.auth = _with_netrc
        return connection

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


def _with_netrc(request: PreparedRequest) -> PreparedRequest:
    """Give a request without a login the one that ~/.netrc lists under its host's name, else the one in its URL.

    A session without an `auth` also sends the `default` password, even in place of an OpenID Connect token
    (requests 2.34, `Session.prepare_request`).
    """
    if "Authorization" not in request.headers:
        url = str(request.url)
        # Asking requests first saves the import of aiohttp where no entry applies.
        login = get_netrc_auth(url) and netrc_login(url)
        request.prepare_auth((login.login, login.password) if login else None)
    return request
