"""The interface that looks at machines or a cloud, and proposes a first document for them."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from typing import Literal, Protocol

Level = Literal["info", "warning", "error"]
ROLES = ("control-plane", "worker", "gateway", "spare")


@dataclass(frozen=True, slots=True)
class InitRequest:
    """The answers that the user gives in advance; everything else is detected or asked for.

    It has SSH `destinations`, the `listing` that OpenTofu or Ansible printed, or a `cloud`. With the text of a
    `document`, the machines are added to that, in a `role` of `ROLES` if the user chose one.
    `fingerprints` are those of host keys that the user trusts. `domain`
    is "" for none. An `acme_email` accepts the certificate authority's terms. `settings` are further fields as text,
    by their dotted path in the cluster or Docker host, or below `provider` or `backups`. `backups` is
    a bucket's URL, or "" for none; a `passphrase_file` for them is created if it is missing.

    The applications come from the `compose` files, if there are any; `web` is the SERVICE[:PORT] that gets the domain,
    and `folder` is where the document will be. With these alone, the machine is simulated, and `environment` may be ""
    for the project's name.
    """

    environment: str
    destinations: tuple[str, ...] = ()
    cloud: str | None = None
    docker: bool = False
    domain: str | None = None
    acme_email: str | None = None
    key_file: str | None = None
    sudo_password_file: str | None = None
    fingerprints: tuple[str, ...] = ()
    accept_new_host_keys: bool = False
    servers: int | None = None
    image: str | None = None
    flavor: str | None = None
    network: str | None = None
    access: tuple[str, ...] = ()
    settings: Mapping[str, str] = field(default_factory=dict)
    backups: str | None = None
    passphrase_file: str | None = None
    listing: str | None = field(default=None, repr=False)
    user: str | None = None
    jump: str | None = None
    document: str | None = None
    role: str | None = None
    compose: tuple[str, ...] = ()
    web: str | None = None
    folder: str = "."

    @property
    def has_machines(self) -> bool:
        return bool(self.destinations) or self.listing is not None


@dataclass(frozen=True, slots=True)
class InitFinding:
    """Something that was found or decided; an error prevents the document."""

    subject: str
    text: str
    level: Level = "info"

    @property
    def line(self) -> str:
        """The finding's text as it is printed below its subject."""
        return self.text if self.level == "info" else f"{self.level}: {self.text}"


@dataclass(frozen=True, slots=True)
class Inquiry:
    """A question with a short `title`; without a `default` it needs an answer, and a flag's is "yes" or "no"."""

    title: str
    explanation: tuple[str, ...]
    kind: Literal["text", "flag", "choice", "secret"] = "text"
    default: str | None = None
    choices: tuple[str, ...] = ()
    check: Callable[[str], str] | None = None
    """Returns what is wrong with an answer, "" if it is valid."""


Show = Callable[[InitFinding], None]
Ask = Callable[[Inquiry], Awaitable[str]]
"""Returns a valid answer; an error that it raises ends the proposal."""


@dataclass(frozen=True, slots=True)
class Sources:
    """The hosts of ~/.ssh/config and the clouds of clouds.yaml; `trouble` says why clouds are missing."""

    hosts: tuple[str, ...] = ()
    clouds: tuple[str, ...] = ()
    trouble: str = ""


class InitApi(Protocol):
    """Proposes first documents. It uses no database, so it runs on the caller's event loop, as do its callbacks."""

    async def sources(self) -> Sources:
        """The hosts and clouds that this computer's configuration files name. Nothing is contacted."""
        ...

    async def propose(self, request: InitRequest, show: Show, ask: Ask | None = None) -> str:
        """The text of a valid document; nothing is stored but new files of secrets, and no machine or cloud is changed.

        A request's `document` keeps its comments, and is returned as it is if it has all the machines.

        Raises:
            Refusal: something cannot be used, or an answer is needed without `ask`.
            DocumentError: the request's settings are wrong.
        """
        ...
