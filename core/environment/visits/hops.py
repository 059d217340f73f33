"""Names the hop at which a route fails, from the answers along its way; no I/O."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from core.agent.common.probe import LOOPS, REFUSED, SILENT, TIMEOUT, Answer, Request
from core.environment.visits.backends import Backend
from core.environment.visits.firewall import Firewall, blame, suspicion
from core.environment.visits.route import Entrance, Route

Answers = Mapping[Request, Sequence[Answer]]
Servers = Mapping[int, Mapping[tuple[str, int], bool]]
"""For each port of an HAProxy, its servers and whether they pass its checks."""

_TRIES = 3
_MAX_BACKENDS = 6
_AGENT = "gondolier-gateway"


@dataclass(frozen=True, slots=True)
class Way:
    """A route from one entrance: to the ingress `controllers`, if it has them, and to its `backends`.

    Either is empty if it is not known. `servers` are those of the gateway's HAProxy, None if that does not answer
    or the entrance is a Docker host.
    """

    route: Route
    entrance: Entrance
    backends: tuple[Backend, ...] = ()
    controllers: tuple[Backend, ...] = ()
    servers: Servers | None = field(default=None, compare=False)

    @property
    def next_hop(self) -> tuple[Backend, ...]:
        return self.controllers if self.route.ingress else self.backends

    @property
    def machines(self) -> list[str]:
        return [self.entrance.machine, *(backend.machine for backend in (*self.controllers, *self.backends))]

    @property
    def targets(self) -> Mapping[tuple[str, int], bool]:
        """The servers to which the gateway sends this route's connections."""
        return (self.servers or {}).get(self.route.port or 0, {})

    @property
    def door(self) -> Request:
        return Request(self.entrance.address, self.route.port or 0)

    def is_sound(self, answer: Answer) -> bool:
        """Whether one answer at the entrance leaves no doubt.

        A knock ends at HAProxy, whose own checks are the evidence for the rest of the way.
        """
        if not self.route.accepts(answer) or (self.route.ingress and answer.no_route):
            return False
        return self.route.container is not None or (bool(self.targets) and all(self.targets.values()))

    def requests(self, patience: float) -> list[Request]:
        """The requests that try each hop."""
        visits = [self.route.request(self.entrance.address, patience)] * _TRIES if self.route.is_http else []
        pages = (_page(self.route, backend, patience) for backend in self.backends[:_MAX_BACKENDS])
        knocks = map(_knock, (*self.controllers[:_MAX_BACKENDS], *self.backends[:_MAX_BACKENDS]))
        return [self.door, *visits, *knocks, *filter(None, pages)]


def _knock(backend: Backend) -> Request:
    return Request(backend.address, backend.port)


def _page(route: Route, backend: Backend, patience: float) -> Request | None:
    if route.page is None or (route.backing and route.backing.proxied):
        return None
    return Request(backend.address, backend.port, route.page.path, route.host, route.page.tls, timeout=patience)


