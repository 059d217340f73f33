"""Names the hop at which a route fails, from the answers along its way; no I/O."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from core.agent.common.probe import LOOPS, REFUSED, SILENT, TIMEOUT, Answer, Request
from core.environment.http_checks.backends import Backend
from core.environment.http_checks.firewall import Firewall, blame, suspicion
from core.environment.http_checks.route import Entrance, Route

Answers = Mapping[Request, Sequence[Answer]]
Servers = Mapping[int, Mapping[tuple[str, int], bool]]
"""For each port of an HAProxy, its servers and whether they pass its checks."""

_TRIES = 3
_MAX_BACKENDS = 6
_AGENT = "gondolier-gateway"


@dataclass(frozen=True, slots=True)
class Hops:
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
    def knock(self) -> Request:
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
        tries = [self.route.request(self.entrance.address, patience)] * _TRIES if self.route.is_http else []
        pages = (_page(self.route, backend, patience) for backend in self.backends[:_MAX_BACKENDS])
        knocks = map(_knock, (*self.controllers[:_MAX_BACKENDS], *self.backends[:_MAX_BACKENDS]))
        return [self.knock, *tries, *knocks, *filter(None, pages)]


def _knock(backend: Backend) -> Request:
    return Request(backend.address, backend.port)


def _page(route: Route, backend: Backend, patience: float) -> Request | None:
    if route.page is None or (route.backing and route.backing.proxied):
        return None
    return Request(backend.address, backend.port, route.page.path, route.host, route.page.tls, timeout=patience)


@dataclass(frozen=True, slots=True)
class HopAnswers:
    """The `answers` to the requests of a way, with the `firewalls` that have stopped packets meanwhile.

    `silent` are the machines that do not answer over SSH.
    """

    hops: Hops
    answers: Answers
    firewalls: Mapping[str, Firewall]
    silent: Collection[str] = ()
    patience: float = TIMEOUT

    @property
    def is_served(self) -> bool:
        """Whether at least some visitors are served."""
        if self.hops.route.is_http:
            return len(self._failures()) < len(self.entrance_answers())
        if self.hops.route.container is not None:
            return self._knocked(self.hops.knock).served and not self._unreached(self.hops.backends)
        known = {(backend.address, backend.port): backend for backend in self.hops.next_hop}
        leads = (not self._unreached([known[each]]) if each in known else up for each, up in self.hops.targets.items())
        return self._knocked(self.hops.knock).served and any(leads)

    def fault(self) -> str:
        """The first hop that fails, with what to do; "" if all requests are served and each pod is reached."""
        if self.is_served and not self._failures():
            return self._at_next_hop()
        hops = (self._in_circles, self._at_entrance, self._at_next_hop, self._at_application, self._at_controller)
        return next((text for hop in hops if (text := hop())), "") or self._unexplained()

    def entrance_answers(self) -> Sequence[Answer]:
        """The pages that came through the entrance."""
        route = self.hops.route
        return self.answers[route.request(self.hops.entrance.address, self.patience)] if route.is_http else ()

    def _failures(self) -> list[Answer]:
        """The 404 of Go's server is the ingress controller's if the application itself answers otherwise."""
        has_page = any(answer.served and not answer.no_route for _, answer in self._pages())
        is_unrouted = self.hops.route.ingress and has_page
        return [each for each in self.entrance_answers() if not each.served or (is_unrouted and each.no_route)]

    def _knocked(self, request: Request) -> Answer:
        return self.answers.get(request, [Answer()])[0]

    def _unreached(self, backends: Iterable[Backend]) -> list[tuple[Backend, Answer]]:
        return [(each, answer) for each in backends if not (answer := self._knocked(_knock(each))).served]

    def _pages(self) -> list[tuple[Backend, Answer]]:
        return [(backend, answer) for backend, answer in self._asked_pods() if answer.status or answer.error]

    def _asked_pods(self) -> list[tuple[Backend, Answer]]:
        """A pod whose page has not had its turn has only answered a knock."""
        requests = ((backend, _page(self.hops.route, backend, self.patience)) for backend in self.hops.backends)
        return [(backend, self.answers[page][0]) for backend, page in requests if page and page in self.answers]

    def _in_circles(self) -> str:
        if not any(answer.error == LOOPS for answer in self.entrance_answers()):
            return ""
        advice = "it gets plain HTTP, so turn its own redirect to HTTPS off" if self.hops.route.tls else "see its logs"
        return f"{self._noun} redirects to the very address that was asked for; {advice}"

    def _at_entrance(self) -> str:
        hops, knock, name = self.hops, self._knocked(self.hops.knock), self.hops.entrance.machine
        if hops.route.container is None and (problem := self._of_haproxy()):
            return problem
        if knock.served or (hops.route.container and self._unreached(hops.backends)):
            return ""
        advice = self._blame([name], knock, hops.knock.port) or (hops.route.container and "restart its container")
        advice = advice or self._look([name])
        return f"{name} does not accept connections on port {hops.route.port} ({knock.text}); {advice}"

    def _of_haproxy(self) -> str:
        hops, name = self.hops, self.hops.entrance.machine
        if hops.servers is None:
            return f"HAProxy on {name} does not answer; run `systemctl restart haproxy` there"
        if hops.route.ingress and not (hops.controllers or hops.targets):
            return f"{name} has no ready pod of the ingress controller to send it to"
        if hops.route.port not in hops.servers:
            return f"{name} does not publish port {hops.route.port}; see `journalctl -u {_AGENT}` there"
        if hops.next_hop and not any((each.address, each.port) in hops.targets for each in hops.next_hop):
            return f"{name} does not know the current pods; run `systemctl restart {_AGENT}` there"
        return ""

    def _at_next_hop(self) -> str:
        what = "the ingress controller" if self.hops.route.ingress else self._noun
        return next((self._not_reached(what, *each) for each in self._unreached(self.hops.next_hop)), "")

    def _not_reached(self, what: str, backend: Backend, answer: Answer) -> str:
        name, machines = self.hops.entrance.machine, [backend.machine, self.hops.entrance.machine]
        if backend.machine in self.silent:
            return f"{what} is on {backend.machine}, which does not answer"
        rule = self._blame(machines, answer, backend.port)
        if answer.error == REFUSED and not rule:
            return f"{what} on {backend.machine} does not listen on port {backend.port}; see its logs"
        return f"{name} does not reach {what} on {backend.machine} ({answer.text}); {rule or self._look(machines)}"

    def _at_application(self) -> str:
        """Behind an ingress controller, a network policy may keep the gateway from pods that serve well."""
        for backend, answer in self._unreached(self.hops.backends):
            if answer.error == REFUSED or backend.machine in self.silent:
                return self._not_reached(self._noun, backend, answer)
        # A query may hold a token.
        path = self.hops.route.page.path.partition("?")[0] if self.hops.route.page else ""
        for backend, answer in self._pages():
            if not (answer.served or self._unreached([backend])):
                return f"{self._noun} on {backend.machine} fails GET {path} ({answer.text}); see its logs"
        return ""

    def _at_controller(self) -> str:
        hops, failures = self.hops, self._failures()
        if not (hops.controllers and failures) or self._pages() != self._asked_pods():
            return ""
        if failures[0].no_route:
            return "the ingress controller has no route for it; see its logs in kube-system"
        machines = [backend.machine for backend in (*hops.backends, *hops.controllers)]
        rule = self._blame(machines, failures[0], *(backend.port for backend in hops.backends))
        controller = f"the ingress controller on {_machines(hops.controllers)}"
        if failures[0].error == SILENT and not (rule or self._unreached(hops.backends)):
            return f"{controller} does not answer, or does not reach {self._noun}; see its logs in kube-system"
        unreached = [backend for backend, _ in self._unreached(hops.backends)] or hops.backends
        hop = f"{controller} does not reach {self._noun} on {_machines(unreached)} ({failures[0].text})"
        return f"{hop}; {rule or self._look(machines)}"

    def _unexplained(self) -> str:
        name, failures = self.hops.entrance.machine, self._failures()
        return f"a request through {name} fails ({failures[0].text})" if failures else f"{name} reaches no pod"

    @property
    def _noun(self) -> str:
        return "its container" if self.hops.route.container else "its pod"

    def _blame(self, machines: Iterable[str], answer: Answer, *ports: int) -> str:
        return blame(self._firewalls(machines), ports, (lambda rule: rule.refuses) if answer.error == REFUSED else None)

    def _look(self, machines: Iterable[str]) -> str:
        return suspicion(self._firewalls(machines))

    def _firewalls(self, machines: Iterable[str]) -> list[Firewall]:
        return [self.firewalls[name] for name in dict.fromkeys(machines) if name in self.firewalls]


def _machines(backends: Iterable[Backend]) -> str:
    return ", ".join(sorted({backend.machine for backend in backends}))
