"""Finds the ways to an environment's published ports, and asks them from this computer or from their machines."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from copy import copy

from core.agent.common.probe import TIMEOUT, Answer, Request
from core.catalogue.kept_images import expand_as_deployed
from core.environment.context import EnvironmentContext
from core.environment.costs.way import Port, Reply, Way, port_of
from core.environment.visits.asking import ask_from
from core.environment.visits.checking import check_routes, servers_of
from core.environment.visits.route import Entrance, Route
from core.environment.visits.routes import API_SECONDS, entrances, find_routes, has_api
from core.machines.ssh.connection import Connection
from core.machines.ssh.connections import Connections
from core.model.environment import Environment
from core.model.schema.release import HelmRelease
from core.store.documents import parse_stored, with_attachments
from core.support.errors import Trouble, Unknown, Unreachable
from core.support.http.probing import ask_all

Replies = dict[Way, Reply]
"""A way is missing if its request could not be sent."""

_SSH_SECONDS = 10.0
"""What a busy machine may take for a login and the start of Python."""

_CAUSE_SECONDS = 30.0
_MOST_PODS = 3


class Lookout:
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

    async def former_ways(self) -> list[Way]:
        """The ways of the deployed document; none if no machine has answered the run."""
        if self._deployed is None or not self._context.facts:
            return []
        former = copy(self._context)
        if self._deployed is not former.environment:
            former.environment, former.stand_ins = self._deployed, {}
            former.load_components()
        return list(_ways(former, await find_routes(former)))

    @property
    def answering_machines(self) -> frozenset[str]:
        return frozenset(self._context.facts)

    async def wanted_ways(self, known: Sequence[Way]) -> list[Way]:
        """The ways that the run's document has by now; those of charts are the `known` ones while their API is away."""
        context = self._context
        ways = list(_ways(context, await find_routes(context))) if context.clusters or context.hosts else []
        charts = {each.name for each in context.environment.components if isinstance(each, HelmRelease)}
        missing = [way for way in known if way.route.component in charts - {way.route.component for way in ways}]
        silent = {site for site in {way.route.site for way in missing} if not await self._has_api(site)}
        return [*ways, *(way for way in missing if way.route.site in silent)]

    def removed(self, ways: Collection[Way]) -> set[Port]:
        """The ports of components that the run's document lacks."""
        declared = {component.name for component in self._context.environment.components}
        return {way.port for way in ways if way.route.component not in declared}

    async def _has_api(self, site: str) -> bool:
        with suppress(Trouble, OSError, Unknown):
            async with asyncio.timeout(API_SECONDS):
                if has_api(self._context, site):
                    return await (await self._context.api(site)()).get("/version") is not None
        return False

    async def ask_here(self, ways: Collection[Way], timeout: float, *, beside_steps: bool = False) -> Replies:
        """Ask from this computer, on those ways that have an address for it; gateways knock at the pods."""
        requests = {way: way.outside._replace(timeout=timeout) for way in ways if way.outside}
        replies = _replies(requests, await ask_all([*requests.values()]))
        doubtful = [way for way in requests if way.ends_at_gateway and replies[way].served]
        behind = await self.ask_there(doubtful, timeout, beside_steps=beside_steps)
        for way in doubtful:
            if way in behind and not behind[way].no_ssh:
                replies[way] = replies[way] if behind[way].served else behind[way]
            elif beside_steps:
                # A gateway that boots may answer before its sshd does.
                del replies[way]
        return replies

    async def ask_there(self, ways: Collection[Way], timeout: float, *, beside_steps: bool = False) -> Replies:
        """Ask from the machine of each way; one that is out of reach serves nobody."""
        connections = self._connections if beside_steps else self._context.connections
        groups = ([way for way in ways if way.machine == name] for name in {way.machine for way in ways})
        by_machine = await asyncio.gather(*(_ask_machine(connections, group, timeout) for group in groups))
        return {way: reply for replies in by_machine for way, reply in replies.items()}

    async def causes(self, ways: Collection[Way], *, has_changed: bool) -> dict[Port, str]:
        """Why ports do not answer, as far as the check of `status` finds that out in time."""
        view, routes = copy(self._context), {way.port: way.route for way in ways}
        with suppress(Trouble, OSError, Unknown):
            async with asyncio.timeout(_CAUSE_SECONDS):
                if has_changed:
                    await view.observe(API_SECONDS)
                findings = await check_routes(view, [*routes.values()])
                return {port_of(finding.route): finding.cause for finding in findings if finding.health != "unknown"}
        return {}


async def _ask_machine(connections: Connections, ways: Sequence[Way], timeout: float) -> Replies:
    machine = ways[0].machine
    try:
        async with asyncio.timeout(timeout + _SSH_SECONDS):
            return await _ask_through(await connections.get(machine), ways, timeout)
    except (Unreachable, OSError):
        reply = Reply(False, f"{machine} does not answer over SSH", no_ssh=True)
        return {way: reply for way in ways if not way.shared}
    except Trouble:
        # A refused login or a missing Python says nothing about visitors; the run's end names what it could not ask.
        return {}


async def _ask_through(connection: Connection, ways: Sequence[Way], timeout: float) -> Replies:
    """Where a request ends at the gateway, one of the pods that it sends connections to must answer a knock, too."""
    short = [way for way in ways if way.ends_at_gateway]
    servers = await servers_of(connection, short[0].route) if short else None
    pods = {way: _knocks(servers.get(way.inside.port, {}), timeout) for way in short} if servers is not None else {}
    knocks = [knock for of_way in pods.values() for knock in of_way]
    answers = await ask_from(connection, [*(way.inside._replace(timeout=timeout) for way in ways), *knocks])
    reached = {knock for knock, answer in zip(knocks, answers[len(ways) :], strict=True) if answer.served}
    replies = _replies(ways, answers[: len(ways)])
    alone = (way for way, of_way in pods.items() if replies[way].served and reached.isdisjoint(of_way))
    return replies | dict.fromkeys(alone, Reply(False, "no pod behind the gateway answers"))


def _knocks(servers: Mapping[tuple[str, int], bool], timeout: float) -> list[Request]:
    in_use = [server for server, is_up in servers.items() if is_up][:_MOST_PODS]
    return [Request(address, port, timeout=min(timeout, TIMEOUT)) for address, port in in_use]


def _replies(ways: Collection[Way], answers: Sequence[Answer]) -> Replies:
    pairs = zip(ways, answers, strict=True)
    return {way: Reply(way.route.accepts(answer), answer.text, answer.seconds) for way, answer in pairs}


def _ways(context: EnvironmentContext, routes: Sequence[Route]) -> Iterator[Way]:
    """The ways of the published routes; of several paths below one host name, the first stands for all."""
    first: dict[Port, Route] = {}
    for route in routes:
        if route.port is not None:
            first.setdefault(port_of(route), route)
    by_site = {route.site: route for route in first.values()}
    doors = {site: _reachable(context, entrances(context, route)) for site, route in by_site.items()}
    for port, route in first.items():
        publics = Counter(entrance.public for entrance in doors[route.site])
        for entrance, is_direct in doors[route.site].items():
            address = entrance.public if route.public else entrance.address
            is_visible = (is_direct or address != entrance.address) and not (route.limited or route.closed)
            outside = route.request(address) if is_visible else None
            is_shared = route.public and publics[entrance.public] > 1
            yield Way(port, entrance.machine, route.request(entrance.address), outside, route, is_shared)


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
