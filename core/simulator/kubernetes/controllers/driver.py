"""The driver: watches objects, reconciles the affected ones and applies the resulting changes."""

from __future__ import annotations

import asyncio
import traceback
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial

from core.simulator.kubernetes.controllers.changes import Change, Create, Delete, Emit, RequeueAfter, SetStatus, Update
from core.simulator.kubernetes.controllers.rows import ObjectChange
from core.simulator.kubernetes.controllers.view import ObjectRef, View
from core.simulator.kubernetes.history import Event
from core.simulator.kubernetes.objects import ApiError, Objects
from core.simulator.kubernetes.recorder import Recorder
from core.simulator.kubernetes.unstructured import Key, key_of
from core.simulator.kubernetes.work_loop import RETRY, cancel_tasks, follow, run_work_loop

Relation = Callable[[View, ObjectChange], Iterable[ObjectRef]]
"""Finds the objects to reconcile after an object has changed."""

ANY = "*"
"""Matches every resource in `Controller.watches`."""

_EVENTS = "events"
_FREQUENT = (_EVENTS, "leases.coordination.k8s.io")
"""Resources that change often, in ways that no controller depends on."""


@dataclass(frozen=True, slots=True, eq=False)
class Controller:
    """A pure `reconcile` function; `watches` maps each watched resource to the objects to reconcile.

    `component` is the source of its events.
    """

    component: str
    reconcile: Callable[[View, ObjectRef], Iterable[Change]]
    watches: Mapping[str, Relation]


_Queued = tuple[Controller, ObjectRef]


@dataclass(slots=True)
class Driver:
    """Runs controllers over one cluster's objects between `start` and `stop`.

    It pauses while `usable` returns False, for example when the API is unavailable, and catches up afterwards.
    `failed` is called with a description of each error.
    """

    objects: Objects
    controllers: Sequence[Controller]
    clock: Callable[[], float]
    usable: Callable[[], bool] = lambda: True
    failed: Callable[[str], None] = lambda text: None
    view: View = field(init=False)
    _queue: dict[_Queued, None] = field(default_factory=dict)
    _wake: asyncio.Event = field(default_factory=asyncio.Event)
    _tasks: list[asyncio.Task[None]] = field(default_factory=list)
    _timers: dict[_Queued, asyncio.TimerHandle] = field(default_factory=dict)
    _recorders: dict[str, Recorder] = field(default_factory=dict)

    async def start(self) -> None:
        """Start the tasks and return at once, before the first reconciliation."""
        self.view = View(self.objects, self.clock)
        work = run_work_loop(self._wake, self.usable, self._take_work)
        self._tasks = [asyncio.create_task(coroutine) for coroutine in (self._listen(), work)]

    async def stop(self) -> None:
        """Stop the tasks; pending work is dropped."""
        await cancel_tasks(self._tasks)
        for timer in self._timers.values():
            timer.cancel()
        self._timers.clear()
        self._queue.clear()

    async def _listen(self) -> None:
        while True:
            try:
                await follow(self.objects, (), self._check_all, self._handle)
            except Exception:
                self.failed(f"controllers: {traceback.format_exc()}")
                await asyncio.sleep(RETRY * 25)

    def _handle(self, events: list[Event]) -> None:
        latest_types = {(event.resource, (event.namespace, event.name)): event.type for event in events}
        for ref, type in latest_types.items():
            if type != "MODIFIED" or ref[0] not in _FREQUENT:
                self._check_object(*ref)

    def _check_all(self) -> None:
        """Check all objects, including known ones that may have been deleted."""
        resources = [kind.resource for kind in self.objects.kinds if kind.resource != _EVENTS]
        refs = [(resource, key) for resource in resources for key, _ in self.objects.items(resource)]
        refs += [(resource, key) for resource in self.view.resources() for key in self.view.keys(resource)]
        for ref in dict.fromkeys(refs):
            self._check_object(*ref)

    def _check_object(self, resource: str, key: Key) -> None:
        change = self.view.refresh(resource, key)
        if resource == "pods" and change.before == change.after:
            return
        for controller in self.controllers:
            for name in (resource, ANY):
                if relation := controller.watches.get(name):
                    for ref in relation(self.view, change):
                        self._enqueue((controller, ref))

    def _enqueue(self, work: _Queued) -> None:
        self._queue[work] = None
        self._wake.set()

    def _take_work(self) -> Iterable[Callable[[], None]]:
        work, self._queue = self._queue, {}
        return [partial(self._reconcile, controller, ref) for controller, ref in work]

    def _reconcile(self, controller: Controller, ref: ObjectRef) -> None:
        """Reconcile one object; errors are reported and retried, as in real controllers."""
        try:
            for change in list(controller.reconcile(self.view, ref)):
                self._apply(controller, ref, change)
        except ApiError as error:
            if error.status not in (404, 409):
                self.failed(f"{controller.component}: {ref[0]} {'/'.join(ref[1])}: {error.message}")
            self._schedule((controller, ref), RETRY)
        except Exception:
            self.failed(f"{controller.component}: {ref[0]} {'/'.join(ref[1])}: {traceback.format_exc()}")
            self._schedule((controller, ref), RETRY * 25)

    def _apply(self, controller: Controller, ref: ObjectRef, change: Change) -> None:
        match change:
            case Create(resource, obj):
                self._check_object(resource, key_of(self.objects.create(resource, obj)))
            case Update(resource, obj):
                self._check_object(resource, key_of(self.objects.update(resource, obj)))
            case SetStatus(resource, key, status):
                self.objects.update_status(resource, *key, status)
                self._check_object(resource, key)
            case Delete():
                self._delete(change)
            case Emit(about, reason, message, type):
                self._recorder_for(controller.component).record(about, reason, message, type)
            case RequeueAfter(seconds):
                self._schedule((controller, ref), seconds)

    def _delete(self, change: Delete) -> None:
        row = self.view.row(change.resource, change.key)
        if row is None or change.uid not in ("", row.metadata.uid):
            return
        if change.now:
            self.objects.remove(change.resource, *change.key)
        else:
            self.objects.delete(change.resource, *change.key)
        self._check_object(change.resource, change.key)

    def _recorder_for(self, component: str) -> Recorder:
        if component not in self._recorders:
            self._recorders[component] = Recorder(self.objects, self.clock, component)
        return self._recorders[component]

    def _schedule(self, work: _Queued, seconds: float) -> None:
        """Reconcile again after this many seconds, or earlier if that is already scheduled."""
        loop = asyncio.get_running_loop()
        if timer := self._timers.get(work):
            if timer.when() <= loop.time() + seconds:
                return
            timer.cancel()
        self._timers[work] = loop.call_later(seconds, self._run_scheduled, work)

    def _run_scheduled(self, work: _Queued) -> None:
        del self._timers[work]
        self._enqueue(work)
