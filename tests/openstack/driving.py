"""Runs the product's steps on the cloud, without those that need SSH, as nova's fake hypervisor boots nothing.

    python -m tests.openstack.driving deploy|destroy ENVIRONMENT [--publish 80/TCP/public]... [--kill-after WRITES]

Planning, execution, journal and recovery are the product's; only steps that need a running machine are left out.
"""

from __future__ import annotations

import argparse
import asyncio
import itertools
import os
import signal
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any
from unittest.mock import patch

from core.cluster.nodes.removal import release_machine_step
from core.engine.events import StepReported, StepRetried
from core.engine.graph_run import Result
from core.engine.plan import PlannedStep, plan
from core.engine.policy import Policy
from core.engine.run import Run, RunRequest
from core.engine.step import Graph, Report
from core.environment.cloud_network import cloud_network_steps, ports_steps
from core.environment.context import EnvironmentContext
from core.environment.order.deployment import DEPLOYMENT_RULES
from core.environment.order.rule import REQUIRES, Rule, ordered
from core.environment.plan.preflight import preflight
from core.environment.plan.removal import destroy_graph, removed_component_steps
from core.model.document import dump, parse
from core.model.environment import Environment
from core.model.phases import Phase
from core.providers.base import OpenPort
from core.providers.machine_context import Ask, MachineContext, Node
from core.providers.openstack.client.calls import Calls
from core.providers.provisioning import create_step
from core.store.store import Store

Publish = Sequence[OpenPort]


# Injected faults end after a number of attempts, not after some time, so the pauses can be short.
SHORT_PAUSES = Policy(sleep=lambda seconds: asyncio.sleep(seconds / 4))


class ContextWithoutSsh(EnvironmentContext):
    """An environment without logins to its machines."""

    async def _gather_facts(self, context: MachineContext, nodes: Sequence[Node], ask: Ask) -> None:
        """Do nothing, as the fake hypervisor's machines do not answer."""


@dataclass
class RunOutcome:
    """The final state and the messages of a run."""

    result: Result
    lines: list[str] = field(default_factory=list)

    @property
    def state(self) -> str:
        return self.result.state

    @property
    def text(self) -> str:
        """The report with the errors of failed steps."""
        failed = [f"{step.target}: {step.title}: {step.text}" for step in self.result.failed]
        return "\n".join([*self.lines, *failed, self.result.trouble])


async def graph(context: EnvironmentContext, publish: Publish = ()) -> Graph:
    """The steps of a deployment that change the cloud."""
    await context.observe()
    # These machines get no programs, so their publishers are not asked.
    with patch("core.environment.plan.preflight.refuse_missing_programs"):
        await preflight(context)
    steps = cloud_network_steps(context)
    for cluster in context.clusters.values():
        spec = partial(context.machine_spec, cluster.blueprint.cluster)
        steps += [create_step(cluster, node, spec) for node in cluster.blueprint.layout.nodes]
        steps += [release_machine_step(cluster, node) for node in cluster.blueprint.layout.leaving]
        steps += ports_steps(context, cluster.name, lambda: publish)
    ports_last = Rule(
        Phase.OPEN_PORTS, REQUIRES, Phase.CREATE, "There are no pods here whose steps would come between."
    )
    return ordered(context, [*steps, *removed_component_steps(context)], [*DEPLOYMENT_RULES, ports_last])


async def deploy(store: Store, environment: Environment, publish: Publish = ()) -> RunOutcome:
    """Deploy the document to the cloud."""
    store.environments.ensure(environment.name)

    async def stage(report: Report) -> Graph:
        return await graph(context, publish)

    context = ContextWithoutSsh(store, environment)
    return await _run(store, context, RunRequest(environment.name, "deploy", dump(environment)), stage)


async def destroy(store: Store, environment: Environment) -> RunOutcome:
    """Remove the environment."""

    async def stage(report: Report) -> Graph:
        return await destroy_graph(context)

    context = ContextWithoutSsh(store, environment)
    return await _run(store, context, RunRequest(environment.name, "destroy", dump(environment), deleting=True), stage)


async def planned(store: Store, environment: Environment, publish: Publish = ()) -> list[PlannedStep]:
    """The steps with changes."""
    context = ContextWithoutSsh(store, environment)
    try:
        return [
            planned_step
            for planned_step in await plan(await graph(context, publish))
            if planned_step.changes or planned_step.trouble
        ]
    finally:
        await context.close()


async def _run(
    store: Store, context: EnvironmentContext, order: RunRequest, stage: Callable[[Report], Any]
) -> RunOutcome:
    run = Run(store, order, [stage], policy=SHORT_PAUSES)
    lines: list[str] = []

    def hear(event: object) -> None:
        if isinstance(event, StepReported):
            lines.append(f"{event.level} {event.text}")
        elif isinstance(event, StepRetried):
            lines.append(f"retried {event.error}")

    run.bus.listen(hear)
    try:
        return RunOutcome(await run.execute(), lines)
    finally:
        await context.close()


def kill_after(writes: int) -> None:
    """Kill this process with SIGKILL right after a number of writes to the cloud, before anything is recorded."""
    counter = itertools.count(1)
    doing, asking = Calls.execute, Calls.query

    async def execute(self: Calls, call: Any) -> Any:
        def counted(cloud: Any) -> Any:
            response = call(cloud)
            if not getattr(call, "asked", False) and next(counter) >= writes:
                os.kill(os.getpid(), signal.SIGKILL)
            return response

        return await doing(self, counted)

    async def query(self: Calls, call: Any) -> Any:
        def marked(cloud: Any) -> Any:
            return call(cloud)

        marked.asked = True
        return await asking(self, marked)

    Calls.execute = execute
    Calls.query = query


def port(text: str) -> OpenPort:
    """Parse a published port from the command line."""
    number, protocol, scope = text.split("/")
    return OpenPort(int(number), protocol, scope == "public")


def main() -> None:
    """Run one command; exits with 0 if it succeeded."""
    parser = argparse.ArgumentParser()
    parser.add_argument("order", choices=["deploy", "destroy"])
    parser.add_argument("file", type=Path)
    parser.add_argument("--publish", type=port, action="append", default=[])
    parser.add_argument("--kill-after", type=int, default=0)
    arguments = parser.parse_args()
    if arguments.kill_after:
        kill_after(arguments.kill_after)
    environment = parse(arguments.file.read_text(), str(arguments.file))
    with Store() as store:
        if arguments.order == "deploy":
            outcome = asyncio.run(deploy(store, environment, arguments.publish))
        else:
            outcome = asyncio.run(destroy(store, environment))
    print(outcome.text)
    sys.exit(0 if outcome.state == "succeeded" else 1)


if __name__ == "__main__":
    main()
