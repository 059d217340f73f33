"""Decides from repeated looks at an environment when there is news. It reads no clock, and does no I/O.

Bad time adds up within a window, so a fault that comes and goes is reported; it ends once it has stayed away for longer
than it did in between. Each fault is followed by itself, so that one which lasts hides no other.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass
from typing import Any

WINDOW = 10
"""The length of the window, in multiples of `after`."""
BURST = 10
"""How many events may follow each other closely. Then one a window is sent, with all that has happened meanwhile."""

_BEST_FIRST = ("well", "unknown", "degraded", "down")
_MOST_NAMED = 3


@dataclass(frozen=True)
class Fault:
    """Something that is wrong. `key` stays the same while the fault does, whereas the text of `cause` may change.

    While it lasts, nothing is known about the faults whose keys begin with `hides`, so they do not end.
    """

    key: str
    health: str
    cause: str
    hides: str | None = None


@dataclass(frozen=True)
class News:
    """The content of one event. `change` is "worse", "cause" (a new one), "better" (an end) or "over".

    The lists are causes, the worst first. The incident began at `since`, and had lasted `seconds` at this change.
    """

    change: str
    health: str
    since: float
    seconds: float
    began: tuple[str, ...]
    ended: tuple[str, ...]
    lasting: tuple[str, ...]

    @property
    def event(self) -> str:
        return "recovery" if self.change == "over" else "incident"

    def details(self) -> dict[str, Any]:
        """The event's fields beside its name, time, environment and text."""
        cause = next(iter((*self.began, *self.lasting)), "")
        lists = {"began": list(self.began), "ended": list(self.ended), "lasting": list(self.lasting)}
        return {"health": self.health, "cause": cause, "since": self.since, "change": self.change, **lists}

    def text(self, name: str, duration: str) -> str:
        """The event's text about the environment `name`; `duration` is `seconds` in words."""
        if self.change == "over":
            return f"{name} is well again after {duration}"
        lead = {"worse": "", "cause": "new: ", "better": "still: "}[self.change]
        first, *further = _named(self.began or self.lasting)
        lines = [*(f"also: {cause}" for cause in further), *(f"over: {cause}" for cause in _named(self.ended))]
        return "\n".join([f"{name}: {self.health}: {lead}{first}", *lines])


def _named(causes: Sequence[str]) -> list[str]:
    more = [f"{len(causes) - _MOST_NAMED} more"] if len(causes) > _MOST_NAMED else []
    return [*causes[:_MOST_NAMED], *more]


@dataclass
class _Trace:
    """The recent past of a fault. It `counts` once there was enough bad time, and is `told` once an event had it."""

    fault: Fault
    counts: bool = False
    told: bool = False
    away_since: float | None = None
    longest_away: float = 0.0
    back_since: float = 0.0


