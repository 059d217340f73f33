"""Queues the repair of a machine that stays down, if its cluster's document asks for that, or reports why it cannot."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Mapping

from core.api.home.orders import REPAIR, Order
from core.api.status import ComponentStatus, EnvironmentStatus
from core.api.team.errors import failure_of
from core.environment.repair import policy
from core.environment.repair.objections import refuse_repair
from core.environment.runs import REPLACE
from core.model.schema.cluster import KubernetesCluster, Repair
from core.server.access.callers import SERVER
from core.server.incidents import Runs
from core.server.service import Service
from core.server.tasks.admission import enqueue_own
from core.store.environments import EnvironmentRecord
from core.support.errors import Refusal, Trouble

_Place = tuple[str, str, str]
"""Environment, cluster and machine; the machine is empty for a cluster that cannot be seen."""


class Repairs:
    """Decides when to repair machines.

    Earlier repairs are known from the server's tasks, but a machine's downtime is counted anew after the server
    restarts.
    """

    def __init__(self, service: Service, clock: Callable[[], float] = time.time) -> None:
        self._service, self._clock, self._runs = service, clock, Runs(service, clock)
        self._away_since: dict[_Place, float] = {}
        self._last_ready: dict[_Place, float] = {}
        self._objections: dict[_Place, str] = {}

    def check(self, statuses: Mapping[str, EnvironmentStatus]) -> None:
        """Consider a repair for each machine that has been down long enough. Blocking."""
        resting = [status for status in statuses.values() if self._runs.is_at_rest(status)]
        away = {place: cluster for status in resting for place, cluster in self._absences(status)}
        now = self._clock()
        self._away_since = {place: self._away_since.get(place, now) for place in away}
        for place, (declared, status) in away.items():
            record = self._service.store.environments.get(place[0])
            if record and declared.repair and now - self._away_since[place] >= declared.repair.after:
                self._consider(record, declared.repair, status, place)

    def _absences(
        self, status: EnvironmentStatus
    ) -> Iterator[tuple[_Place, tuple[KubernetesCluster, ComponentStatus]]]:
        name = status.environment
        for cluster in (part for part in status.components if part.kind == "KubernetesCluster"):
            working = [node.name for node in cluster.nodes if node.ready] + [""] if cluster.seen is None else []
            for machine in working:
                self._last_ready[name, cluster.name, machine] = status.taken
                self._objections.pop((name, cluster.name, machine), None)
            if len(working) <= len(cluster.nodes) and (declared := self._declared(name, cluster.name)):
                created = {record.name for record in self._service.store.machines.list(name, cluster.name)}
                away = filter(created.__contains__, policy.away_machines(declared, cluster)) if working else [""]
                yield from (((name, cluster.name, machine), (declared, cluster)) for machine in away)

    def _declared(self, environment: str, name: str) -> KubernetesCluster | None:
        """The deployed declaration of a cluster if it has `repair`, else None.

        An unreadable document also gives None, since it is an incident of its own.
        """
        try:
            clusters = self._service.backend(SERVER).records.deployed(environment).clusters()
        except Trouble:
            return None
        return next((cluster for cluster in clusters if cluster.name == name and cluster.repair), None)

    def _consider(self, record: EnvironmentRecord, repair: Repair, status: ComponentStatus, place: _Place) -> None:
        service, (_, cluster, machine), now = self._service, place, self._clock()
        with service.state.transaction():
            if any(active.task.environment == record.name for active in service.state.tasks.active()):
                return
            attempts = self._attempts(record, cluster)
            if policy.has_failed(machine, attempts, self._last_ready.get(place, 0), now):
                return
            reason, fix = self._objection(place, status, policy.ceiling(repair, attempts, now))
            if not (reason or policy.is_pausing(repair, attempts, now)):
                enqueue_own(service, record, Order(REPAIR, f"{cluster}/{machine}"))
                self._away_since.pop(place)
        if reason and self._objections.get(place) != reason:
            self._objections[place] = reason
            self._object(place, reason, fix)

    def _attempts(self, record: EnvironmentRecord, cluster: str) -> list[policy.Attempt]:
        tasks = (stored.task for stored in self._service.state.tasks.list(record))
        places = ((task, *task.target.partition("/")[::2]) for task in tasks if task.action == REPAIR)
        return [
            policy.Attempt(machine, task.ended or 0, task.state) for task, name, machine in places if name == cluster
        ]

    def _objection(self, place: _Place, status: ComponentStatus, ceiling: str) -> tuple[str, str]:
        """Why the machine is not repaired, and what a person does instead of replacing it; each may be empty."""
        records = self._service.backend(SERVER).records
        try:
            refuse_repair(records.store, records.deployed(place[0]), status, place[2])
        except Refusal as refusal:
            return refusal.what, refusal.fix
        return ceiling or self._guard(place), ""

    def _guard(self, place: _Place) -> str:
        records = self._service.backend(SERVER).records
        try:
            records.require_writable(place[0])
            records.refuse_guarded(REPLACE, place[0], f"{place[1]}/{place[2]}")
        except Refusal as refusal:
            return refusal.what
        return ""

    def _object(self, place: _Place, reason: str, fix: str) -> None:
        environment, cluster, machine = place
        command = policy.command_for(*place) if machine else f"`gondolier status {environment}`"
        subject = f"{machine} is not repaired" if machine else f"no machine of {cluster} is repaired"
        text = f"{environment}: {subject}: {reason}; a person can {fix or f'run {command}'}"
        self._service.announce(REPAIR, environment, text, cluster=cluster, machine=machine)
        self._service.note(SERVER, REPAIR, environment, text, failure_of(Refusal(text)))
