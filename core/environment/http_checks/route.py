"""The way to one port of an application, and the machines at which it begins."""

from __future__ import annotations

from dataclasses import dataclass

from core.agent.common.probe import TIMEOUT, Answer, Request


@dataclass(frozen=True, slots=True)
class Entrance:
    """A gateway or a Docker host: its own `address`, and the `public` one that visitors use."""

    machine: str
    address: str
    public: str


@dataclass(frozen=True, slots=True)
class Backing:
    """What is behind a route in a cluster: the port `number` of a Service, and the Ingress of a host name.

    `service` is empty for the Service of a pod's application, which is found by its labels; `number` is then the
    container's port. With `proxied`, the pods expect the PROXY protocol.
    """

    namespace: str
    service: str
    number: int
    ingress: str = ""
    proxied: bool = False


@dataclass(frozen=True, slots=True)
class Page:
    """A path that is known to speak HTTP; with `tls`, the container itself speaks HTTPS. A `probed` one must exist."""

    path: str
    tls: bool = False
    probed: bool = False


@dataclass(frozen=True, slots=True)
class Route:
    """A port of an application of a `component`, in the cluster or Docker host `site`.

    `port` is the TCP port of the entrances, None if they have none for it: it is internal or UDP, and only its
    Service is checked. A `public` route is meant for everybody. With `ingress`, it leads through the ingress
    controller, which picks it by `host` and a path's `prefix`; `tls` is HTTPS at the entrance. A container of a Docker
    host listens at `container`. The environment's firewall keeps some visitors from a `limited` route, and all from a
    `closed` one. Nobody has been asked for a certificate of a `self_signed` one.
    """

    component: str
    application: str
    site: str
    port: int | None
    public: bool = False
    page: Page | None = None
    ingress: bool = False
    host: str = ""
    tls: bool = False
    backing: Backing | None = None
    container: tuple[str, int] | None = None
    limited: bool = False
    closed: bool = False
    prefix: str = ""
    self_signed: bool = False

    @property
    def name(self) -> str:
        """The name of the application, with its component's unless that says the same."""
        return self.component if self.application == self.component else f"{self.component}/{self.application}"

    @property
    def place(self) -> str:
        """What visitors ask for: a URL, or a port."""
        if self.host:
            return f"{'https' if self.tls else 'http'}://{self.host}{self.prefix}"
        return f"port {self.port or (self.backing.number if self.backing else '')}"

    @property
    def is_http(self) -> bool:
        return self.page is not None

    def request(self, address: str, timeout: float = TIMEOUT) -> Request:
        """The request for this route at an entrance's address; the route must have a `port`."""
        path = self.page.path if self.page else None
        return Request(address, self.port or 0, path, self.host, self.tls, timeout=timeout)

    def accepts(self, answer: Answer) -> bool:
        """Whether an answer at an entrance is the application's. The page of a probe exists, so its 404 is not."""
        return answer.served and not (self.ingress and answer.no_route and self.page and self.page.probed)
