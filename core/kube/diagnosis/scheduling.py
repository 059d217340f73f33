"""Why no node fits a pod, from the message of the scheduler.

It is written by `FitError.Error` (kubernetes/pkg/scheduler/framework/types.go) from the reasons of the plug-ins in
framework/plugins: "0/4 nodes are available: 1 node(s) were unschedulable, 3 Insufficient memory. preemption: …".
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from core.agent.common.quantities import parse_quantity
from core.api.live.diagnosis import ActionLink, Finding
from core.kube.diagnosis.facts import Facts, condition_evidence, condition_of, event_evidence
from core.kube.diagnosis.objects import FullContainer, Node, Pod
from core.kube.diagnosis.phrases import join_names, one_line
from core.kube.tables.kinds import NODE

_TOTAL = re.compile(r"0/(\d+) nodes are available: (.*)", re.DOTALL)
_REASON = re.compile(r"(\d+) ((?:Insufficient|Too many|node\(s\)).*?)(?=, \d+ |\. |\.?$)")
_TAINT = re.compile(r"untolerated taint(?:\(s\))? ?\{?([^:}]*)")
_CORDONED = "were unschedulable"
_SCARCE = "Insufficient "

_PHRASES: tuple[tuple[str, str], ...] = (
    ("Too many pods", "already {run} as many pods as they may"),
    ("node affinity/selector", "{do} not have the labels that it asks for"),
    ("requested node name", "{do} not have the requested name"),
    ("free ports", "already {use} its host port"),
    ("pod anti-affinity", "{run} pods that its anti-affinity excludes"),
    ("existing pods anti-affinity", "{run} pods whose anti-affinity excludes it"),
    ("pod affinity", "{run} none of the pods that its affinity requires"),
    ("topology spread", "would get more than their share of its pods"),
    ("max volume count", "cannot take more volumes"),
    ("available persistent volumes", "{have} no volume for its claim"),
    ("PersistentVolume's node affinity", "cannot reach its volume"),
    ("volume zone", "{are} in another zone than its volume"),
    ("enough free storage", "{have} too little free storage"),
    ("unknown conditions", "{are} in an unknown state"),
)
"""A part of a reason, and its phrase about the nodes; verbs in braces agree with their number."""

_SINGULAR = {"run": "runs", "do": "does", "have": "has", "use": "uses", "are": "is"}


@dataclass(frozen=True, slots=True)
class Obstacle:
    """A reason for which this number of nodes does not fit."""

    nodes: int
    reason: str


def unscheduled(pod: Pod, facts: Facts) -> Iterator[Finding]:
    """The pod has no node yet."""
    condition = condition_of(pod.status.conditions, "PodScheduled")
    if pod.spec.node_name or pod.metadata.deletion_timestamp:
        return
    name = pod.metadata.name
    if condition is None:
        scheduler = pod.spec.scheduler_name or "default-scheduler"
        text = f"{name} waits for the scheduler {scheduler}, which has not processed it yet"
        yield Finding("scheduler-away", text, "busy")
    elif condition.reason == "SchedulingGated":
        text = f"{name} waits until its scheduling gates are removed"
        yield Finding("gated", text, "busy", (condition_evidence(condition),))
    elif condition.status == "False" and "PersistentVolumeClaim" not in _prefilter_message(condition.message):
        total, obstacles = read_obstacles(condition.message)
        why = _sentence(total, obstacles, pod, facts) if obstacles else one_line(condition.message)
        text = f"no node fits {name}: {why}"
        event = event_evidence(facts.event(pod.metadata.uid, ("FailedScheduling",)), facts.cluster)
        evidence = event or (condition_evidence(condition),)
        yield Finding("unschedulable", text, "bad", evidence, remedies=tuple(_remedies(obstacles, pod, facts)))


def read_obstacles(message: str) -> tuple[int, list[Obstacle]]:
    """The number of nodes, and the reasons against them, the most frequent first; empty if it names none."""
    match = _TOTAL.search(message)
    if match is None:
        return 0, []
    reasons = match[2].partition("preemption:")[0].strip()
    obstacles = [Obstacle(int(count), reason) for count, reason in _REASON.findall(reasons)]
    return int(match[1]), sorted(obstacles, key=lambda obstacle: -obstacle.nodes)


def cordoned_nodes(facts: Facts) -> list[Node]:
    """The nodes that take no new pods, by name."""
    return [node for _, node in sorted(facts.nodes.items()) if node.spec.unschedulable]


def _prefilter_message(message: str) -> str:
    """The scheduler's message if it failed before filtering nodes, as for missing or unbound claims."""
    return "" if _REASON.search(message) else message


