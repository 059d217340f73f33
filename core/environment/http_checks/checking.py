"""Checks routes from their entrances: one request for each, and a trial of every hop where that leaves doubt."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial
from itertools import groupby

from core.agent.common.probe import TIMEOUT, Answer, Request
from core.api.status import Health
from core.cluster.daemons import haproxy_statistics
from core.environment.context import EnvironmentContext
from core.environment.http_checks.backends import Backend, Objects, read_objects
from core.environment.http_checks.certificates import expiry, handshake
from core.environment.http_checks.firewall import watching_firewalls
from core.environment.http_checks.from_machines import ask_from
from core.environment.http_checks.hops import Answers, HopAnswers, Hops, Servers
from core.environment.http_checks.rate_limits import AT_ONCE, PATIENCE, CheckRequest, RateLimit
from core.environment.http_checks.route import Entrance, Route
from core.environment.http_checks.routes import API_SECONDS, entrances, has_api
from core.machines.ssh.connection import Connection
from core.support.errors import Trouble, Unknown

_MAX_TRIALS = 20
"""The number of routes whose hops are tried from one entrance; so many failing ports have a common cause."""


@dataclass(frozen=True, slots=True)
class Finding:
    """The health of a route, with its cause; "unknown" without evidence. `through` are the entrances that serve it.

    A `gap` is in the route's objects, so that no request is needed to know of it. `seconds` are those of the slowest
    page that was served.
    """

    route: Route
    health: Health
    cause: str = ""
    through: tuple[str, ...] = ()
    gap: bool = False
    seconds: float | None = None


@dataclass(frozen=True, slots=True)
class _Result:
    """The outcome of a route at one entrance; `served` is None if its requests could not be sent."""

    machine: str
    served: bool | None
    fault: str = ""
    answers: Sequence[Answer] = ()


async def check_routes(
    context: EnvironmentContext, routes: Sequence[Route], pace: RateLimit = AT_ONCE
) -> list[Finding]:
    """A finding for each route, after `context.observe`. Machines that did not answer then are not asked."""
    sites = [list(group) for _, group in groupby(sorted(routes, key=_site), key=_site)]
    findings = await asyncio.gather(*(_check_site(context, group, pace) for group in sites))
    return [finding for of_site in findings for finding in of_site]


def _site(route: Route) -> str:
    return route.site


async def _check_site(context: EnvironmentContext, routes: Sequence[Route], pace: RateLimit) -> list[Finding]:
    objects = await _objects(context, routes)
    gaps = {route: gap for route in routes if objects and (gap := objects.gap(route))}
    checked = [each for each in routes if each.port and each not in gaps and not (objects and objects.is_foreign(each))]
    reachable = [entrance for entrance in entrances(context, routes[0]) if entrance.machine in context.facts]
    by_entrance = await asyncio.gather(
        *(_check_from(context, entrance, checked, objects or Objects(), pace) for entrance in reachable)
    )
    results = {route: [of_entrance[route] for of_entrance in by_entrance] for route in checked}
    return [
        Finding(route, "down", gaps[route], gap=True) if route in gaps else _finding(route, results.get(route, ()))
        for route in routes
    ]


def _finding(route: Route, results: Sequence[_Result]) -> Finding:
    through = tuple(result.machine for result in results if result.served)
    pages = (answer for result in results for answer in result.answers if answer.status and route.accepts(answer))
    seconds = max((answer.seconds for answer in pages), default=None)
    if faults := [result.fault for result in results if result.fault and result.served is not None]:
        return Finding(route, "degraded" if through else "down", faults[0], through, seconds=seconds)
    if through:
        return Finding(route, "well", through=through, seconds=seconds)
    return Finding(route, "unknown", results[0].fault if results else "")


async def _objects(context: EnvironmentContext, routes: Sequence[Route]) -> Objects | None:
    """None on a Docker host, and where the API fails, which other conditions report, or forbids a list."""
    with suppress(Trouble, OSError, Unknown):
        async with asyncio.timeout(API_SECONDS):
            if routes[0].backing and has_api(context, routes[0].site):
                return await read_objects(await context.api(routes[0].site)(), context.tenant, routes)
    return None


async def _check_from(
    context: EnvironmentContext, entrance: Entrance, routes: Sequence[Route], objects: Objects, pace: RateLimit
) -> dict[Route, _Result]:
    if not routes:
        return {}
    try:
        checker = _Checker(context, entrance, objects, await context.connections.get(entrance.machine), pace)
        return await checker.check(routes)
    except (Trouble, OSError) as trouble:
        return dict.fromkeys(routes, _Result(entrance.machine, None, f"no request can be sent: {trouble}"))


@dataclass(frozen=True, slots=True)
class _Checker:
    """Checks routes from one entrance."""

    context: EnvironmentContext
    entrance: Entrance
    objects: Objects
    connection: Connection
    pace: RateLimit

    async def check(self, routes: Sequence[Route]) -> dict[Route, _Result]:
        """A route with a pod on a silent machine gets its trial at once, so that nobody waits for that twice."""
        risky = [route for route in routes if self._silent.intersection(self._hops(route).machines)][:_MAX_TRIALS]
        servers, (answers, expired), early = await asyncio.gather(
            servers_of(self.connection, routes[0]),
            self._ask_once([route for route in routes if route not in risky]),
            self._ask_along(risky, TIMEOUT),
        )
        outcomes = {self._hops(route, servers): answer for route, answer in answers.items()}
        trials = [HopAnswers(self._hops(route, servers), early, {}, self._silent) for route in risky]
        trials += await self._try(outcomes, TIMEOUT if self._silent else PATIENCE)
        results = {hops.route: _from_one_answer(hops, answer) for hops, answer in outcomes.items()}
        for trial in trials:
            results[trial.hops.route] = _Result(
                self.entrance.machine, trial.is_served, trial.fault(), trial.entrance_answers()
            )
        return results | {
            route: _Result(self.entrance.machine, not route.tls, fault)
            for route, fault in expired.items()
            if fault and results[route].served
        }

    @property
    def _silent(self) -> set[str]:
        return self.context.machines.keys() - self.context.facts.keys()

    async def _ask_once(self, routes: Sequence[Route]) -> tuple[dict[Route, Answer], dict[Route, str]]:
        """The answer at the entrance for each route, and for each host name whether its certificate has expired."""
        hosted = {route: handshake(route, self.entrance) for route in routes if route.host}
        requests = {route: route.request(self.entrance.address) for route in routes}
        routes_of = {request: route for route, request in (*requests.items(), *hosted.items())}
        answers = dict(zip(routes_of, await self._send([*routes_of.items()]), strict=True))
        now = datetime.now(UTC)
        expired = {route: expiry(route, answers[request], now) for route, request in hosted.items()}
        return {route: answers[request] for route, request in requests.items()}, expired

    async def _try(self, outcomes: dict[Hops, Answer], patience: float) -> list[HopAnswers]:
        doubtful = [hops for hops, answer in outcomes.items() if not hops.is_sound(answer)]
        suspects = sorted(doubtful, key=lambda hops: outcomes[hops].served)[:_MAX_TRIALS]
        machines = (machine for hops in suspects if not outcomes[hops].no_route for machine in hops.machines)
        send = partial(self._ask_along, [hops.route for hops in suspects], patience)
        answers, firewalls = await watching_firewalls(self.context, machines, send)
        return [HopAnswers(hops, answers, firewalls, (), patience) for hops in suspects]

    async def _ask_along(self, routes: Sequence[Route], patience: float) -> Answers:
        """The answers at each hop of the routes; a pod that several of them share gets one knock."""
        requests: list[tuple[Request, Route]] = []
        for route in routes:
            known = {request for request, _ in requests}
            requests += [(each, route) for each in self._hops(route).requests(patience) if each not in known]
        answers: dict[Request, list[Answer]] = {}
        for (request, _), answer in zip(requests, await self._send(requests), strict=True):
            answers.setdefault(request, []).append(answer)
        return answers

    async def _send(self, requests: Sequence[tuple[Request, Route]]) -> list[Answer]:
        address, machine = self.entrance.address, self.entrance.machine
        asks = [
            CheckRequest(request, route.name, "entrance" if request.address == address else "pod", machine)
            for request, route in requests
        ]
        return await self.pace.ask(partial(ask_from, self.connection), asks)

    def _hops(self, route: Route, servers: Servers | None = None) -> Hops:
        if route.container:
            return Hops(route, self.entrance, (Backend(*route.container, self.entrance.machine),))
        controllers = self.objects.controllers(route) if route.ingress else ()
        return Hops(route, self.entrance, self.objects.backends(route), controllers, servers)


def _from_one_answer(hops: Hops, answer: Answer) -> _Result:
    name = hops.entrance.machine
    if hops.route.accepts(answer) and (hops.route.is_http or hops.route.container or any(hops.targets.values())):
        return _Result(name, True, answers=(answer,))
    return _Result(name, False, f"a request through {name} fails ({'no pod' if answer.served else answer.text})")


async def servers_of(connection: Connection, route: Route) -> Servers | None:
    """What a gateway's HAProxy sends each port to; None if it does not answer, and on a Docker host."""
    if route.container:
        return None
    try:
        proxies = haproxy_statistics.parse(
            (await connection.run(haproxy_statistics.COMMAND, check=False)).stdout
        ).proxies
    except ValueError:
        return None
    return {
        int(proxy.bind[1:]): {
            (address, int(port)): server.status.startswith("UP")
            for server in proxy.servers
            for address, _, port in [server.address.rpartition(":")]
            if port.isdecimal() and server.status != "MAINT"
        }
        for proxy in proxies
        if proxy.bind
    }
