"""HAProxy's statistics socket: `show info` and `show stat`, with the columns that the simulator fills.

Source: HAProxy's management guide, "Statistics and monitoring"; header and column order are those of HAProxy 2.6.
"""

from __future__ import annotations

import time
from collections import deque
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

VERSION = "2.6.12-1+deb12u2"
LIMIT = 4096

_COLUMNS = (
    "pxname",
    "svname",
    "qcur",
    "qmax",
    "scur",
    "smax",
    "slim",
    "stot",
    "bin",
    "bout",
    "status",
    "weight",
    "lastchg",
    "rate",
    "rate_max",
    "check_status",
    "addr",
)


@dataclass
class Counter:
    """Connection counts of a frontend or a server: current, maximum, total, and in the last second."""

    clock: Callable[[], float] = time.monotonic
    current: int = 0
    peak: int = 0
    total: int = 0
    peak_rate: int = 0
    recent: deque[float] = field(default_factory=deque)

    def begin(self) -> None:
        """Count a new connection."""
        self.current += 1
        self.total += 1
        self.peak = max(self.peak, self.current)
        self.recent.append(self.clock())
        self.peak_rate = max(self.peak_rate, self.rate)

    def end(self) -> None:
        """Count a closed connection."""
        self.current -= 1

    @property
    def rate(self) -> int:
        """Connections in the last second."""
        while self.recent and self.clock() - self.recent[0] > 1:
            self.recent.popleft()
        return len(self.recent)


@dataclass(frozen=True)
class HaproxyServer:
    """A server of a backend, and whether it is reachable."""

    address: str
    up: bool
    counter: Counter


@dataclass(frozen=True)
class Proxy:
    """A frontend and the backend of the same name."""

    name: str
    counter: Counter
    servers: Sequence[HaproxyServer]


def answer_commands(command: str, proxies: Sequence[Proxy], uptime: float) -> str:
    """Answer a line of commands separated by ";"; an empty line follows each answer."""
    responses = []
    for statement in command.split(";"):
        match statement.split():
            case ["show", "info"]:
                responses.append(_info(proxies, uptime))
            case ["show", "stat"]:
                responses.append(_stat(proxies, uptime))
            case _:
                responses.append("Unknown command: 'help' lists those there are.\n")
    return "".join(f"{text}\n" for text in responses)


def _info(proxies: Sequence[Proxy], uptime: float) -> str:
    current = sum(proxy.counter.current for proxy in proxies)
    facts = {
        "Name": "HAProxy",
        "Version": VERSION,
        "Uptime_sec": int(uptime),
        "Maxconn": LIMIT,
        "CurrConns": current,
        "ConnRate": sum(proxy.counter.rate for proxy in proxies),
    }
    return "".join(f"{name}: {value}\n" for name, value in facts.items())


def _stat(proxies: Sequence[Proxy], uptime: float) -> str:
    rows = [row for proxy in proxies for row in _rows(proxy, int(uptime))]
    lines = [",".join(str(row.get(column, "")) for column in _COLUMNS) for row in rows]
    return "".join(f"{line},\n" for line in (f"# {','.join(_COLUMNS)}", *lines))


def _rows(proxy: Proxy, uptime: int) -> list[dict[str, object]]:
    front = _row(proxy.name, "FRONTEND", "OPEN", proxy.counter) | {"slim": LIMIT}
    servers = [
        _row(proxy.name, server.address.replace(":", "_"), "UP" if server.up else "DOWN", server.counter)
        | {"addr": server.address, "check_status": "L4OK" if server.up else "L4CON", "lastchg": uptime}
        for server in proxy.servers
    ]
    up = any(server.up for server in proxy.servers)
    back = _row(proxy.name, "BACKEND", "UP" if up else "DOWN", proxy.counter) | {"lastchg": uptime}
    return [front, *servers, back]


def _row(proxy: str, name: str, status: str, counter: Counter) -> dict[str, object]:
    return {
        "pxname": proxy,
        "svname": name,
        "scur": counter.current,
        "smax": counter.peak,
        "stot": counter.total,
        "status": status,
        "rate": counter.rate,
        "rate_max": counter.peak_rate,
    }
