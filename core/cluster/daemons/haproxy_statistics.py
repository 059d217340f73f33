"""Parses the statistics from the HAProxy socket (docs.haproxy.org, management guide: "show stat")."""

from __future__ import annotations

import csv
import io
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from core.api.views import ProxyView, ServerView

COMMAND = "printf '%s\\n' 'show info;show stat' | socat -t3 - UNIX-CONNECT:/run/haproxy/admin.sock"
"""Asks a gateway's HAProxy; an empty line separates the two answers."""


@dataclass(frozen=True, slots=True)
class HaproxyStatus:
    """The state of HAProxy, with its frontends and their servers."""

    version: str
    uptime: int
    connections: int
    connections_limit: int
    rate: int
    proxies: tuple[ProxyView, ...]


def parse(text: str) -> HaproxyStatus:
    """Parse the answer to `COMMAND`; frontends and backends must have the names that the gateway agent gives them.

    Raises:
        ValueError: the text has another format.
    """
    info_text, mark, table = text.partition("# pxname,")
    if not mark:
        raise ValueError("the answer of HAProxy has no table")
    info = dict(_pair(line) for line in info_text.splitlines() if ": " in line)
    rows = list(csv.DictReader(io.StringIO("pxname," + table.strip())))
    return HaproxyStatus(
        version=info.get("Version", ""),
        uptime=_int(info.get("Uptime_sec")),
        connections=_int(info.get("CurrConns")),
        connections_limit=_int(info.get("Maxconn")),
        rate=_int(info.get("ConnRate")),
        proxies=tuple(_proxies(rows)),
    )


def _pair(line: str) -> tuple[str, str]:
    name, _, value = line.partition(": ")
    return name.strip(), value.strip()


def _proxies(rows: Sequence[Mapping[str, str]]) -> list[ProxyView]:
    proxies = []
    for name in dict.fromkeys(row["pxname"] for row in rows):
        proxy_rows = [row for row in rows if row["pxname"] == name]
        front = next((row for row in proxy_rows if row["svname"] == "FRONTEND"), None)
        if front is not None:
            servers = [row for row in proxy_rows if row["svname"] not in ("FRONTEND", "BACKEND")]
            proxies.append(_proxy(front, servers))
    return proxies


def _proxy(front: Mapping[str, str], servers: Sequence[Mapping[str, str]]) -> ProxyView:
    # "namespace_name_port": neither name can contain an underscore.
    service, _, port = front["pxname"].rpartition("_")
    return ProxyView(
        name=front["pxname"],
        bind=f":{port}" if port.isdigit() else "",
        service=service.replace("_", "/", 1),
        status=front.get("status", ""),
        sessions=_int(front.get("scur")),
        sessions_max=_int(front.get("smax")),
        sessions_limit=_int(front.get("slim")),
        sessions_total=_int(front.get("stot")),
        rate=_int(front.get("rate")),
        rate_max=_int(front.get("rate_max")),
        bytes_in=_int(front.get("bin")),
        bytes_out=_int(front.get("bout")),
        servers=tuple(_server(row) for row in servers if not _is_drained(row)),
    )


def _is_drained(row: Mapping[str, str]) -> bool:
    """Whether a server's pod is gone with all its connections; the agent deletes it a little later."""
    return row.get("status") == "MAINT" and not _int(row.get("scur"))


def _server(row: Mapping[str, str]) -> ServerView:
    return ServerView(
        name=row["svname"],
        address=row.get("addr") or "",
        status=row.get("status") or "",
        check=row.get("check_status") or "",
        sessions=_int(row.get("scur")),
        sessions_total=_int(row.get("stot")),
        bytes_in=_int(row.get("bin")),
        bytes_out=_int(row.get("bout")),
        seconds_since_change=_int(row.get("lastchg")),
    )


def _int(text: str | None) -> int:
    """A count; HAProxy leaves the field empty if it does not apply."""
    return int(text) if text and text.lstrip("-").isdigit() else 0
