"""The view from this computer: a name leads to the entrances, their port is open, the certificate is trusted."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from functools import partial
from ipaddress import ip_address

from core.agent.common.probe import CAN_KNOCK, UNTRUSTED, Answer, Request, concrete_name
from core.agent.common.threads import in_thread
from core.cluster.dns_records import gateways_ipv6
from core.environment.context import EnvironmentContext
from core.environment.http_checks.firewall import blame, watching_firewalls
from core.environment.http_checks.rate_limits import CheckRequest, RateLimit
from core.environment.http_checks.route import Entrance, Route
from core.environment.http_checks.routes import entrances, is_in_sight
from core.machines.observed import HostFacts
from core.support.http.probing import ask_all

_SECONDS = 1.5
_CLOSED = "; the environment's firewall opens it only if `gateways.open_ports` or `firewall.ports` has it"


@dataclass(frozen=True, slots=True)
class View:
    """A route from here: the `answers` at its entrances, and the `problem` of a visitor here, if any."""

    route: Route
    answers: dict[Entrance, Answer]
    problem: str = ""

    def is_open(self, entrance: Entrance) -> bool:
        """Whether the route is served there, if only with a certificate that is not trusted."""
        answer = self.answers[entrance]
        return self.route.accepts(answer) or answer.error.startswith(UNTRUSTED)


async def look_from_here(context: EnvironmentContext, routes: Sequence[Route], pace: RateLimit) -> list[View]:
    """The views of the public routes, and of those whose entrances cannot be asked themselves.

    A name is only resolved. Requests go to the environment's own addresses, never to where a wrong record leads.
    """
    of_sites = {site: _in_sight(context, route) for site, route in {each.site: each for each in routes}.items()}
    # This computer need not be among those that a limited route admits.
    routes = [route for route in routes if not (route.limited or _is_only_simulated(context, route))]
    by_route = {route: of_sites[route.site] for route in routes if route.port and (route.is_http or CAN_KNOCK)}
    by_route = {
        route: each for route, each in by_route.items() if each and (route.public or _all_silent(context, each))
    }
    requests = {_request(route, entrance): route.name for route, each in by_route.items() for entrance in each}
    asks = [CheckRequest(request, application, "outside") for request, application in requests.items()]
    names = list(
        {
            name
            for route, each in by_route.items()
            if route.host
            for entrance in each
            for name in (route.host, entrance.public)
        }
    )
    answers, resolved = await asyncio.gather(pace.ask(ask_all, asks), asyncio.gather(*map(_resolve, names)))
    by_request, addresses = dict(zip(requests, answers, strict=True)), dict(zip(names, resolved, strict=True))
    views = (
        View(route, {entrance: by_request[_request(route, entrance)] for entrance in each})
        for route, each in by_route.items()
    )
    return [View(view.route, view.answers, _wrong_name(context, view, addresses) or _failure(view)) for view in views]


def _is_only_simulated(context: EnvironmentContext, route: Route) -> bool:
    """Whether this computer knows nothing of a route: no DNS has its name, or its number needs privileges here."""
    return context.cloud.simulated and (bool(route.host) or (route.port or 0) < context.cloud.gateway_ports.lowest)


def _in_sight(context: EnvironmentContext, route: Route) -> list[Entrance]:
    return [entrance for entrance in entrances(context, route) if is_in_sight(context, entrance)]


def _all_silent(context: EnvironmentContext, of_route: Sequence[Entrance]) -> bool:
    return not any(entrance.machine in context.facts for entrance in of_route)


def _request(route: Route, entrance: Entrance) -> Request:
    return route.request(entrance.public, _SECONDS)._replace(
        verify=route.tls and bool(route.host) and not route.self_signed
    )


async def _resolve(name: str) -> frozenset[str] | None:
    """The addresses of a name, None if the resolver does not answer in time."""
    try:
        async with asyncio.timeout(_SECONDS):
            records = await in_thread(partial(socket.getaddrinfo, concrete_name(name), None, type=socket.SOCK_STREAM))
    except TimeoutError:
        return None
    except (OSError, UnicodeError):
        return frozenset()
    return frozenset(str(record[4][0]) for record in records)


def _wrong_name(context: EnvironmentContext, view: View, addresses: dict[str, frozenset[str] | None]) -> str:
    host, publics = view.route.host, sorted({entrance.public for entrance in view.answers})
    if not host:
        return ""
    if (targets := addresses[host]) is None:
        return f"the resolver gives no answer for {host}"
    ipv4, ipv6 = {each for each in targets if ":" not in each}, gateways_ipv6(context.clusters[view.route.site])
    if not ipv4 or (strays := ipv4.difference(*(addresses[public] or () for public in publics))):
        fact = f"leads to {', '.join(sorted(strays))}" if ipv4 else "has no A record" if targets else "does not resolve"
        optional = f", and an AAAA record may lead to {', '.join(ipv6)}" if ipv6 else ""
        return f"{host} {fact}; its DNS record should lead to {', '.join(publics)}{optional}"
    if stale := stale_ipv6(
        targets, [context.facts.get(entrance.machine) for entrance in entrances(context, view.route)]
    ):
        instead = f", or point it to {', '.join(ipv6)}" if ipv6 else ""
        return f"{host} leads to {', '.join(stale)} over IPv6, which no gateway has; delete its AAAA record{instead}"
    return ""


def stale_ipv6(targets: Collection[str], gateways: Sequence[HostFacts | None]) -> list[str]:
    """The IPv6 addresses of a name that no gateway has; none while one is silent.

    A resolver may make up such an address from an A record (DNS64, RFC 6147), which is then its last part.
    """
    if None in gateways:
        return []
    own = {address for facts in gateways if facts for address in facts.addresses}
    ipv4 = {ip_address(target).packed for target in targets if ":" not in target}
    return sorted(each for each in {*targets} - own if ":" in each and ip_address(each).packed[-4:] not in ipv4)


def _failure(view: View) -> str:
    for entrance, answer in view.answers.items():
        if not view.route.accepts(answer):
            is_closed = answer.error and not answer.error.startswith(UNTRUSTED)
            advice = "; check the firewalls in front of the machine and of this computer" if is_closed else ""
            advice = _CLOSED if view.route.closed else advice
            return f"{view.route.place} at {entrance.public}: {answer.text}{advice}"
    return ""


async def rule_against_everybody(context: EnvironmentContext, route: Route, entrance: Entrance) -> str:
    """The entrance's own rule that stops a route for all visitors, or "".

    Its own requests come from its loopback and are not forwarded, so they may pass such a rule.
    """
    knock = Request(entrance.public, route.port or 0, timeout=0.3)
    _, firewalls = await watching_firewalls(context, [entrance.machine], lambda: ask_all([knock] * CAN_KNOCK))
    ports = (knock.port, route.container[1]) if route.container else (knock.port,)
    relevant = [firewall for firewall in firewalls.values() if firewall.forwards or route.container]
    return blame(relevant, ports, lambda rule: rule.stops_everybody(forwarded=route.container is not None))
