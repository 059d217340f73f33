"""The implementation of the interface for live clusters."""

from __future__ import annotations

import json
import time
from collections.abc import AsyncGenerator, AsyncIterator, Callable, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, aclosing, asynccontextmanager
from dataclasses import replace
from functools import cached_property, partial
from pathlib import Path
from typing import TYPE_CHECKING

from core.actions import action
from core.actions.live import user_command
from core.api.live.access import AccessRules
from core.api.live.clusters import Arguments
from core.api.live.releases import RELEASE
from core.api.logs import LogQuery, LogRecord
from core.api.objects import ClusterRef, Kind, Target
from core.api.operations import EditConflict, Finished, Forward, Progress, Replaced
from core.api.status import EndpointStatus
from core.api.views import Reachability
from core.kube.authorization.rules import read_access_rules
from core.kube.client.api import Cluster
from core.kube.describe.describing import describe
from core.kube.logs.merging import LogOptions, follow_groups, read_groups
from core.kube.logs.merging import container_names as container_names_of
from core.kube.objects.editing import (
    declared_replicas,
    read_object,
    read_secret_text,
    read_yaml,
    replace_yaml,
    secret_values,
)
from core.kube.objects.relations import owners, used_by
from core.kube.operations import rollout
from core.kube.streams.containers import container_names, read_pod, running_debug_containers
from core.kube.streams.port_forward import Forwards, declared_ports
from core.kube.streams.terminal import PodTerminal, open_attached, open_shell
from core.kube.tables.kinds import SECRET
from core.operations.commands import command_line
from core.operations.connections import ClusterConnections, client_of
from core.operations.endpoints import reachability
from core.operations.guards.binding import bound_cluster
from core.operations.guards.checking import ActionCheck
from core.operations.home import GuardState, JournalWriter, NodeAccess, UndoStore
from core.operations.journaling import OpenEntry, entry_for, recording
from core.operations.log_groups import log_groups
from core.operations.performing.runner import OperationRunner
from core.operations.releases.managers import managing_objects
from core.operations.tables import LiveTables
from core.support.errors import Refusal

if TYPE_CHECKING:
    from core.operations.undo.keeping import Keeper

_NANO = 10**9


