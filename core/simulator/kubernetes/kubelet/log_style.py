"""The log output of simulated programs: each line is a function of its run and its number.

Nothing is stored: any part of an endless log can be generated again on request.
"""

from __future__ import annotations

import hashlib
import json
import shlex
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from core.simulator.kubernetes.kubelet.images import Style, behaviour
from core.simulator.kubernetes.unstructured import Object, format_time

Line = Callable[["LineRandom", float], str]
"""Generates a line from its random numbers and its time, in seconds since the epoch."""


class LineRandom:
    """Pseudo-random numbers that are always the same for the same line of the same run."""

    def __init__(self, seed: str, number: int) -> None:
        self._digest = hashlib.blake2b(f"{seed}/{number}".encode(), digest_size=32).digest()

    def fraction(self) -> float:
        """A number between 0 and 1: when within its period the line is written."""
        return int.from_bytes(self._digest[:4], "big") / 2**32

    def number(self, slot: int, below: int) -> int:
        """A number from 0 up to, but not including, `below`; it depends on `slot`."""
        start = 4 + slot * 4 % 28
        return int.from_bytes(self._digest[start : start + 4], "big") % below

    def choose(self, slot: int, options: Sequence[str]) -> str:
        """One of several texts; repeated texts are chosen more often."""
        return options[self.number(slot, len(options))]


@dataclass(frozen=True, slots=True)
class LogStyle:
    """A program's output: its first lines, then one line in every `period` seconds, or none if that is 0."""

    preamble: tuple[str, ...] = ()
    line: Line | None = None
    period: float = 0.0


_PATHS = ("/", "/", "/", "/index.html", "/favicon.ico", "/api/items", "/api/items/17", "/cart", "/login", "/robots.txt")
_STATUSES = ("200",) * 14 + ("304", "304", "404", "302", "500")
_AGENTS = ("Mozilla/5.0 (X11; Linux x86_64)", "curl/8.14.1", "kube-probe/1.36", "Googlebot/2.1")
_WORK = (
    "order accepted",
    "cache refreshed",
    "session opened",
    "report written",
    "message consumed",
    "upstream answered",
)
_LEVELS = ("info",) * 12 + ("debug", "debug", "warn", "error")
_MONTHS = ("Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec")


def _web(rng: LineRandom, moment: float) -> str:
    path, status = rng.choose(0, _PATHS), rng.choose(1, _STATUSES)
    client = f"10.244.{rng.number(2, 4)}.{rng.number(3, 250) + 2}"
    agent = rng.choose(4, _AGENTS)
    return f'{client} - - [{_web_time(moment)}] "GET {path} HTTP/1.1" {status} {rng.number(5, 9000)} "-" "{agent}" "-"'


def _web_time(moment: float) -> str:
    """A time in the format of web server logs."""
    text = format_time(moment)
    return f"{text[8:10]}/{_MONTHS[int(text[5:7]) - 1]}/{text[:4]}:{text[11:19]} +0000"


def _json(rng: LineRandom, moment: float) -> str:
    level, text = rng.choose(0, _LEVELS), rng.choose(1, _WORK)
    fields: dict[str, object] = {"time": format_time(moment), "level": level, "msg": text, "ms": rng.number(2, 900)}
    if level == "error":
        fields |= {"msg": "upstream timed out", "error": "context deadline exceeded"}
    return json.dumps(fields | {"id": f"{rng.number(3, 2**28):07x}"})


def _redis(rng: LineRandom, moment: float) -> str:
    text = rng.choose(0, ("1 changes in 3600 seconds. Saving...", "Background saving started", "DB saved on disk"))
    return f"1:M {_redis_time(moment)} * {text}"


def _redis_time(moment: float) -> str:
    text = format_time(moment)
    return f"{text[8:10]} {_MONTHS[int(text[5:7]) - 1]} {text[:4]} {text[11:19]}.{int(moment * 1000) % 1000:03}"


