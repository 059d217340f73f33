"""HAProxy and nftables, which serve what was decided."""

from __future__ import annotations

import hashlib
import time
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from core.agent.common.files import read_file, write_file
from core.agent.gateway.decisions import Publication
from core.agent.gateway.machine import Failure, complaint_of, listening
from core.agent.gateway.rendering import (
    FIRST_LINE,
    description_of,
    own_ipv6_ports,
    own_ports,
    render_haproxy,
    render_nftables,
    stale_flows,
)
from core.agent.gateway.runtime import Runtime
from core.agent.gateway.settings import GatewaySettings


def sift(
    good: list[Publication], rest: list[Publication], complaint: Callable[[list[Publication]], str]
) -> tuple[list[Publication], list[Publication]]:
    """Split `rest` into what is accepted together with `good` and what is not, by halving."""
    message = complaint(good + rest)
    if not message:
        return good + rest, []
    if len(rest) < 2:
        return good, [replace(each, state="invalid", message=message) for each in rest]
    middle = len(rest) // 2
    good, bad = sift(good, rest[:middle], complaint)
    good, worse = sift(good, rest[middle:], complaint)
    return good, bad + worse


class Server:
    """What serves one protocol; the answer for a list that was judged before is remembered."""

    def __init__(self, settings: GatewaySettings) -> None:
        self.settings = settings
        self._judged: list[object] | None = None
        self._refused: dict[tuple[str, str], Publication] = {}

    def render(self, entries: list[Publication]) -> str:
        raise NotImplementedError

    def complaint(self, text: str) -> str:
        raise NotImplementedError

    def essence(self, entry: Publication) -> object:
        """What of a publication decides whether it is accepted."""
        return entry

    def judge(self, wanted: list[Publication]) -> tuple[list[Publication], list[Publication]]:
        """Split into what can be served and what is refused.

        Raises Failure where even a configuration without any Service is refused.
        """
        if self._judged != (essences := [self.essence(each) for each in wanted]):
            good, bad = sift([], wanted, lambda some: self.complaint(self.render(some)))
            if not good and (message := self.complaint(self.render([]))):
                raise Failure(f"even a configuration without Services is refused: {message}")
            self._judged, self._refused = essences, {(each.label, each.protocol): each for each in bad}
        return [each for each in wanted if (each.label, each.protocol) not in self._refused], [*self._refused.values()]


class Haproxy(Server):
    """HAProxy with its one configuration file; `applied` is the digest of the text that it last took over."""

    def __init__(self, settings: GatewaySettings, applied: str) -> None:
        super().__init__(settings)
        self.path = Path(settings.haproxy_config)
        self.applied = applied
        self.runtime = Runtime(settings)

    def prepare(self) -> None:
        """Leave a configuration of ours, so that HAProxy can start before the API was heard; the last one is kept."""
        if not read_file(self.path).startswith(FIRST_LINE):
            write_file(self.path, self.render([]))

    def essence(self, entry: Publication) -> object:
        return entry.label, entry.options, entry.ipv6

    def render(self, entries: list[Publication]) -> str:
        return render_haproxy(entries, self.settings)

    def complaint(self, text: str) -> str:
        candidate = self.path.with_name(f".{self.path.name}.candidate")
        candidate.write_text(text, encoding="utf-8")
        message = complaint_of((*self.settings.haproxy_check, str(candidate)))
        candidate.unlink()
        return message

    def serves(self, entry: Publication) -> bool:
        return entry.port in self.listening()

    def listening(self) -> set[int]:
        return set().union(*map(listening, self.settings.sockets))

    def taken(self) -> set[int]:
        return self.listening() - own_ports(read_file(self.path))

    def bindable(self, wanted: list[Publication]) -> list[Publication]:
        """Without IPv6 where HAProxy could not listen, since one such port would keep it from starting.

        A kernel that booted with `ipv6.disable=1` has no table of those sockets. The sysctl `disable_ipv6` only takes
        the addresses away. Another program may relay IPv6 to a port that is ours for IPv4.
        """
        tables = [path for path in self.settings.sockets if path.endswith("tcp6") and Path(path).exists()]
        taken = set().union(*map(listening, tables)) - own_ipv6_ports(read_file(self.path))
        return [
            replace(each, ipv6=False) if each.ipv6 and (each.port in taken or not tables) else each for each in wanted
        ]

    def install(self, entries: list[Publication]) -> bool:
        """Bring HAProxy to serve these; true where that took a reload. Raises Failure."""
        text, before = self.render(entries), read_file(self.path)
        # Of a file that somebody else has changed, nobody knows what HAProxy has loaded.
        sound = self.applied == _digest(before) and not self._silent(entries)
        if sound and before == text and not self.runtime.draining:
            return False
        self.applied = ""
        if before != text:
            write_file(self.path, text)
        if reload := not (sound and self.runtime.update(entries, description_of(text))):
            self._reload(entries, description_of(text))
        self.applied = _digest(text)
        return reload

    def _silent(self, entries: list[Publication]) -> list[int]:
        """Ports that should be served and on which nobody listens."""
        return sorted({each.port for each in entries} - self.listening()) if self.settings.sockets else []

    def _reload(self, entries: list[Publication], description: str) -> None:
        if message := complaint_of(self.settings.haproxy_reload):
            raise Failure(f"HAProxy was not reloaded: {message} (see journalctl -u haproxy)")
        end = time.monotonic() + 5
        while lack := self._lack(entries, description):
            if time.monotonic() > end:
                raise Failure(f"HAProxy was reloaded but {lack}")
            time.sleep(0.05)

    def _lack(self, entries: list[Publication], description: str) -> str:
        if silent := self._silent(entries):
            return f"does not listen on {', '.join(map(str, silent))}"
        return (
            "keeps its former configuration"
            if self.settings.haproxy_socket and not self.runtime.runs(description)
            else ""
        )


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


class Nftables(Server):
    """Our nftables table; `applied` is what was last put in it by this process."""

    def __init__(self, settings: GatewaySettings) -> None:
        super().__init__(settings)
        self.applied: list[Publication] | None = None

    def serves(self, entry: Publication) -> bool:
        return entry in (self.applied or [])

    def render(self, entries: list[Publication]) -> str:
        return render_nftables(entries)

    def complaint(self, text: str) -> str:
        return complaint_of((*self.settings.nft, "-c", "-f", "-"), text)

    def install(self, entries: list[Publication]) -> bool:
        """Replace the table where it must change; true where it was. Raises Failure."""
        if self.applied == entries:
            return False
        if message := complaint_of((*self.settings.nft, "-f", "-"), self.render(entries)):
            raise Failure(f"nftables took no rules: {message}")
        for flows in stale_flows(self.applied or [], entries):
            # Its answer is of no use: "none found" is a failure to it.
            complaint_of((*self.settings.conntrack, "-D", *flows))
        self.applied = entries
        return True
