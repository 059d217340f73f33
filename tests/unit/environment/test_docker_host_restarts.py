"""The engines of Docker hosts that serve are restarted one after another."""

from __future__ import annotations

from core.cluster.spec.blueprint import Quirks
from core.environment.context import EnvironmentContext
from core.environment.docker_hosts.steps import all_host_steps
from core.environment.order.deployment import DEPLOYMENT_RULES
from core.environment.order.rule import ordered
from core.model.document import parse
from core.model.phases import Phase
from core.store.machines import MachineRecord
from core.store.store import Store

RESTARTING = (Phase.DOCKER_ENGINE, Phase.DOCKER_NETWORK)

DOCUMENT = """\
environment: lab
provider: {kind: simulated}
components:
  - {kind: DockerStandaloneHost, name: red}
  - {kind: DockerStandaloneHost, name: new}
  - {kind: DockerStandaloneHost, name: away}
  - {kind: DockerStandaloneHost, name: blue}
"""


async def test_new_hosts_and_those_that_are_away_wait_for_nobody(store: Store) -> None:
    context = EnvironmentContext(store, parse(DOCUMENT))
    context.load_components()
    for name, host in context.hosts.items():
        host.quirks = None if name == "away" else Quirks()
        if name != "new":
            store.machines.upsert(MachineRecord("lab", name, host.node.name, "docker-host", 1))
    steps = ordered(context, all_host_steps(context), DEPLOYMENT_RULES).steps
    for phase in RESTARTING:
        behind = {step.component: step.behind for step in steps if step.phase == phase}
        ahead = {step.id for step in steps if step.component == "red" and step.phase in RESTARTING}
        assert behind == {"red": frozenset(), "new": frozenset(), "away": frozenset(), "blue": ahead}
    await context.close()
