"""A project of the testbed, with operations of the product and of another user."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any, TypeVar

from core.engine.plan import PlannedStep
from core.engine.step import Level
from core.environment.access.ssh_keys import host_key, login_key
from core.environment.context import EnvironmentContext
from core.model.environment import Environment
from core.model.schema.machine_names import machines
from core.providers.base import MachineSpec, OpenPort
from core.providers.openstack.provider import OpenStackCloud
from core.store.keys import keys_directory
from core.store.store import Store
from tests.openstack import driving
from tests.openstack.driving import RunOutcome
from tests.openstack.testbed.services import Testbed

Result = TypeVar("Result")


class Lines(list[str]):
    """Collects reported messages."""

    def __call__(self, text: str, level: Level = "info") -> None:
        self.append(f"{level} {text}")

    @property
    def text(self) -> str:
        return "\n".join(self)


def spec(environment: Environment, keys: Path, name: str) -> MachineSpec:
    """The spec of a machine in the environment's cluster; its keys are created in a directory."""
    cluster = environment.clusters()[0]
    entry = next(machine for machine in machines(cluster) if machine.name == name)
    host_key(keys, name)
    options = environment.provider.machine_options(environment.components, cluster, entry)
    return MachineSpec("lab", "alpha", entry.role, name, keys / "hosts" / name, login_key(keys), options=options)


class Project:
    """The declared environment in project demo; `user` is another user with the same permissions."""

    def __init__(self, bed: Testbed, store: Store, environment: Environment) -> None:
        self.bed = bed
        self.store = store
        self.environment = environment
        self.user: Any = bed.connect()
        self.admin: Any = bed.connect("testbed-admin")

    def deploy(self, environment: Environment | None = None, *ports: OpenPort) -> RunOutcome:
        """Deploy the document with these published ports."""
        self.environment = environment or self.environment
        return asyncio.run(driving.deploy(self.store, self.environment, ports))

    def deployed(self, environment: Environment | None = None, *ports: OpenPort) -> RunOutcome:
        """Deploy successfully."""
        outcome = self.deploy(environment, *ports)
        assert outcome.state == "succeeded", outcome.text
        return outcome

    def destroyed(self) -> RunOutcome:
        """Destroy the environment successfully."""
        outcome = asyncio.run(driving.destroy(self.store, self.environment))
        assert outcome.state == "succeeded", outcome.text
        return outcome

    def emptied(self) -> None:
        """Destroy the environment."""
        if self.store.environments.get(self.environment.name) is not None:
            self.destroyed()

    def plan(self, *ports: OpenPort) -> list[PlannedStep]:
        """The steps that a deployment would apply now."""
        return asyncio.run(driving.planned(self.store, self.environment, ports))

    def with_cloud(self, work: Callable[[OpenStackCloud], Awaitable[Result]], **changes: Any) -> Result:
        """Call the provider directly; `changes` override its settings."""

        async def inside() -> Result:
            provider = self.environment.provider.model_copy(update=changes)
            self.store.environments.ensure(self.environment.name)
            context = EnvironmentContext(self.store, self.environment.model_copy(update={"provider": provider}))
            assert isinstance(context.cloud, OpenStackCloud)
            try:
                return await work(context.cloud)
            finally:
                await context.close()

        return asyncio.run(inside())

    def spec(self, name: str) -> MachineSpec:
        """The spec of a declared machine, with its keys."""
        return spec(self.environment, keys_directory(self.store.home, self.environment.name), name)

    def server(self, machine: str) -> Any:
        """A machine's server, as the user sees it."""
        servers = [
            server for server in self.user.compute.servers() if server.metadata.get("gondolier-machine") == machine
        ]
        assert len(servers) == 1, f"{len(servers)} servers of {machine}"
        return servers[0]

    def port(self, machine: str) -> Any:
        """A machine's port."""
        (port,) = self.user.network.ports(device_id=self.server(machine).id)
        return port

    def group(self, role: str) -> Any:
        """A role's security group."""
        return next(
            group for group in self.user.network.security_groups() if group.name.startswith(f"lab-alpha-{role}-")
        )

    def rules(self, role: str) -> set[str]:
        """The traffic that a role's group allows, as text."""
        return {
            f"{rule['protocol']} {rule['port_range_min']}-{rule['port_range_max']} "
            f"{rule['remote_ip_prefix'] or 'a group'}"
            for rule in self.group(role).security_group_rules
            if rule["direction"] == "ingress"
        }

    def clean(self) -> None:
        """Remove the test's leftovers and close the connections."""
        self.emptied()
        self.user.close()
        self.admin.close()
