"""The scene of the main screen's snapshots."""

from __future__ import annotations

from dataclasses import replace

from textual.pilot import Pilot

from core.api.status import ConditionStatus, EnvironmentStatus, NodeStatus
from core.support.errors import Unreachable
from tests.tui.driving import until
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import alpha, jobs, lab, web
from tui.app import GondolierApp


async def main_scene(pilot: Pilot[None], fake: FakeBackend) -> None:
    """A scene in which a worker joins alpha while another environment does not answer."""
    node = NodeStatus("kube-5", "worker", False, "10.7.0.15", "joining etcd")
    fake.queue("lab").put_nowait(scaling(node))
    # The console reconnects after a second, which has to fail too.
    failure = fake.failures["changes"] = Unreachable("no answer in 5 s", where="keystone.example.org")
    fake.queue("shop-test").put_nowait(failure)
    statuses = app_of(pilot).main.statuses
    await until(pilot, lambda: statuses.has_ages and statuses.running == ["lab"])
    await until(pilot, lambda: not app_of(pilot).main.refreshing)
    app_of(pilot).main.environments.select(("lab", "alpha"))
    await pilot.pause()


def scaling(node: NodeStatus) -> EnvironmentStatus:
    """The lab while this node joins the cluster."""
    waiting = ConditionStatus("WorkersReady", "False", "Joining", f"{node.name}: learner in etcd, kubelet waits for it")
    cluster = alpha()
    conditions = tuple(waiting if condition.type == waiting.type else condition for condition in cluster.conditions[1:])
    ready = ConditionStatus("Ready", "False", "Scaling", "6 of 7 conditions hold")
    grown = replace(cluster, workers=4, nodes=(*cluster.nodes, node), conditions=(ready, *conditions))
    calm = replace(jobs(), conditions=(ConditionStatus("Available", "True", "Rolled", "1 of 1 replica is available"),))
    running = replace(jobs().instances[0], status="Running", ready=True, restarts=0)
    return replace(lab("deploying"), components=(grown, web(), replace(calm, ready_replicas=1, instances=(running,))))


def app_of(pilot: Pilot[None]) -> GondolierApp:
    """The pilot's console."""
    assert isinstance(pilot.app, GondolierApp)
    return pilot.app
