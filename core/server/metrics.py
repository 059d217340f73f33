"""The server's metrics for Prometheus, read from its databases when they are asked for."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import get_args

from prometheus_client import CollectorRegistry, ProcessCollector, generate_latest
from prometheus_client.core import GaugeMetricFamily

from core.api.home import orders
from core.api.status import EnvironmentStatus, Health
from core.environment.backups.freshness import last_verified
from core.server.access.callers import SERVER, Caller
from core.server.service import Service
from core.store.environments import EnvironmentRecord

_Samples = list[tuple[list[str], float]]


@dataclass(frozen=True, slots=True, eq=False)
class Metrics:
    """The metrics that one caller may see.

    `backup` is the time of the server's last backup, and `statuses` are the environments' newest ones.
    """

    service: Service
    caller: Caller
    streams: int
    backup: float
    statuses: Mapping[str, EnvironmentStatus]

    def text(self) -> bytes:
        """In Prometheus' text format; it blocks."""
        registry = CollectorRegistry(auto_describe=False)
        registry.register(self)
        ProcessCollector(registry=registry)
        return generate_latest(registry)

    def collect(self) -> Iterator[GaugeMetricFamily]:
        service = self.service
        records = [record for record in service.store.environments.list() if self.caller.may("view", record.name)]
        yield _gauge("streams", "Open streams and requests to clusters.", [], [([], self.streams)])
        yield _gauge("backup_timestamp_seconds", "The server's last backup, 0 for none.", [], [([], self.backup)])
        yield _gauge("settings_valid", "0 while the file has a mistake.", [], [([], not service.settings_file.problem)])
        yield _gauge("webhook_waiting", "Events not delivered yet.", [], [([], len(service.state.events.waiting()))])
        statuses: _Samples = [([record.name, record.status], 1) for record in records]
        yield _gauge("environment_status", "1 for the present status.", ["environment", "status"], statuses)
        yield from self._of_health([record.name for record in records if record.document])
        yield from self._of_tasks(records)
        yield _gauge("drift_steps", "The steps of the last nightly plan.", ["environment"], self._drift(records))

    def _of_health(self, names: list[str]) -> Iterator[GaugeMetricFamily]:
        seen = [self.statuses[name] for name in names if name in self.statuses]
        present = dict.fromkeys(names, "unknown") | {status.environment: status.health for status in seen}
        healths: _Samples = [([name, each], each == present[name]) for name in names for each in get_args(Health)]
        yield _gauge("environment_health", "1 for the present health, else 0.", ["environment", "health"], healths)
        labels = ["environment", "component", "condition", "status"]
        yield _gauge("condition", "1 for the present status.", labels, [*_conditions(seen)])
        labels = ["environment", "component", "namespace", "application"]
        yield _gauge("application_reachable", "1 while clients can reach it.", labels, [*_applications(seen)])
        backups: _Samples = [([name], last_verified(self.service.store, name)) for name in names]
        text = "When the last verified backup was written, 0 for none."
        yield _gauge("verified_backup_timestamp_seconds", text, ["environment"], backups)

    def _of_tasks(self, records: list[EnvironmentRecord]) -> Iterator[GaugeMetricFamily]:
        queued, ended, succeeded = _Samples(), _Samples(), _Samples()
        for record in records:
            tasks = [stored.task for stored in self.service.state.tasks.list(record)]
            queued.append(([record.name], sum(task.state == "queued" for task in tasks)))
            for action, task in {task.action: task for task in reversed(tasks) if task.ended}.items():
                ended.append(([record.name, action], task.ended or 0))
                succeeded.append(([record.name, action], task.state == "succeeded"))
        labels = ["environment", "action"]
        yield _gauge("tasks_queued", "Tasks that wait.", ["environment"], queued)
        yield _gauge("last_task_timestamp_seconds", "When the last task of an action ended.", labels, ended)
        yield _gauge("last_task_succeeded", "1 if the last task of an action succeeded.", labels, succeeded)

    def _drift(self, records: list[EnvironmentRecord]) -> _Samples:
        samples, plans = _Samples(), self.service.state.plans
        for record in records:
            own = (stored.plan for stored in plans.list(record.id) if stored.plan.author == SERVER)
            newest = next((plans.get(record.id, plan.id) for plan in own if plan.action == orders.DEPLOY), None)
            samples += [([record.name], len(newest.plan.steps))] if newest else []
        return samples


def _conditions(statuses: list[EnvironmentStatus]) -> Iterator[tuple[list[str], float]]:
    for status in statuses:
        owners = {"": status.conditions} | {component.name: component.conditions for component in status.components}
        for owner, conditions in owners.items():
            truths = {condition.type: condition.status for condition in conditions}
            yield from (([status.environment, owner, name, truth], 1) for name, truth in truths.items())


def _applications(statuses: list[EnvironmentStatus]) -> Iterator[tuple[list[str], float]]:
    """The labels and the reachability of each application.

    Workloads of different kinds may share a name, and a series must not occur twice, so the worst value wins.
    """
    for status in statuses:
        for part in status.components:
            worst_last = sorted(part.applications, key=lambda application: not application.reachable)
            reachable = {(each.namespace or part.namespace, each.name): each.reachable for each in worst_last}
            yield from (([status.environment, part.name, *place], value) for place, value in reachable.items())


def _gauge(name: str, text: str, labels: list[str], samples: _Samples) -> GaugeMetricFamily:
    gauge = GaugeMetricFamily(f"gondolier_{name}", text, labels=labels)
    for values, amount in samples:
        gauge.add_metric(values, float(amount))
    return gauge