def _sentence(total: int, obstacles: Iterable[Obstacle], pod: Pod, facts: Facts) -> str:
    pieces = [_describe_obstacle(obstacle, total, pod, facts) for obstacle in obstacles]
    return ", ".join(pieces)


def _describe_obstacle(obstacle: Obstacle, total: int, pod: Pod, facts: Facts) -> str:
    names = [node.metadata.name for node in cordoned_nodes(facts)]
    share = f"all {total}" if obstacle.nodes == total > 1 else f"{obstacle.nodes} of {total}"
    if _CORDONED in obstacle.reason and len(names) == obstacle.nodes:
        return f"{join_names(names)} {'is' if len(names) == 1 else 'are'} cordoned"
    return f"{share} {_predicate(obstacle, pod)}"


def _predicate(obstacle: Obstacle, pod: Pod) -> str:
    singular, reason = obstacle.nodes == 1, obstacle.reason
    if reason.startswith(_SCARCE):
        resource = reason.removeprefix(_SCARCE)
        needs, name = requested(pod, resource), _RESOURCE_NAMES.get(resource, resource)
        return f"{'has' if singular else 'have'} too little {name}{f' (needs {needs})' * bool(needs)}"
    if _CORDONED in reason:
        return f"{'is' if singular else 'are'} cordoned"
    if taint := _TAINT.search(reason):
        key = taint[1].strip()
        return f"{'has' if singular else 'have'} a taint that it does not tolerate{f' ({key})' * bool(key)}"
    phrase = next((phrase for fragment, phrase in _PHRASES if fragment in reason), "")
    verbs = {verb: _SINGULAR[verb] if singular else verb for verb in _SINGULAR}
    return phrase.format_map(verbs) if phrase else f"{'says' if singular else 'say'}: {reason.removeprefix('node(s) ')}"


_RESOURCE_NAMES = {"cpu": "CPU"}


def requested(pod: Pod, resource: str) -> str:
    """How much of a resource the pod requests, "" if it requests none.

    Init containers run before the others, so only the largest one counts (component-helpers/resource/helpers.go).
    """
    running = [_request(container, resource) for container in pod.spec.containers]
    before = [_request(container, resource) for container in pod.spec.init_containers]
    amounts = [text for text in (*running, *before) if text]
    if len(amounts) < 2:
        return next(iter(amounts), "")
    total = max(sum(map(_number, running)), *map(_number, before), 0.0)
    return _format_amount(total, resource)


def _request(container: FullContainer, resource: str) -> str:
    return container.resources.requests.get(resource, "")


def _number(text: str) -> float:
    return parse_quantity(text) if text else 0.0


def _format_amount(number: float, resource: str) -> str:
    """An amount as it is written in a document: cores, or the largest binary unit."""
    if resource not in ("memory", "ephemeral-storage"):
        return f"{number:g}"
    for unit, size in (("Gi", 2**30), ("Mi", 2**20), ("Ki", 2**10)):
        if number >= size:
            return f"{round(number / size, 1):g}{unit}"
    return f"{number:g}"


def _remedies(obstacles: Iterable[Obstacle], pod: Pod, facts: Facts) -> Iterator[ActionLink]:
    reasons = " ".join(obstacle.reason for obstacle in obstacles)
    if _CORDONED in reasons:
        for node in cordoned_nodes(facts)[:1]:
            yield ActionLink("uncordon", facts.target(NODE, node.metadata.name, row=node))
    yield from facts.change(pod, "edit")
    if _SCARCE in reasons:
        yield from facts.change(pod, "scale")
