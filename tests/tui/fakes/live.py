"""Fake live clusters with data that tests control."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field

from core.api.access import Identity
from core.api.live.access import AccessRules
from core.api.live.clusters import Arguments
from core.api.logs import LogQuery, LogRecord
from core.api.objects import ClusterRef, Kind, Right, Rights, Target
from core.api.operations import EditConflict, Finished, Forward, JournalEntry, JournalQuery, Progress, Replaced
from core.api.status import EndpointStatus
from core.api.tables import LiveRow, SourceState, TableChanged, TableQuery, TableShape
from core.api.views import EtcdView, GatewayView, Reachability, Usage
from core.model.schema.guardrails import Guardrails
from core.support.errors import NotFound, Refusal, Trouble


@dataclass
class FakeListing:
    """A table with given rows; `coming` is the queue of changes."""

    query: TableQuery
    shape: TableShape
    rows: dict[str, LiveRow] = field(default_factory=dict)
    sources: list[SourceState] = field(default_factory=list)
    coming: asyncio.Queue[TableChanged] = field(default_factory=asyncio.Queue)
    retried: int = 0

    async def changes(self) -> AsyncIterator[TableChanged]:
        yield TableChanged(rows=tuple(self.rows.values()), sources=True)
        while True:
            batch = await self.coming.get()
            self.rows |= {row.key: row for row in batch.rows}
            for key in batch.gone:
                self.rows.pop(key, None)
            yield batch

    def retry(self) -> None:
        self.retried += 1


@dataclass
class FakeTerminal:
    """A terminal that echoes its input until `ending` is set."""

    written: list[bytes] = field(default_factory=list)
    size: tuple[int, int] = (80, 24)
    status: int | None = None
    echo: asyncio.Queue[bytes | None] = field(default_factory=asyncio.Queue)

    async def output(self) -> AsyncIterator[bytes]:
        while (data := await self.echo.get()) is not None:
            yield data

    async def write(self, data: bytes) -> None:
        self.written.append(data)
        await self.echo.put(data)

    async def resize(self, columns: int, rows: int) -> None:
        self.size = (columns, rows)


@dataclass
class FakeLive:
    """Implements `LiveApi` and `MachinesApi`; `failures` maps method names to the errors that they raise."""

    cluster_list: list[ClusterRef] = field(default_factory=list)
    kind_list: list[Kind] = field(default_factory=list)
    namespace_list: list[str] = field(default_factory=lambda: ["default", "kube-system"])
    listings: dict[str, FakeListing] = field(default_factory=dict)
    texts: dict[str, str] = field(default_factory=dict)
    answers: dict[tuple[ClusterRef, Right], str | None] = field(default_factory=dict)
    told: list[Progress | Finished] = field(default_factory=lambda: [Finished("done", 1, 0)])
    records: list[LogRecord] = field(default_factory=list)
    coming: asyncio.Queue[Sequence[LogRecord] | None] = field(default_factory=asyncio.Queue)
    entries: list[JournalEntry] = field(default_factory=list)
    edits: Replaced | EditConflict = field(default_factory=lambda: Replaced(""))
    views: dict[str, GatewayView | EtcdView | Usage] = field(default_factory=dict)
    forward_list: list[Forward] = field(default_factory=list)
    port_list: list[int] = field(default_factory=list)
    container_list: list[str] = field(default_factory=lambda: ["site"])
    log_container_list: list[str] = field(default_factory=lambda: ["site"])
    ports_told: asyncio.Event = field(default_factory=asyncio.Event)
    read_only_list: set[str] = field(default_factory=set)
    related: list[Target] = field(default_factory=list)
    reach: dict[str, Reachability] = field(default_factory=dict)
    access: AccessRules = field(default_factory=lambda: AccessRules(()))
    rails: Guardrails = field(default_factory=Guardrails)
    values: dict[str, bytes] = field(default_factory=lambda: {"password": b"hunter2"})
    failures: dict[str, Trouble] = field(default_factory=dict)
    calls: list[tuple[object, ...]] = field(default_factory=list)

    async def close(self) -> None:
        self._call("close")

    async def clusters(self) -> Sequence[ClusterRef]:
        return self.cluster_list

    async def kinds(self, cluster: ClusterRef) -> Sequence[Kind]:
        self._call("kinds", cluster)
        return self.kind_list

    async def kind(self, cluster: ClusterRef, name: str) -> Kind:
        for kind in self.kind_list:
            if name.lower() in kind.names:
                return kind
        raise Refusal(f"the cluster has no kind {name}")

    async def require_namespace(self, cluster: ClusterRef, name: str) -> None:
        if name not in await self.namespaces(cluster):
            raise NotFound(f"namespace {name} does not exist", where=str(cluster))

    async def namespaces(self, cluster: ClusterRef) -> Sequence[str]:
        self._call("namespaces", cluster)
        return self.namespace_list

    @asynccontextmanager
    async def listing(self, query: TableQuery) -> AsyncIterator[FakeListing]:
        self._call("listing", query)
        name = query.resource
        yield self.listings.get(name) or self.listings[(await self.kind(query.clusters[0], name)).resource]

    async def rights(self, questions: Sequence[tuple[ClusterRef, Right]]) -> Rights:
        self._call("rights")
        return Rights({question: self.answers.get(question) for question in questions})

    async def access_rules(self, cluster: ClusterRef, namespace: str) -> AccessRules:
        self._call("access_rules", cluster, namespace)
        return self.access

    async def usage(self, cluster: ClusterRef) -> AsyncIterator[Usage]:
        self._call("usage", cluster)
        usage = self.views.get("usage", Usage(False, "no metrics"))
        assert isinstance(usage, Usage)
        yield usage

    async def describe(self, target: Target) -> str:
        self._call("describe", target)
        return self.texts.get("describe", "")

    async def yaml(self, target: Target, *, managed_fields: bool = False, reveal: bool = False) -> str:
        self._call("yaml", target)
        return self.texts.get("yaml", "")

    async def editable(self, target: Target) -> str:
        return await self.yaml(target)

    async def replace(self, target: Target, base: str, edited: str) -> Replaced | EditConflict:
        self._call("replace", target, base, edited)
        return self.edits

    async def secret(self, target: Target) -> Mapping[str, bytes]:
        self._call("secret", target)
        return self.values

    async def variables(self, target: Target, *, reveal: bool = False) -> str:
        self._call("reveal" if reveal else "variables", target)
        return f"site:\n  PASSWORD={'hunter2' if reveal else '[hidden]'}\n"

    async def owners(self, target: Target) -> Sequence[Target]:
        self._call("owners", target)
        return self.related

    async def used_by(self, target: Target) -> Sequence[Target]:
        self._call("used_by", target)
        return self.related

    async def rollout(self, target: Target) -> Sequence[str]:
        self._call("rollout", target)
        return self.texts.get("rollout", "").splitlines()

    async def perform(
        self, action: str, targets: Sequence[Target], arguments: Arguments | None = None
    ) -> AsyncIterator[Progress | Finished]:
        self._call("perform", action, tuple(targets), arguments)
        for update in self.told:
            yield update

    def command(self, action: str, targets: Sequence[Target], arguments: Arguments | None = None) -> str:
        return f"kubectl {action} {' '.join(target.name for target in targets)}"

    async def logs(self, query: LogQuery) -> AsyncIterator[Sequence[LogRecord]]:
        self._call("logs", query)
        yield self.records
        while (batch := await self.coming.get()) is not None:
            yield batch

    async def log_containers(self, query: LogQuery) -> Sequence[str]:
        return self.log_container_list

    async def service_logs(
        self,
        cluster: ClusterRef,
        machine: str,
        unit: str,
        *,
        tail: int | None = 200,
        since: float | None = None,
        follow: bool = True,
    ) -> AsyncIterator[Sequence[LogRecord]]:
        self._call("service_logs", cluster, machine, unit, since)
        yield self.records

    async def containers(self, target: Target) -> Sequence[str]:
        return self.container_list

    @asynccontextmanager
    async def shell(
        self, target: Target, command: Sequence[str] = (), *, columns: int = 80, rows: int = 24
    ) -> AsyncIterator[FakeTerminal]:
        self._call("shell", target, tuple(command))
        yield FakeTerminal(size=(columns, rows))

    @asynccontextmanager
    async def attach(self, target: Target, *, columns: int = 80, rows: int = 24) -> AsyncIterator[FakeTerminal]:
        self._call("attach", target)
        yield FakeTerminal(size=(columns, rows))

    async def ports(self, target: Target) -> Sequence[int]:
        self._call("ports", target)
        await self.ports_told.wait()
        return self.port_list

    async def forward(self, target: Target, remote: int, local: int = 0) -> Forward:
        self._call("forward", target, remote, local)
        forward = Forward(len(self.forward_list) + 1, target.cluster, target, local or 40001, remote, target.name, 0)
        self.forward_list.append(forward)
        return forward

    def forwards(self) -> Sequence[Forward]:
        return self.forward_list

    async def stop_forward(self, id: int) -> None:
        self._call("stop_forward", id)
        self.forward_list = [forward for forward in self.forward_list if forward.id != id]

    async def ssh(self, cluster: ClusterRef, machine: str) -> Sequence[str]:
        self._call("ssh", cluster, machine)
        return ["ssh", machine]

    @asynccontextmanager
    async def program(
        self, target: Target, command: str, *, dangerous: bool = False
    ) -> AsyncIterator[Mapping[str, str]]:
        self._call("program", target, command, dangerous)
        yield {"NAME": target.name, "NAMESPACE": target.namespace}

    async def gateway(self, cluster: ClusterRef, machine: str) -> GatewayView:
        self._call("gateway", cluster, machine)
        view = self.views["gateway"]
        assert isinstance(view, GatewayView)
        return view

    async def etcd(self, cluster: ClusterRef) -> EtcdView:
        self._call("etcd", cluster)
        view = self.views["etcd"]
        assert isinstance(view, EtcdView)
        return view

    async def reachability(self, endpoint: EndpointStatus) -> Reachability:
        self._call("reachability", endpoint)
        return self.reach.get(endpoint.address, Reachability(True, 0.012, "answers in 12 ms"))

    async def check_allowed(self, name: str, targets: Sequence[Target], arguments: Arguments | None = None) -> None:
        self._call("check_allowed", name, tuple(targets), arguments)

    def called(self, name: str) -> list[tuple[object, ...]]:
        """All calls of this method, in order."""
        return [call for call in self.calls if call[0] == name]

    def _call(self, *call: object) -> None:
        self.calls.append(call)
        if str(call[0]) in self.failures:
            raise self.failures[str(call[0])]


@dataclass
class FakeGuards:
    """Implements `GuardsApi` with what a `FakeLive` holds."""

    live: FakeLive
    user: Identity | None = None

    async def read_only(self) -> frozenset[str]:
        return frozenset(self.live.read_only_list)

    async def guardrails(self) -> Guardrails:
        return self.live.rails

    async def identity(self) -> Identity | None:
        return self.user

    async def set_read_only(self, place: str, on: bool) -> None:
        live = self.live
        live._call("set_read_only", place, on)
        (live.read_only_list.add if on else live.read_only_list.discard)(place)
        text = f"{place} is {'read-only' if on else 'writable'}"
        number = max((entry.id for entry in live.entries), default=0) + 1
        entry = JournalEntry(number, 0.0, 0.0, "ada", "read-only", place, "", place, "succeeded", text, "", "")
        live.entries.insert(0, entry)


@dataclass
class FakeJournal:
    """Implements `JournalApi` with the entries that a `FakeLive` holds, newest first."""

    live: FakeLive

    async def find(self, query: JournalQuery) -> Sequence[JournalEntry]:
        self.live._call("journal", query)
        return [entry for entry in self.live.entries if _matches(entry, query)][: query.most]


def _matches(entry: JournalEntry, query: JournalQuery) -> bool:
    fields = ("environment", "cluster", "action", "result")
    texts = [entry.user, entry.action, entry.environment, entry.cluster, entry.subject, entry.text, entry.error]
    return (
        all(getattr(query, name) in (None, "", getattr(entry, name)) for name in fields)
        and query.text.lower() in "\n".join([*texts, entry.command]).lower()
        and entry.started >= (query.since or 0.0)
    )