class Alarms:
    """The alarms of one environment. `after` is the bad time, in seconds, that makes an incident."""

    def __init__(self, after: float, stored: Mapping[str, Any] | None = None) -> None:
        """`stored` is an earlier result of `stored()`."""
        stored = stored or {}
        self.after = after
        self._traces = {_id(fault): _Trace(fault, True, True) for fault in _stored_faults(stored)}
        self._since: float | None = stored.get("since")
        self._busy_until: float = stored.get("busy_until", 0.0)
        self._bad: list[tuple[float, float]] = []
        """The periods in the window with a fault that does not count yet."""
        self._is_suspect = False

    @property
    def health(self) -> str:
        """The health in the last event."""
        return _worst(trace.fault for trace in self._traces.values() if trace.told)

    def stored(self) -> dict[str, Any]:
        """What was told, as JSON. Keep it after each event, so that a restart neither repeats one nor omits an end."""
        faults = [asdict(trace.fault) for trace in self._traces.values() if trace.told]
        return {"health": self.health, "since": self._since, "faults": faults, "busy_until": self._busy_until}

    def interrupt(self) -> None:
        """Note that looks are left out, as during a run: bad and good time count anew from the next one."""
        self._bad, self._is_suspect = [], False
        self._traces = {key: _Trace(old.fault, True, old.told) for key, old in self._traces.items() if old.counts}

    def look(self, faults: Iterable[Fault], now: float) -> News | None:
        """Take all faults that there are now, and return what is to be sent, if anything."""
        present = {_id(fault): fault for fault in faults}
        self._follow(present, now)
        self._add_bad_time([self._traces[key] for key in present if not self._traces[key].counts], now)
        counting = [trace for trace in self._traces.values() if trace.counts]
        ended = [trace for trace in counting if self._overdue(trace, now) >= 0]
        remaining = [trace for trace in counting if self._overdue(trace, now) < 0]
        return self._tell(remaining, ended, now) if self._is_due(remaining, ended, now) else None

    @property
    def _window(self) -> float:
        return WINDOW * self.after

    def _follow(self, present: Mapping[str, Fault], now: float) -> None:
        hidden = tuple(fault.hides for fault in present.values() if fault.hides is not None)
        for key, trace in list(self._traces.items()):
            if key not in present and trace.away_since is None and not (trace.counts and key.startswith(hidden)):
                trace.away_since = now
            if not trace.counts and trace.away_since is not None and now - trace.away_since > self._window:
                del self._traces[key]
        for key, fault in present.items():
            self._note_presence(self._traces.setdefault(key, _Trace(fault)), fault, now)

    def _note_presence(self, trace: _Trace, fault: Fault, now: float) -> None:
        if trace.away_since is not None:
            trace.longest_away = min(max(trace.longest_away, now - trace.away_since), self._window)
            trace.back_since = now
        elif now - trace.back_since > self._window:
            trace.longest_away = 0.0
        trace.fault, trace.away_since = fault, None

    def _add_bad_time(self, suspects: Sequence[_Trace], now: float) -> None:
        """Faults share their bad time, since one outage can show as several of them in turn."""
        if self._is_suspect:
            self._bad[-1] = (self._bad[-1][0], now)
        elif suspects:
            self._bad.append((now, now))
        self._is_suspect, start = bool(suspects), now - self._window
        self._bad = [(first, last) for first, last in self._bad if last >= start]
        if suspects and sum(last - max(first, start) for first, last in self._bad) >= self.after:
            self._since = self._bad[0][0] if self._since is None else self._since
            self._bad, self._is_suspect = [], False
            for trace in suspects:
                trace.counts = True

    def _overdue(self, trace: _Trace, now: float) -> float:
        """For how long the fault has counted as ended; negative while it does not."""
        return -1.0 if trace.away_since is None else now - trace.away_since - self.after - trace.longest_away

    def _is_due(self, remaining: Sequence[_Trace], ended: Sequence[_Trace], now: float) -> bool:
        if self._is_worse(remaining):
            return True
        # The faults of one outage end one after another, so an end waits a little for those that are away as well.
        is_ending = any(trace.away_since is not None for trace in remaining)
        has_end = any(self._overdue(trace, now) >= self.after * is_ending for trace in ended)
        is_flood = self._busy_until - now > (BURST - 1) * self._window
        return (has_end or not all(trace.told for trace in remaining)) and not is_flood

    def _is_worse(self, remaining: Sequence[_Trace]) -> bool:
        return _BEST_FIRST.index(_worst(trace.fault for trace in remaining)) > _BEST_FIRST.index(self.health)

    def _tell(self, remaining: Sequence[_Trace], ended: Sequence[_Trace], now: float) -> News:
        news = self._news(remaining, ended, now)
        for trace in remaining:
            trace.told = True
        for trace in ended:
            trace.counts = trace.told = False
        self._since = self._since if remaining else None
        self._busy_until = min(max(self._busy_until, now) + self._window, now + BURST * self._window)
        return news

    def _news(self, remaining: Sequence[_Trace], ended: Sequence[_Trace], now: float) -> News:
        began, lasting = [trace for trace in remaining if not trace.told], [trace for trace in remaining if trace.told]
        change = "worse" if self._is_worse(remaining) else "cause" if began else "better" if lasting else "over"
        since = now if self._since is None else self._since
        until = now if remaining else max(trace.away_since or now for trace in ended)
        health = _worst(trace.fault for trace in remaining)
        return News(change, health, since, until - since, _causes(began), _causes(ended), _causes(lasting))


def _id(fault: Fault) -> str:
    """A fault that gets worse or better is news, so it counts as another one."""
    return f"{fault.key} {fault.health}"


def _stored_faults(stored: Mapping[str, Any]) -> list[Fault]:
    return [Fault(each["key"], each["health"], each["cause"], each.get("hides")) for each in stored.get("faults", ())]


def _worst(faults: Iterable[Fault]) -> str:
    return max((fault.health for fault in faults), key=_BEST_FIRST.index, default="well")


def _causes(traces: Iterable[_Trace]) -> tuple[str, ...]:
    faults = sorted((trace.fault for trace in traces), key=lambda fault: -_BEST_FIRST.index(fault.health))
    return tuple(dict.fromkeys(fault.cause for fault in faults))