class Live(LiveTables):
    """Implements `LiveApi`; connects on first use."""

    def __init__(
        self,
        connections: ClusterConnections,
        journal: JournalWriter,
        guards: GuardState,
        nodes: NodeAccess,
        open_undo: Callable[[], UndoStore],
    ) -> None:
        super().__init__(connections)
        self._journal = journal
        self._open_undo = open_undo
        self.action_check = ActionCheck(connections, guards)
        self._runner = OperationRunner(connections, journal, self.action_check, nodes, lambda: self.keeper)
        self._forwards = Forwards(self._cluster)

    @cached_property
    def keeper(self) -> Keeper:
        """Keeps objects for undo; a console that only looks does not import it."""
        from core.operations.undo.keeping import Keeper

        return Keeper(self._open_undo())

    async def close(self) -> None:
        """End the port-forwards and close every connection."""
        await self._forwards.close()
        await self._connections.close()

    # One object

    async def access_rules(self, cluster: ClusterRef, namespace: str) -> AccessRules:
        return await read_access_rules((await self._connections.client(cluster)).cluster, namespace)

    async def describe(self, target: Target) -> str:
        return await describe(await self._cluster(target), target)

    async def yaml(self, target: Target, *, managed_fields: bool = False, reveal: bool = False) -> str:
        return await read_yaml(await self._cluster(target), target, managed_fields=managed_fields, reveal=reveal)

    async def editable(self, target: Target) -> str:
        if target.kind.built_in != "Secret":
            return await self.yaml(target)
        try:
            await self.check_allowed("reveal", [target])
        except Refusal:
            return await read_secret_text(await self._cluster(target), target, reveal=False)
        async with self._entry("reveal", target) as entry:
            text = await read_secret_text(await self._cluster(target), target, reveal=True)
            entry.text = f"the values of {target} were opened in the editor"
        return text

    async def replace(self, target: Target, base: str, edited: str) -> Replaced | EditConflict:
        await self.check_allowed("edit", [target], _scaling(base, edited))
        new = entry_for("edit", target, command_line("edit", [target]))
        async with recording(self._journal, new) as entry:
            async with self.keeper.keeping(new, entry) as kept:
                cluster = await self._bound(target)
                answer = await replace_yaml(cluster, target, base, edited, partial(kept.add_edit, cluster, target))
            if isinstance(answer, EditConflict):
                entry.errors.append(answer.message)
                entry.text = f"{target} was changed by someone else in the meantime"
                return answer
            entry.text = kept.described(f"{target} changed")
        return Replaced(answer.text, kept.id)

    async def secret(self, target: Target) -> Mapping[str, bytes]:
        if target.kind != SECRET:
            raise Refusal(f"{target} is not a Secret")
        await self.check_allowed("reveal", [target])
        async with self._entry("reveal", target) as entry:
            values = secret_values(await read_object(await self._cluster(target), target))
            entry.text = f"the values of {target} were displayed"
        return values

    async def variables(self, target: Target, *, reveal: bool = False) -> str:
        from core.operations.variables import read_variables

        return await read_variables(await self._cluster(target), target, self.secret if reveal else None)

    async def owners(self, target: Target) -> Sequence[Target]:
        client = await client_of(self._connections, target)
        chain = [] if target.kind == RELEASE else await owners(client.cluster, target, client.kinds)
        return chain or await managing_objects(client, target)

    async def used_by(self, target: Target) -> Sequence[Target]:
        return await used_by(await self._cluster(target), target)

    async def rollout(self, target: Target) -> Sequence[str]:
        return await rollout.status_lines(await self._cluster(target), target)

    # Operations

    async def perform(
        self, action: str, targets: Sequence[Target], arguments: Arguments | None = None
    ) -> AsyncGenerator[Progress | Finished, None]:
        async with aclosing(self._runner.perform(action, targets, arguments or {})) as updates:
            async for update in updates:
                yield update

    async def check_allowed(self, name: str, targets: Sequence[Target], arguments: Arguments | None = None) -> None:
        await self.action_check.check(action(name), targets, arguments or {})

    def command(self, action: str, targets: Sequence[Target], arguments: Arguments | None = None) -> str:
        return command_line(action, targets, arguments)

    # Streams

    async def logs(self, query: LogQuery) -> AsyncGenerator[Sequence[LogRecord], None]:
        groups = await log_groups(self._connections, query)
        since = None if query.since is None else int((time.time() - query.since) * _NANO)
        options = LogOptions(query.container, since, query.tail)
        following = query.follow and not query.previous
        batches = follow_groups(groups, options) if following else read_groups(groups, options, previous=query.previous)
        async with aclosing(batches):
            async for batch in batches:
                yield batch

    async def log_containers(self, query: LogQuery) -> Sequence[str]:
        return await container_names_of(await log_groups(self._connections, query))

    async def containers(self, target: Target) -> Sequence[str]:
        pod = await read_pod(await self._cluster(target), target)
        return [*container_names(pod), *running_debug_containers(pod)]

    @asynccontextmanager
    async def shell(
        self, target: Target, command: Sequence[str] = (), *, columns: int = 80, rows: int = 24
    ) -> AsyncIterator[PodTerminal]:
        await self.check_allowed("shell", [target])
        async with self._entry("shell", target):
            cluster = await self._bound(target)
            async with open_shell(cluster, target, command, columns=columns, rows=rows) as terminal:
                yield terminal

    @asynccontextmanager
    async def attach(self, target: Target, *, columns: int = 80, rows: int = 24) -> AsyncIterator[PodTerminal]:
        await self.check_allowed("attach", [target])
        async with (
            self._entry("attach", target),
            open_attached(await self._bound(target), target, columns=columns, rows=rows) as terminal,
        ):
            yield terminal

    async def ports(self, target: Target) -> Sequence[int]:
        return await declared_ports(await self._cluster(target), target)

    async def forward(self, target: Target, remote: int, local: int = 0) -> Forward:
        await self.check_allowed("forward", [target])
        async with self._entry("forward", target, {"remote": remote, "local": local}) as entry:
            origin = (await self._bound(target)).origin
            forward = await self._forwards.add(replace(target, origin=origin), remote, local)
            entry.text = f"127.0.0.1:{forward.local} is forwarded to port {remote} of {target}"
        return forward

    def forwards(self) -> Sequence[Forward]:
        return self._forwards.list()

    async def stop_forward(self, id: int) -> None:
        await self._forwards.stop(id)

    async def reachability(self, endpoint: EndpointStatus) -> Reachability:
        return await reachability(endpoint)

    # The user's own programs

    @asynccontextmanager
    async def program(
        self, target: Target, command: str, *, dangerous: bool = False
    ) -> AsyncIterator[Mapping[str, str]]:
        await self.action_check.check(user_command(dangerous=dangerous), [target], {})
        cluster, ref = await self._bound(target), target.cluster
        async with (
            recording(self._journal, entry_for("program", target, command)),
            cluster.kubeconfig_file() as (path, _),
        ):
            yield {
                "KUBECONFIG": str(path),
                "CONTEXT": ref.context or ref.cluster,
                "CLUSTER": str(ref),
                **_names_in(path),
                "KIND": target.kind.id,
                "RESOURCE_NAME": _resource_name(target.kind, command),
                "RESOURCE_GROUP": target.kind.group,
                "RESOURCE_VERSION": target.kind.version.rpartition("/")[2],
                "NAMESPACE": target.namespace,
                "NAME": target.name,
                "CONTAINER": target.container,
            }

    # Helpers

    async def _cluster(self, target: Target) -> Cluster:
        return (await client_of(self._connections, target)).cluster

    async def _bound(self, target: Target) -> Cluster:
        return await bound_cluster(self._connections, target)

    def _entry(
        self, name: str, target: Target, arguments: Arguments | None = None
    ) -> AbstractAsyncContextManager[OpenEntry]:
        return recording(self._journal, entry_for(name, target, command_line(name, [target], arguments)))


def _scaling(base: str, edited: str) -> Arguments:
    """The arguments of `scale` that an edit amounts to; none if it leaves the number of replicas."""
    replicas = declared_replicas(edited)
    return {"replicas": replicas} if isinstance(replicas, int) and replicas != declared_replicas(base) else {}


def _names_in(kubeconfig: Path) -> dict[str, str]:
    """What a kubeconfig with one context, which is JSON, calls its cluster and its user."""
    context = json.loads(kubeconfig.read_bytes())["contexts"][0]["context"]
    return {"KUBE_CLUSTER": context["cluster"], "KUBE_USER": context["user"]}


def _resource_name(kind: Kind, command: str) -> str:
    """A kind's plural for a command; with its group where kubectl would otherwise take the built-in kind."""
    return kind.resource if kind.resource in kind.names or "RESOURCE_GROUP" in command else kind.id
