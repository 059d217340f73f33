"""Server groups: keep all machines of a component on different hosts, as etcd members can have any role."""

from __future__ import annotations

from typing import Any

from core.engine.step import Change, Report
from core.model.schema.providers import OpenStack
from core.providers.openstack.client.calls import Calls
from core.providers.openstack.client.errors import NotFound
from core.providers.openstack.networking.security_groups import RoleSpec
from core.providers.openstack.objects.names import Marks
from core.providers.openstack.objects.ownership import deletion
from core.providers.openstack.objects.records import Infrastructure, ServerGroup

POLICIES = {"soft": "soft-anti-affinity", "hard": "anti-affinity"}
"""Nova's name of each policy; with `soft`, machines share a host if no other is free."""


class ServerGroups:
    """Checks and creates the server groups of an environment; without anti-affinity there are none."""

    def __init__(self, calls: Calls, marks: Marks, provider: OpenStack) -> None:
        self._calls = calls
        self._marks = marks
        self._policy = POLICIES.get(provider.anti_affinity)

    def name_of(self, component: str) -> str:
        """The name of a component's group."""
        return self._marks.group_name(component, "members")

    def changes(self, specs: list[RoleSpec], infrastructure: Infrastructure) -> list[Change]:
        """The missing groups."""
        missing = self._missing(specs, infrastructure)
        return [Change("create", f"server group {name}", after=self._policy or "") for name in missing]

    async def ensure(self, specs: list[RoleSpec], infrastructure: Infrastructure, report: Report) -> None:
        """Create missing groups."""
        for name in self._missing(specs, infrastructure):
            report(f"creating server group {name}: {self._policy}")
            await self._create({"name": name, "policy": self._policy})

    async def delete(self, group: ServerGroup) -> None:
        """Remove a group, if it still exists."""
        try:
            await self._calls.execute(deletion(self._marks, "server_group", group.id))
        except NotFound:
            return

    def of(self, component: str, infrastructure: Infrastructure) -> list[ServerGroup]:
        """The existing groups of a component, at most one."""
        group = infrastructure.server_group(self.name_of(component))
        return [group] if group else []

    def _missing(self, specs: list[RoleSpec], infrastructure: Infrastructure) -> list[str]:
        if self._policy is None:
            return []
        names = dict.fromkeys(self.name_of(spec.component) for spec in specs)
        return [name for name in names if infrastructure.server_group(name) is None]

    async def _create(self, fields: dict[str, Any]) -> None:
        await self._calls.execute(lambda cloud: cloud.compute.create_server_group(**fields))
