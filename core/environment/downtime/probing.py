"""Finds the targets of an environment's published ports, and asks them from this computer or from their machines."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from copy import copy

from core.agent.common.probe import TIMEOUT, Answer, Request
from core.catalogue.kept_images import expand_as_deployed
from core.environment.context import EnvironmentContext
from core.environment.downtime.targets import PublishedPort, Reply, Target, port_of
from core.environment.http_checks.checking import check_routes, servers_of
from core.environment.http_checks.from_machines import ask_from
from core.environment.http_checks.route import Entrance, Route
from core.environment.http_checks.routes import API_SECONDS, entrances, find_routes, has_api
from core.machines.ssh.connection import Connection
from core.machines.ssh.connections import Connections
from core.model.environment import Environment
from core.model.schema.release import HelmRelease
from core.store.documents import parse_stored, with_attachments
from core.support.errors import Trouble, Unknown, Unreachable
from core.support.http.probing import ask_all

Replies = dict[Target, Reply]
"""A target is missing if its request could not be sent."""

_SSH_SECONDS = 10.0
"""What a busy machine may take for a login and the start of Python."""

_CAUSE_SECONDS = 30.0
_MOST_PODS = 3


class Prober:
    """Looks through the context of a run.

    Beside steps it uses connections of its own, so that it holds up none of theirs while a machine boots.
    """

    def __init__(self, context: EnvironmentContext) -> None:
        self._context = context
        self._deployed: Environment | None = None
        self._connections = Connections(context.machine_access.access)

    async def close(self) -> None:
        await self._connections.close()

    def read_deployed(self) -> None:
        """Read the deployed document, before the run replaces it."""
        context, record = self._context, self._context.record_at_opening
        if record is not None and record.document is not None:
            declared = parse_stored(record.document, context.name)
            self._deployed = context.environment
            if declared != context.declared:
                self._deployed = expand_as_deployed(context.store, with_attachments(context.store, declared))

    async def former_ways(self) -> list[Target]:
        """The targets of the deployed document; none if no machine has answered the run."""
        if self._deployed is None or not self._context.facts:
            return []
        former = copy(self._context)
        if self._deployed is not former.environment:
            former.environment, former.stand_ins = self._deployed, {}
            former.load_components()
        return list(_targets(former, await find_routes(former)))

    @property
    def answering_machines(self) -> frozenset[str]:
        return frozenset(self._context.facts)

    async def wanted_ways(self, known: Sequence[Target]) -> list[Target]:
        """The targets that the run's document has by now; those of charts are the `known` ones without their API."""
        context = self._context
        targets = list(_targets(context, await find_routes(context))) if context.clusters or context.hosts else []
        charts = {each.name for each in context.environment.components if isinstance(each, HelmRelease)}
        missing = [
            target
            for target in known
            if target.route.component in charts - {target.route.component for target in targets}
        ]
        silent = {site for site in {target.route.site for target in missing} if not await self._has_api(site)}
        return [*targets, *(target for target in missing if target.route.site in silent)]

    def removed(self, targets: Collection[Target]) -> set[PublishedPort]:
        """The ports of components that the run's document lacks."""
        declared = {component.name for component in self._context.environment.components}
        return {target.port for target in targets if target.route.component not in declared}

    async def _has_api(self, site: str) -> bool:
        with suppress(Trouble, OSError, Unknown):
            async with asyncio.timeout(API_SECONDS):
                if has_api(self._context, site):
                    return await (await self._context.api(site)()).get("/version") is not None
        return False

    async def ask_outside(self, targets: Collection[Target], timeout: float, *, beside_steps: bool = False) -> Replies:
        """Ask from this computer, at those targets that have an address for it; gateways knock at the pods."""
        requests = {target: target.outside._replace(timeout=timeout) for target in targets if target.outside}
        replies = _replies(requests, await ask_all([*requests.values()]))
        doubtful = [target for target in requests if target.ends_at_gateway and replies[target].served]
        behind = await self.ask_machines(doubtful, timeout, beside_steps=beside_steps)
        for target in doubtful:
            if target in behind and not behind[target].no_ssh:
                replies[target] = replies[target] if behind[target].served else behind[target]
            elif beside_steps:
                # A gateway that boots may answer before its sshd does.
                del replies[target]
        return replies

    async def ask_machines(self, targets: Collection[Target], timeout: float, *, beside_steps: bool = False) -> Replies:
        """Ask from the machine of each target; one that is out of reach serves nobody."""
        connections = self._connections if beside_steps else self._context.connections
        groups = (
            [target for target in targets if target.machine == name] for name in {target.machine for target in targets}
        )
        by_machine = await asyncio.gather(*(_ask_machine(connections, group, timeout) for group in groups))
        return {target: reply for replies in by_machine for target, reply in replies.items()}

    async def causes(self, targets: Collection[Target], *, has_changed: bool) -> dict[PublishedPort, str]:
        """Why ports do not answer, as far as the check of `status` finds that out in time."""
        view, routes = copy(self._context), {target.port: target.route for target in targets}
        with suppress(Trouble, OSError, Unknown):
            async with asyncio.timeout(_CAUSE_SECONDS):
                if has_changed:
                    await view.observe(API_SECONDS)
                findings = await check_routes(view, [*routes.values()])
                return {port_of(finding.route): finding.cause for finding in findings if finding.health != "unknown"}
        return {}