@dataclass(frozen=True, slots=True)
class Trial:
    """The `answers` to the requests of a way, with the `firewalls` that have stopped packets meanwhile.

    `silent` are the machines that do not answer over SSH.
    """

    way: Way
    answers: Answers
    firewalls: Mapping[str, Firewall]
    silent: Collection[str] = ()
    patience: float = TIMEOUT

    @property
    def is_served(self) -> bool:
        """Whether at least some visitors are served."""
        if self.way.route.is_http:
            return len(self._failures()) < len(self.visits())
        if self.way.route.container is not None:
            return self._knocked(self.way.door).served and not self._unreached(self.way.backends)
        known = {(backend.address, backend.port): backend for backend in self.way.next_hop}
        leads = (not self._unreached([known[each]]) if each in known else up for each, up in self.way.targets.items())
        return self._knocked(self.way.door).served and any(leads)

    def fault(self) -> str:
        """The first hop that fails, with what to do; "" if all requests are served and each pod is reached."""
        if self.is_served and not self._failures():
            return self._at_next_hop()
        hops = (self._in_circles, self._at_entrance, self._at_next_hop, self._at_application, self._at_controller)
        return next((text for hop in hops if (text := hop())), "") or self._unexplained()

    def visits(self) -> Sequence[Answer]:
        """The pages that came through the entrance."""
        route = self.way.route
        return self.answers[route.request(self.way.entrance.address, self.patience)] if route.is_http else ()

    def _failures(self) -> list[Answer]:
        """The 404 of Go's server is the ingress controller's if the application itself answers otherwise."""
        has_page = any(answer.served and not answer.no_route for _, answer in self._pages())
        is_unrouted = self.way.route.ingress and has_page
        return [each for each in self.visits() if not each.served or (is_unrouted and each.no_route)]

    def _knocked(self, request: Request) -> Answer:
        return self.answers.get(request, [Answer()])[0]

    def _unreached(self, backends: Iterable[Backend]) -> list[tuple[Backend, Answer]]:
        return [(each, answer) for each in backends if not (answer := self._knocked(_knock(each))).served]

    def _pages(self) -> list[tuple[Backend, Answer]]:
        return [(backend, answer) for backend, answer in self._asked_pods() if answer.status or answer.error]

    def _asked_pods(self) -> list[tuple[Backend, Answer]]:
        """A pod whose page has not had its turn has only answered a knock."""
        requests = ((backend, _page(self.way.route, backend, self.patience)) for backend in self.way.backends)
        return [(backend, self.answers[page][0]) for backend, page in requests if page and page in self.answers]

    def _in_circles(self) -> str:
        if not any(answer.error == LOOPS for answer in self.visits()):
            return ""
        advice = "it gets plain HTTP, so turn its own redirect to HTTPS off" if self.way.route.tls else "see its logs"
        return f"{self._noun} redirects to the very address that was asked for; {advice}"

    def _at_entrance(self) -> str:
        way, door, name = self.way, self._knocked(self.way.door), self.way.entrance.machine
        if way.route.container is None and (problem := self._of_haproxy()):
            return problem
        if door.served or (way.route.container and self._unreached(way.backends)):
            return ""
        advice = self._blame([name], door, way.door.port) or (way.route.container and "restart its container")
        return (
            f"{name} does not accept connections on port {way.route.port} ({door.text}); {advice or self._look([name])}"
        )

    def _of_haproxy(self) -> str:
        way, name = self.way, self.way.entrance.machine
        if way.servers is None:
            return f"HAProxy on {name} does not answer; run `systemctl restart haproxy` there"
        if way.route.ingress and not (way.controllers or way.targets):
            return f"{name} has no ready pod of the ingress controller to send it to"
        if way.route.port not in way.servers:
            return f"{name} does not publish port {way.route.port}; see `journalctl -u {_AGENT}` there"
        if way.next_hop and not any((each.address, each.port) in way.targets for each in way.next_hop):
            return f"{name} does not know the current pods; run `systemctl restart {_AGENT}` there"
        return ""

    def _at_next_hop(self) -> str:
        what = "the ingress controller" if self.way.route.ingress else self._noun
        return next((self._not_reached(what, *each) for each in self._unreached(self.way.next_hop)), "")

    def _not_reached(self, what: str, backend: Backend, answer: Answer) -> str:
        name, machines = self.way.entrance.machine, [backend.machine, self.way.entrance.machine]
        if backend.machine in self.silent:
            return f"{what} is on {backend.machine}, which does not answer"
        rule = self._blame(machines, answer, backend.port)
        if answer.error == REFUSED and not rule:
            return f"{what} on {backend.machine} does not listen on port {backend.port}; see its logs"
        return f"{name} does not reach {what} on {backend.machine} ({answer.text}); {rule or self._look(machines)}"

    def _at_application(self) -> str:
        """Behind an ingress controller, a network policy may keep the gateway from pods that serve well."""
        for backend, answer in self._unreached(self.way.backends):
            if answer.error == REFUSED or backend.machine in self.silent:
                return self._not_reached(self._noun, backend, answer)
        # A query may hold a token.
        path = self.way.route.page.path.partition("?")[0] if self.way.route.page else ""
        for backend, answer in self._pages():
            if not (answer.served or self._unreached([backend])):
                return f"{self._noun} on {backend.machine} fails GET {path} ({answer.text}); see its logs"
        return ""

    def _at_controller(self) -> str:
        way, failures = self.way, self._failures()
        if not (way.controllers and failures) or self._pages() != self._asked_pods():
            return ""
        if failures[0].no_route:
            return "the ingress controller has no route for it; see its logs in kube-system"
        machines = [backend.machine for backend in (*way.backends, *way.controllers)]
        rule = self._blame(machines, failures[0], *(backend.port for backend in way.backends))
        controller = f"the ingress controller on {_machines(way.controllers)}"
        if failures[0].error == SILENT and not (rule or self._unreached(way.backends)):
            return f"{controller} does not answer, or does not reach {self._noun}; see its logs in kube-system"
        unreached = [backend for backend, _ in self._unreached(way.backends)] or way.backends
        hop = f"{controller} does not reach {self._noun} on {_machines(unreached)} ({failures[0].text})"
        return f"{hop}; {rule or self._look(machines)}"

    def _unexplained(self) -> str:
        name, failures = self.way.entrance.machine, self._failures()
        return f"a request through {name} fails ({failures[0].text})" if failures else f"{name} reaches no pod"

    @property
    def _noun(self) -> str:
        return "its container" if self.way.route.container else "its pod"

    def _blame(self, machines: Iterable[str], answer: Answer, *ports: int) -> str:
        return blame(self._firewalls(machines), ports, (lambda rule: rule.refuses) if answer.error == REFUSED else None)

    def _look(self, machines: Iterable[str]) -> str:
        return suspicion(self._firewalls(machines))

    def _firewalls(self, machines: Iterable[str]) -> list[Firewall]:
        return [self.firewalls[name] for name in dict.fromkeys(machines) if name in self.firewalls]


def _machines(backends: Iterable[Backend]) -> str:
    return ", ".join(sorted({backend.machine for backend in backends}))