def _database(rng: LineRandom, moment: float) -> str:
    text = format_time(moment).replace("T", " ").rstrip("Z")
    messages = ("checkpoint starting: time", "checkpoint complete: wrote 3 buffers", "connection authorized: user=app")
    return f"{text} UTC [{rng.number(0, 90) + 20}] LOG:  {rng.choose(1, messages)}"


def _klog(rng: LineRandom, moment: float) -> str:
    text = format_time(moment)
    level = rng.choose(0, ("I",) * 10 + ("W", "E"))
    message = {"I": "Reconciled", "W": "Retrying after conflict", "E": "Failed to sync"}[level]
    micro = f"{int(moment * 1e6) % 1_000_000:06}"
    return (
        f'{level}{text[5:7]}{text[8:10]} {text[11:19]}.{micro}       1 controller.go:117] "{message}" key="default/web"'
    )


def _dns(rng: LineRandom, moment: float) -> str:
    name = rng.choose(0, ("kubernetes.default.svc.cluster.local.", "web.default.svc.cluster.local.", "example.org."))
    return f'[INFO] 10.244.0.{rng.number(1, 250)}:{rng.number(2, 20000) + 30000} - "A IN {name} udp" NOERROR'


def _plain(rng: LineRandom, moment: float) -> str:
    level = rng.choose(0, _LEVELS).upper()
    return f"{format_time(moment)} {level:5} {rng.choose(1, _WORK)} in {rng.number(2, 900)} ms"


_STYLES: Mapping[Style, LogStyle] = {
    "web": LogStyle(
        ("/docker-entrypoint.sh: Configuration complete; ready for start up", "start worker processes"), _web, 2.0
    ),
    "json": LogStyle(('{"level":"info","msg":"listening"}',), _json, 1.5),
    "redis": LogStyle(
        ("Redis is starting oO0OoO0OoO0Oo", "Running mode=standalone, port=6379.", "Ready to accept connections tcp"),
        _redis,
        20.0,
    ),
    "database": LogStyle(("database system is ready to accept connections",), _database, 15.0),
    "klog": LogStyle(('"Starting controller" name="node"',), _klog, 10.0),
    "dns": LogStyle(("[INFO] plugin/ready: Still waiting on: kubernetes", ".:53", "CoreDNS (simulated)"), _dns, 8.0),
    "plain": LogStyle(("started",), _plain, 3.0),
    "quiet": LogStyle(),
}


def log_style_of(container: Object) -> LogStyle:
    """The output of a container: that of its command or, if it prints nothing, that of its image."""
    words = [*(container.get("command") or ()), *(container.get("args") or ())]
    script = words[-1] if len(words) > 1 and words[-2] in ("-c", "-ec", "-lc") else shlex.join(words)
    printed = _parse_script(script)
    if printed is not None:
        return printed
    return _STYLES[behaviour(container["image"]).style]


def _parse_script(script: str) -> LogStyle | None:
    """The output of a shell script: printed once, or repeatedly in a loop. None if it prints nothing itself."""
    statements = [statement.strip() for statement in script.replace("&&", ";").replace(" do ", " do; ").split(";")]
    texts = [text for statement in statements if (text := _printed_text(statement)) is not None]
    if not texts:
        return None
    if not script.startswith(("while", "until")):
        return LogStyle(tuple(texts))
    pauses = [statement.split()[1] for statement in statements if statement.startswith("sleep ")]
    period = float(pauses[0]) if pauses and pauses[0].replace(".", "", 1).isdigit() else 1.0
    return LogStyle((), lambda rng, moment: _expand_date(texts[0], moment), max(0.1, period))


def _printed_text(statement: str) -> str | None:
    word, _, rest = statement.removeprefix("do ").partition(" ")
    if word == "date":
        return "$(date)"
    return rest.strip("\"'").split(" >")[0] if word in ("echo", "printf") else None


def _expand_date(text: str, moment: float) -> str:
    return text.replace("$(date)", format_time(moment))