async def _ask_machine(connections: Connections, targets: Sequence[Target], timeout: float) -> Replies:
    machine = targets[0].machine
    try:
        async with asyncio.timeout(timeout + _SSH_SECONDS):
            return await _ask_through(await connections.get(machine), targets, timeout)
    except (Unreachable, OSError):
        reply = Reply(False, f"{machine} does not answer over SSH", no_ssh=True)
        return {target: reply for target in targets if not target.shared}
    except Trouble:
        # A refused login or a missing Python says nothing about visitors; the run's end names what it could not ask.
        return {}


async def _ask_through(connection: Connection, targets: Sequence[Target], timeout: float) -> Replies:
    """Where a request ends at the gateway, one of the pods that it sends connections to must answer a knock, too."""
    short = [target for target in targets if target.ends_at_gateway]
    servers = await servers_of(connection, short[0].route) if short else None
    pods = (
        {target: _knocks(servers.get(target.inside.port, {}), timeout) for target in short}
        if servers is not None
        else {}
    )
    knocks = [knock for of_way in pods.values() for knock in of_way]
    answers = await ask_from(connection, [*(target.inside._replace(timeout=timeout) for target in targets), *knocks])
    reached = {knock for knock, answer in zip(knocks, answers[len(targets) :], strict=True) if answer.served}
    replies = _replies(targets, answers[: len(targets)])
    alone = (target for target, of_way in pods.items() if replies[target].served and reached.isdisjoint(of_way))
    return replies | dict.fromkeys(alone, Reply(False, "no pod behind the gateway answers"))


def _knocks(servers: Mapping[tuple[str, int], bool], timeout: float) -> list[Request]:
    in_use = [server for server, is_up in servers.items() if is_up][:_MOST_PODS]
    return [Request(address, port, timeout=min(timeout, TIMEOUT)) for address, port in in_use]


def _replies(targets: Collection[Target], answers: Sequence[Answer]) -> Replies:
    pairs = zip(targets, answers, strict=True)
    return {target: Reply(target.route.accepts(answer), answer.text, answer.seconds) for target, answer in pairs}


def _targets(context: EnvironmentContext, routes: Sequence[Route]) -> Iterator[Target]:
    """The targets of the published routes; of several paths below one host name, the first stands for all."""
    first: dict[PublishedPort, Route] = {}
    for route in routes:
        if route.port is not None:
            first.setdefault(port_of(route), route)
    by_site = {route.site: route for route in first.values()}
    reachable = {site: _reachable(context, entrances(context, route)) for site, route in by_site.items()}
    for port, route in first.items():
        publics = Counter(entrance.public for entrance in reachable[route.site])
        for entrance, is_direct in reachable[route.site].items():
            address = entrance.public if route.public else entrance.address
            is_visible = (is_direct or address != entrance.address) and not (route.limited or route.closed)
            outside = route.request(address) if is_visible else None
            is_shared = route.public and publics[entrance.public] > 1
            yield Target(port, entrance.machine, route.request(entrance.address), outside, route, is_shared)


def _reachable(context: EnvironmentContext, candidates: Sequence[Entrance]) -> dict[Entrance, bool]:
    """The entrances that exist, each with whether SSH goes straight to its own address.

    If not, that address may be a stranger's in the network of this computer.
    """
    reachable = {}
    for entrance in candidates:
        with suppress(Trouble):
            access = context.machine_access.access(entrance.machine)
            reachable[entrance] = access.jump is None and access.address == entrance.address
    return reachable
