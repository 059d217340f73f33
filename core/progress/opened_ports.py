"""The ports that a plan opens or closes, in words."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from core.model.ports.opening import (
    ANYWHERE,
    BALANCER,
    CONTROL_PLANES,
    GATEWAYS,
    HOST,
    INGRESS,
    MACHINES,
    NETWORK,
    NODES,
    OWN_MACHINES,
    Opening,
    Sources,
)

_SOURCES = {ANYWHERE: "everybody", NETWORK: "the machines' network", OWN_MACHINES: "the environment's machines"}
_PLACES = {GATEWAYS: "", HOST: "", NODES: " of the nodes", BALANCER: " of a load balancer"}
_PLACES |= {MACHINES: "", CONTROL_PLANES: ""}


def by_audience(openings: Iterable[Opening]) -> dict[str, list[str]]:
    """For each audience, everybody first, what it gets to reach: {"to everybody": ["db/postgres at 5432/TCP"]}."""
    ports: dict[Sources, dict[str, list[Opening]]] = {}
    for opening in sorted(_each_port_once(openings), key=lambda opening: ANYWHERE not in opening.sources):
        ports.setdefault(opening.sources, {}).setdefault(opening.what, []).append(opening)
    return {
        _audience(sources): [_describe(what, own) for what, own in by_what.items()]
        for sources, by_what in ports.items()
    }


def opening_lines(opens: Iterable[Opening], closes: Iterable[Opening] = ()) -> list[str]:
    """A line for each thing that is opened or closed."""
    return [
        f"{verb} {text} {audience}".strip()
        for verb, openings in (("opens", opens), ("closes", closes))
        for audience, texts in by_audience(openings).items()
        for text in texts
    ]


def _each_port_once(openings: Iterable[Opening]) -> list[Opening]:
    """A filter's rule opens the same port as the application behind it, whose step comes first."""
    by_port: dict[Opening, Opening] = {}
    for opening in openings:
        is_shared = opening.port is not None and opening.where in (GATEWAYS, HOST)
        by_port.setdefault(replace(opening, what="", target_port=None) if is_shared else opening, opening)
    return list(by_port.values())


def audience_text(sources: Sources) -> str:
    """For example "the machines' network and 192.0.2.0/24"."""
    return _joined([_SOURCES.get(source, source) for source in sources])


def _audience(sources: Sources) -> str:
    return f"to {audience_text(sources)}" if sources else ""


def _describe(what: str, openings: Sequence[Opening]) -> str:
    """An opening without a protocol stands for ports that the reader may not see."""
    ports = [*dict.fromkeys(_port(opening) for opening in openings if opening.protocol)]
    return f"{what} at {_joined(ports)}" if ports else what


def _port(opening: Opening) -> str:
    if opening.where == INGRESS:
        return f"any host name{opening.route[1:]}" if opening.route.partition("/")[0] == "*" else opening.route
    if opening.port is None:
        return f"a node port for {f'{opening.target_port}/{opening.protocol}' if opening.target_port else 'checks'}"
    number = f"{opening.port}-{opening.last_port}" if opening.last_port else opening.port
    return f"{number}/{opening.protocol}{_PLACES.get(opening.where, f' of {opening.where}')}"


def _joined(words: Sequence[str]) -> str:
    return " and ".join(words)
