"""Selects the logs to read: of pods, a machine's service or a Docker host; from when on, and which part."""

from __future__ import annotations

from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING

from core.api.logs import LogQuery, LogRecord
from core.api.objects import ClusterRef, Target
from tui.logs.records import RecordFormatter
from tui.state.live_targets import POD, cluster_of, pod_labels
from tui.state.tree import TreeLine

if TYPE_CHECKING:
    from core.api.backend import ConsoleApi

TAIL = 500
"""Lines of each container to start with, if no start time is set."""


@dataclass(frozen=True, slots=True)
class Since:
    """The start of a log: `seconds` ago, or its last `tail` lines; its beginning if both are None.

    `key` chooses it, `label` describes it in the heading.
    """

    key: str
    title: str
    label: str = ""
    seconds: float | None = None
    tail: int | None = None


SINCE = (
    Since("0", f"the newest {TAIL} lines of each container", tail=TAIL),
    Since("1", "the last minute", "since 1 m", 60),
    Since("2", "the last 5 minutes", "since 5 m", 300),
    Since("3", "the last 15 minutes", "since 15 m", 900),
    Since("4", "the last 30 minutes", "since 30 m", 1800),
    Since("5", "the last hour", "since 1 h", 3600),
    Since("6", "the last 6 hours", "since 6 h", 21600),
    Since("7", "the last day", "since 1 d", 86400),
    Since("8", "the whole log", "whole log"),
)

KEYS = (
    ("/", "Search"),
    ("w", "Wrap"),
    ("t", "Times"),
    ("end", "Follow"),
    ("0", "Start"),
    ("a", "Container"),
    ("n", "Next"),
    ("x", "Only matches"),
    ("h", "Highlight"),
    ("f", "JSON"),
    ("m", "Mark"),
    ("c", "Copy"),
    ("S", "Save"),
)
"""Key hints of a log."""

UNITS = ("kubelet", "containerd", "etcd", "haproxy", "docker", "cri-dockerd")
"""The services of a machine whose logs can be read."""


def _default_query() -> LogQuery:
    return LogQuery(tail=TAIL)


@dataclass(frozen=True, slots=True)
class LogFeed:
    """The logs of pods (`query`), a machine's service (`unit`) or a Docker host (`host`); `title` names the source.

    `application` is one of the `applications` on the host, "" for all of them. `query` holds the start for all three.
    """

    title: str
    query: LogQuery = field(default_factory=_default_query)
    cluster: ClusterRef | None = None
    machine: str = ""
    unit: str = ""
    environment: str = ""
    host: str = ""
    application: str = ""
    applications: tuple[str, ...] = ()
    members: str = "pods"
    """The word for the feed's pods in the heading; a component's pods are called replicas."""

    def open(self, api: ConsoleApi) -> AsyncIterator[Sequence[LogRecord]]:
        """Read the records in batches."""
        since, tail = self.query.since, self.query.tail
        if self.host:
            return api.applications.host_logs(self.environment, self.host, self.application, since=since, tail=tail)
        if self.cluster is not None and self.unit:
            return api.machines.service_logs(self.cluster, self.machine, self.unit, since=since, tail=tail)
        return api.live.logs(self.query)

    @property
    def clusters(self) -> set[ClusterRef]:
        """The clusters of the pods."""
        return {*self.query.clusters, *(target.cluster for target in self.query.targets)}

    # Part

    @property
    def part(self) -> str:
        """The selected service, application or container, "" for all."""
        return self.unit or (self.application if self.host else self.query.container)

    async def parts(self, api: ConsoleApi, records: RecordFormatter) -> Sequence[str]:
        """The parts to choose from, also silent ones."""
        if self.unit:
            return UNITS
        if self.host:
            return ("", *sorted({*self.applications, *records.pods}))
        return ("", *await api.live.log_containers(self.query))

    def with_part(self, part: str) -> LogFeed:
        """The same logs, limited to this part; "" for all."""
        if self.unit:
            return replace(self, unit=part)
        if self.host:
            return replace(self, application=part)
        return replace(self, query=replace(self.query, container=part))

    # Start

    @property
    def since(self) -> Since:
        """The start of the log."""
        start = (self.query.since, self.query.tail)
        return next((option for option in SINCE if (option.seconds, option.tail) == start), SINCE[0])

    def with_since(self, since: Since) -> LogFeed:
        """The same logs from this start on."""
        return replace(self, query=replace(self.query, since=since.seconds, tail=since.tail))

    # Run

    @property
    def has_single_log(self) -> bool:
        """Whether all runs write to one log, which then includes the run before the last restart."""
        return bool(self.unit or self.host)

    @property
    def previous(self) -> LogFeed:
        """The log of the run before the last restart, or of the current run if that is already selected."""
        return replace(self, query=replace(self.query, previous=not self.query.previous))

    def scope_text(self, only_container: str = "") -> str:
        """The text for the selected part, run and start time of the log.

        If only one container has written, it is named here, because its lines do not name it.
        """
        noun = "service" if self.unit else "application" if self.host else "container"
        everything = f"from container {only_container}" if only_container and not self.host else f"all {noun}s"
        parts = [f"{noun} {self.part}" if self.part else everything]
        parts += ["before the restart"] if self.query.previous else []
        parts += [self.since.label] if self.since.label else []
        return "   ".join(parts)


def feed_of(line: TreeLine | None) -> LogFeed | None:
    """The logs for a line of the tree: of a replica, all replicas of a pod, a machine's services or a Docker host."""
    if line is not None and line.component is not None and line.kind in ("host", "container"):
        title = line.instance or line.component.name
        applications = tuple(application.name for application in line.component.instances)
        return LogFeed(
            title,
            environment=line.environment.environment,
            host=line.component.name,
            application=line.instance,
            applications=applications,
        )
    cluster = cluster_of(line)
    if line is not None and line.cluster is not None and line.kind == "namespace":
        return LogFeed(line.name, LogQuery(clusters=(line.cluster,), namespaces=line.namespaces, tail=TAIL))
    if line is None or cluster is None or line.component is None:
        return None
    if line.node is not None:
        return LogFeed(line.node.name, cluster=cluster, machine=line.node.name, unit=UNITS[0])
    if line.fault is not None and line.fault.kind == POD.kind:
        pod = Target(cluster, POD, line.fault.name, line.fault.namespace)
        return LogFeed(pod.name, LogQuery(targets=(pod,), tail=TAIL))
    if line.instance:
        target = Target(cluster, POD, line.instance, line.component.namespace)
        query = LogQuery(targets=(target,), container=line.container, tail=TAIL)
        return LogFeed(line.container or line.instance, query)
    if line.component.kind != "KubernetesPod":
        return None
    labels = pod_labels(line.component.name)
    query = LogQuery(clusters=(cluster,), namespaces=(line.component.namespace,), labels=labels, tail=TAIL)
    return LogFeed(line.component.name, query, members="replicas")
