"""The conditions of a component's machines: whether they answer, run their daemons, and have room.

Each is there only while it does not hold, and no deployment waits for it. Pure functions of what a status has seen.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence

from core.agent.common.disk_space import Disk
from core.api.health import DAEMONS_RUNNING, DISKS_HAVE_ROOM, MACHINES_ANSWER, NO_PRESSURE, NONE_ANSWERS
from core.api.status import ConditionStatus, NodeStatus
from core.cluster.health.node_status import pressure_warnings
from core.machines.vitals import Ailment, Vitals
from core.providers.machine_context import MachineContext, Node
from core.support.errors import Unreachable

_AILMENTS: dict[Ailment, str] = {
    "missing": "is not installed; `gondolier deploy {environment}` installs it",
    "stopped": "is stopped; run `systemctl start {name}` there",
    "failing": "has failed; `journalctl -u {name}` there says why",
    "starting": "is still starting; `journalctl -u {name}` there says what it waits for",
    "hung": "hangs; run `systemctl restart {name}` there",
    "unhealthy": "reports that it is unhealthy; `journalctl -u {name}` there says why",
}


def answer_conditions(context: MachineContext, nodes: Sequence[Node], *, is_seen: bool) -> Iterator[ConditionStatus]:
    """The condition for machines without an answer over SSH; a component that `is_seen` has answered otherwise."""
    lost = [node.name for node in nodes if isinstance(context.unanswered.get(node.name), Unreachable)]
    off = [node.name for node in nodes if node.name in context.machines and not context.exists(node)]
    others = [node for node in nodes if node.name in context.machines and node.name not in (*lost, *off)]
    names, is_last = ", ".join(lost), not (others or is_seen)
    if lost and is_last:
        whose = "no machine answers" if len(nodes) > 1 else "its only machine does not answer"
        check = "check power and network there, or whether this computer is the one that is cut off"
        yield ConditionStatus(MACHINES_ANSWER, "False", NONE_ANSWERS, f"{whose} ({names}); {check}")
    elif lost:
        yield ConditionStatus(
            MACHINES_ANSWER, "False", "NoAnswer", f"no answer from {names}; check power, network and sshd"
        )
    elif off and is_last:
        states = ", ".join(f"{name} is {context.machines[name].status}" for name in off)
        message = f"no machine is running: {states}; `gondolier deploy {context.environment}` starts what is stopped"
        yield ConditionStatus(MACHINES_ANSWER, "False", "NoneRunning", message)


def daemon_conditions(vitals: Mapping[str, Vitals], environment: str) -> Iterator[ConditionStatus]:
    """The condition that names each ailing daemon with its machine and what to do; `vitals` are by machine."""
    ailing = [
        (ailment, f"{machine}: {name} {_AILMENTS[ailment].format(name=name, environment=environment)}")
        for machine, own in vitals.items()
        for unit, ailment in own.ailments.items()
        for name in [unit.removesuffix(".service")]
    ]
    if ailing:
        yield ConditionStatus(DAEMONS_RUNNING, "False", ailing[0][0].title(), "; ".join(text for _, text in ailing))
    elif unread := [f"{machine}: {own.trouble}" for machine, own in vitals.items() if own.trouble]:
        yield ConditionStatus(DAEMONS_RUNNING, "Unknown", "CannotLook", "; ".join(unread))


def disk_conditions(vitals: Mapping[str, Vitals], problem: Callable[[str, Disk], str]) -> Iterator[ConditionStatus]:
    """The condition that names each disk with a `problem`, which is asked with the machine's name."""
    texts = [f"{name}: {text}" for name, own in vitals.items() for disk in own.disks if (text := problem(name, disk))]
    if texts:
        fix = "remove files or unused images there, or enlarge the disk"
        yield ConditionStatus(DISKS_HAVE_ROOM, "False", "NearlyFull", "; ".join([*texts, fix]))


def pressure_conditions(nodes: Sequence[NodeStatus]) -> Iterator[ConditionStatus]:
    """The condition that names each node that evicts pods."""
    if warnings := pressure_warnings(nodes):
        yield ConditionStatus(NO_PRESSURE, "False", "Evicting", "; ".join([*warnings, "free some there"]))
