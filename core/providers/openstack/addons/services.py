"""Cinder and Octavia for the software in a cluster: its login, an application credential, and its settings.

Sources: https://docs.openstack.org/keystone/latest/user/application_credentials.html; `AuthOpts` in
cloud-provider-openstack's pkg/client/client.go, and `LoadBalancerOpts` in its pkg/openstack/openstack.go.
"""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from functools import partial
from pathlib import Path
from typing import Any

from core.engine.step import Report
from core.machines.state import File
from core.providers.cloud_services import FOLDER, SETTINGS, CloudClient
from core.providers.openstack.client.calls import Calls
from core.providers.openstack.client.errors import Forbidden
from core.providers.openstack.networking.networks import Networks
from core.providers.openstack.objects.names import Marks
from core.providers.openstack.objects.offerings import Offerings
from core.support.errors import Refusal

_SERVICE_TYPES = {"cinder": ("block-storage", "volumev3"), "octavia": ("load-balancer",)}
_WITHHELD_ROLES = ("admin", "manager")
_CREDENTIAL = ("id", "name", "secret")
_AUTHORITY = f"{FOLDER}/ca.crt"

Sections = Mapping[str, Mapping[str, str | None]]


class ClusterServices:
    """Implements `CloudServices`. A cluster's login has the environment's mark in its description."""

    def __init__(self, calls: Calls, marks: Marks, offerings: Offerings, networks: Networks) -> None:
        self._calls = calls
        self._marks = marks
        self._offerings = offerings
        self._networks = networks

    async def offered(self) -> frozenset[str]:
        return await self._calls.query(_offered)

    async def shares_login(self) -> bool:
        return await self._calls.query(lambda cloud: _own_credential(cloud) is not None)

    async def has_login(self, cluster: str) -> bool:
        return bool(await self._calls.query(partial(self._logins, cluster=cluster)))

    async def create_login(self, cluster: str, secret: str, report: Report) -> None:
        name = self._marks.cluster_name(cluster)

        def create(cloud: Any) -> None:
            token = _token(cloud)
            roles = [{"name": role} for role in token.role_names if role not in _WITHHELD_ROLES]
            cloud.identity.create_application_credential(
                token.user_id, name, secret=secret, description=self._marks.description, roles=roles
            )

        try:
            await self._calls.execute(create)
        except Forbidden as error:
            fix = "log in with an application credential, or switch `addons.cinder` and `addons.octavia` off"
            raise Refusal(
                f"no application credential for {cluster}: {error.what}", where=error.where, fix=fix
            ) from None
        report(f"application credential {name} created")

    async def remove_login(self, cluster: str, report: Report) -> None:
        """Remove a cluster's login; for "", those of all clusters."""
        for login in await self._calls.query(partial(self._logins, cluster=cluster)):
            await self._calls.execute(partial(_delete_login, login=login.id))
            report(f"application credential {login.name} removed")

    async def client(self, cluster: str, secret: str, *, volumes: bool) -> CloudClient:
        name = self._marks.cluster_name(cluster)
        login, authority = await self._calls.query(partial(_login_settings, name=name, secret=secret))
        external = await self._networks.external()
        balancers = {
            "floating-network-id": external.id if external else None,
            "internal-lb": None if external else "true",
            # Only their security group lets load balancers in.
            "node-selector": "node-role.kubernetes.io/worker",
            "create-monitor": "true",
        }
        settings = File(SETTINGS, settings_text({"Global": login, "LoadBalancer": balancers}), 0o600, secret=True)
        files = (settings, *([File(_AUTHORITY, authority)] if authority else []))
        return CloudClient(name, files, volumes and await self._has_zoned_volumes())

    async def _has_zoned_volumes(self) -> bool:
        """The driver asks for a volume in the zone of the pod's node, which Cinder refuses if it has no such zone."""
        of_volumes, of_servers = await asyncio.gather(self._calls.query(_volume_zones), self._offerings.zones())
        return of_volumes.issuperset(of_servers)

    def _logins(self, cloud: Any, cluster: str) -> list[Any]:
        if _own_credential(cloud):
            return []
        listed = cloud.identity.application_credentials(_token(cloud).user_id)
        marked = [login for login in listed if login.description == self._marks.description]
        return [login for login in marked if not cluster or login.name == self._marks.cluster_name(cluster)]


def settings_text(sections: Sections) -> bytes:
    """Settings in the format of git-config(1), which the package gcfg reads."""
    lines = []
    for section, values in sections.items():
        lines += [f"[{section}]", *(f"{key} = {_quoted(value)}" for key, value in values.items() if value)]
    return "".join(f"{line}\n" for line in lines).encode()


def _quoted(value: str) -> str:
    return '"' + value.replace("\\", "\\\\").replace('"', '\\"').replace("\n", "\\n") + '"'


def _token(cloud: Any) -> Any:
    return cloud.session.auth.get_access(cloud.session)


def _offered(cloud: Any) -> frozenset[str]:
    """From the catalog in the token, without a request."""
    endpoints = _token(cloud).service_catalog.get_endpoints(region_name=cloud.config.region_name or None)
    return frozenset(name for name, types in _SERVICE_TYPES.items() if any(map(endpoints.get, types)))


def _volume_zones(cloud: Any) -> set[str]:
    return {zone.name for zone in cloud.block_storage.availability_zones()}


def _own_credential(cloud: Any) -> dict[str, str] | None:
    """The operator's login if it is an application credential, which by default may create no other."""
    auth = cloud.config.auth
    if not auth.get("application_credential_secret"):
        return None
    return {f"application-credential-{part}": auth.get(f"application_credential_{part}") for part in _CREDENTIAL}


def _login_settings(cloud: Any, name: str, secret: str) -> tuple[dict[str, str | None], bytes]:
    """The section `Global`, and the certificates with which the operator verifies the cloud, if any."""
    verify = cloud.config.get_requests_verify_args()[0]
    authority = Path(verify).expanduser().read_bytes() if isinstance(verify, str) else b""
    credential = {"application-credential-name": name, "application-credential-secret": secret}
    return {
        "auth-url": cloud.config.auth["auth_url"],
        "region": cloud.config.region_name,
        "user-id": _token(cloud).user_id,
        **(_own_credential(cloud) or credential),
        "ca-file": _AUTHORITY if authority else None,
        "tls-insecure": "true" if verify is False else None,
    }, authority


def _delete_login(cloud: Any, login: str) -> None:
    cloud.identity.delete_application_credential(_token(cloud).user_id, login)
