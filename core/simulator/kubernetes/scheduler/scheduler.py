"""The scheduler's loop: binds pending pods, one after another, to the best node available."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial

from core.simulator.kubernetes.history import Event
from core.simulator.kubernetes.objects import ApiError, Objects
from core.simulator.kubernetes.pods import PodRow, pod_row
from core.simulator.kubernetes.recorder import Recorder
from core.simulator.kubernetes.scheduler.filters import Candidate
from core.simulator.kubernetes.scheduler.nodes import NodeInfo, node_row
from core.simulator.kubernetes.scheduler.scoring import choose_node
from core.simulator.kubernetes.scheduler.volumes import VolumeNeeds, volume_needs
from core.simulator.kubernetes.storage import CLAIMS, CLASSES, SELECTED_NODE, VOLUMES
from core.simulator.kubernetes.unstructured import Key, Object, with_condition, with_fields
from core.simulator.kubernetes.work_loop import cancel_tasks, follow, run_work_loop

NAME = "default-scheduler"

_WATCHED = ("pods", "nodes", CLAIMS, VOLUMES, CLASSES)


@dataclass(slots=True)
class Scheduler:
    """Binds the pods of one cluster between `start` and `stop`; pauses while `usable` returns False."""

    objects: Objects
    clock: Callable[[], float]
    usable: Callable[[], bool] = lambda: True
    _nodes: dict[str, NodeInfo] = field(default_factory=dict)
    _bound: dict[Key, str] = field(default_factory=dict)
    _pending: dict[Key, PodRow] = field(default_factory=dict)
    _unschedulable: dict[Key, PodRow] = field(default_factory=dict)
    _wake: asyncio.Event = field(default_factory=asyncio.Event)
    _tasks: list[asyncio.Task[None]] = field(default_factory=list)
    _recorder: Recorder = field(init=False)

    async def start(self) -> None:
        """Start the tasks and return at once."""
        self._recorder = Recorder(self.objects, self.clock, NAME)
        work = run_work_loop(self._wake, self.usable, self._pending_work)
        changes = follow(self.objects, _WATCHED, self._sync_all, self._handle)
        self._tasks = [asyncio.create_task(changes), asyncio.create_task(work)]

    async def stop(self) -> None:
        """Stop the tasks; pending pods stay pending."""
        await cancel_tasks(self._tasks)

    def _handle(self, events: list[Event]) -> None:
        for event in events:
            self._sync_object(event.resource, (event.namespace, event.name))

    def _sync_all(self) -> None:
        known_pods = {*self._bound, *self._pending, *self._unschedulable}
        for resource, keys in (("nodes", [("", name) for name in self._nodes]), ("pods", known_pods)):
            for key in {*(key for key, _ in self.objects.items(resource)), *keys}:
                self._sync_object(resource, key)

    def _sync_object(self, resource: str, key: Key) -> None:
        if resource == "nodes":
            self._sync_node(key[1])
        elif resource == "pods":
            self._sync_pod(key)
        else:
            self._retry_unschedulable()

    def _sync_node(self, name: str) -> None:
        raw, node_info = self.objects.raw("nodes", "", name), self._nodes.setdefault(name, NodeInfo())
        before, node_info.node = node_info.node, node_row(raw) if raw is not None else None
        if node_info.node != before:
            self._retry_unschedulable()

    def _sync_pod(self, key: Key) -> None:
        raw = self.objects.raw("pods", *key)
        row = pod_row(raw) if raw is not None else None
        if row is None or row.finished or row.node:
            self._pending.pop(key, None)
            self._unschedulable.pop(key, None)
            self._record_binding(key, row if row is not None and row.node and not row.finished else None)
        elif not row.terminating and row.spec.scheduler_name in ("", NAME) and not self._is_unchanged(key, row):
            self._unschedulable.pop(key, None)
            self._pending[key] = row
            self._wake.set()

    def _is_unchanged(self, key: Key, row: PodRow) -> bool:
        """Whether an unschedulable pod has changed in nothing but its status, which the scheduler itself wrote."""
        previous = self._unschedulable.get(key)
        return previous is not None and (previous.spec, previous.metadata) == (row.spec, row.metadata)

    def _record_binding(self, key: Key, row: PodRow | None) -> None:
        """Record the node that a pod is bound to; None if it no longer uses one."""
        before = self._bound.pop(key, None)
        if before is not None:
            self._nodes[before].remove_pod(key)
        if row is not None:
            self._nodes.setdefault(row.node, NodeInfo()).add_pod(row)
            self._bound[key] = row.node
        elif before is not None:
            self._retry_unschedulable()

    def _retry_unschedulable(self) -> None:
        """Try unschedulable pods again: resources became free, or a node or claim changed."""
        self._pending |= self._unschedulable
        self._unschedulable.clear()
        if self._pending:
            self._wake.set()

    def _pending_work(self) -> list[Callable[[], None]]:
        """The work for pending pods, by priority, then by age."""
        rows = self._pending.items()
        ordered = sorted(
            rows, key=lambda entry: (-entry[1].spec.priority, entry[1].metadata.creation_timestamp, entry[0])
        )
        return [partial(self._schedule, key) for key, _ in ordered]

    def _schedule(self, key: Key) -> None:
        pod, row = self.objects.get("pods", *key), self._pending.pop(key, None)
        if pod is None or row is None or pod["spec"].get("nodeName"):
            return
        needs = volume_needs(pod, self.objects)
        node, reason = self._find_node(Candidate(row, pod["spec"], needs.affinities), needs)
        try:
            if node and needs.unprovisioned:
                self._unschedulable[key] = row
                self._select_node(needs, node)
            elif node:
                self._bind(pod, row, node)
            else:
                self._unschedulable[key] = row
                self._reject(pod, row, reason)
        except ApiError as error:
            if error.status not in (404, 409):
                raise

    def _find_node(self, pod: Candidate, needs: VolumeNeeds) -> tuple[str, str]:
        nodes = {name: node_info for name, node_info in sorted(self._nodes.items()) if node_info.node is not None}
        if problem := needs.problem:
            text = f"{problem}. preemption: 0/{len(nodes)} nodes are available: {len(nodes)} Preemption is not helpful"
            return "", f"0/{len(nodes)} nodes are available: {text} for scheduling."
        return choose_node(pod, nodes)

    def _select_node(self, needs: VolumeNeeds, node: str) -> None:
        """Ask for volumes on a node; the pod is tried again when they are bound."""
        for claim in needs.unprovisioned:
            self.objects.update(CLAIMS, with_fields(claim, {"metadata": {"annotations": {SELECTED_NODE: node}}}))

    def _bind(self, pod: Object, row: PodRow, node: str) -> None:
        bound = self.objects.update("pods", with_fields(pod, {"spec": {"nodeName": node}}))
        self._set_condition(bound, {"type": "PodScheduled", "status": "True"})
        self._sync_pod(row.key)
        namespace, name = row.key
        self._recorder.record(row.reference(), "Scheduled", f"Successfully assigned {namespace}/{name} to {node}")

    def _reject(self, pod: Object, row: PodRow, reason: str) -> None:
        self._set_condition(
            pod, {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": reason}
        )
        self._recorder.record(row.reference(), "FailedScheduling", reason, "Warning")

    def _set_condition(self, pod: Object, condition: Object) -> None:
        status = pod.get("status", {})
        conditions = with_condition(status.get("conditions") or (), condition, self.clock())
        metadata = pod["metadata"]
        self.objects.update_status("pods", metadata["namespace"], metadata["name"], status | {"conditions": conditions})
