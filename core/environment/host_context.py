"""The context of one Docker host's steps."""

from __future__ import annotations

from dataclasses import dataclass, field

from core.cluster.spec.blueprint import Quirks, quirks_of
from core.machines.observed import HostFacts
from core.model.schema.docker_host import DockerStandaloneHost
from core.providers.machine_context import MachineContext, Node
from core.providers.own_software import DOCKER_CE
from core.support.errors import Unknown


@dataclass(slots=True, kw_only=True)
class HostContext(MachineContext):
    """One Docker host of one environment; `quirks` and `release`, as "debian 13", are known once it was reached."""

    host: DockerStandaloneHost
    node: Node
    quirks: Quirks | None = field(default=None)
    release: str = ""
    has_docker_ce: bool = False

    def consider(self, name: str, facts: HostFacts) -> None:
        """Remember the host's engine, which the plan would otherwise install. Raises `Refusal` if it cannot be used."""
        self.check(name, facts)
        self.has_docker_ce = DOCKER_CE in facts.container_packages

    def record_facts(self, node: Node, facts: HostFacts) -> None:
        """Remember the quirks of the machine."""
        self.quirks = quirks_of(facts)
        self.release = facts.system
        self.has_docker_ce = DOCKER_CE in facts.container_packages

    @property
    def is_serving(self) -> bool:
        """Whether the host was deployed before, and answers."""
        return self.quirks is not None and self.store.machines.get(self.environment, self.node.name) is not None

    @property
    def known_quirks(self) -> Quirks:
        """The quirks of the machine. Raises `Unknown` before its facts are gathered."""
        if self.quirks is None:
            raise Unknown(f"what kind of machine {self.node.name} is")
        return self.quirks
