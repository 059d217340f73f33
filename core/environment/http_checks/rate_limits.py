"""How many requests the statuses of a watch send to an application, however often its pods change."""

from __future__ import annotations

import math
import time
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal, NamedTuple, TypeVar, cast

from core.agent.common.probe import UNTRUSTED, Answer, Request

T = TypeVar("T")
Send = Callable[[Sequence[Request]], Awaitable[list[Answer]]]
Applications = frozenset[tuple[str, str]]
"""Each is the name of a component and that of its application."""

PAUSE = 5.0
"""Seconds between two turns of an application."""

PATIENCE = 5.0
"""Seconds for the last try of a request, since an application may only be slow."""

_OUTSIDE_SECONDS = 120.0
"""How much older than the others an answer to this computer may get; it does not count for the health."""


class CheckRequest(NamedTuple):
    """A request of a `machine` to an entrance or straight to a pod, or one from this computer."""

    request: Request
    application: str
    hops: Literal["entrance", "pod", "outside"]
    machine: str = ""


class RateLimit:
    """Sends every request at once, as a single status does."""

    async def round(self, check: Callable[[], Awaitable[T]]) -> T:
        """The result of a check of all routes."""
        return await check()

    async def ask(self, send: Send, asks: Sequence[CheckRequest]) -> list[Answer]:
        """An answer for each request of a check."""
        return await send([ask.request for ask in asks])

    def unready_at_check(self, unready: Applications) -> Applications:
        """The applications that had no ready replica at the last check; each status passes those that have none now."""
        return unready


AT_ONCE = RateLimit()


class WholeChecks(RateLimit):
    """A server's pace: its alarms need every hop at once, so a check stands for `PAUSE` seconds."""

    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        self._clock = clock
        self._result: Any = None
        self._due = -math.inf
        self._unready: Applications | None = None

    async def round(self, check: Callable[[], Awaitable[T]]) -> T:
        if self._clock() >= self._due:
            self._result, self._unready = await check(), None
            self._due = self._clock() + PAUSE
        return cast("T", self._result)

    def unready_at_check(self, unready: Applications) -> Applications:
        if self._unready is None:
            self._unready = unready
        return self._unready


@dataclass(slots=True)
class _Known:
    """The last answer to a request, and since when it waits for a turn."""

    since: float
    answer: Answer | None = None


@dataclass(slots=True)
class _Turns:
    """The requests that the checks of one application want; the `next` one may be sent from the time `due` on."""

    known: dict[CheckRequest, _Known] = field(default_factory=dict)
    wanted: set[CheckRequest] = field(default_factory=set)
    due: float = -math.inf
    last: CheckRequest | None = None
    next: CheckRequest | None = None

    def take(self, ask: CheckRequest, now: float) -> bool:
        """Note that a request is wanted; returns whether it may be sent."""
        self.wanted.add(ask)
        self.known.setdefault(ask, _Known(now if ask.hops == "pod" else -math.inf))
        if now < self.due or not (ask == self.next or (self.next is None and ask.hops == "entrance")):
            return False
        self.due, self.last = math.inf, ask
        return True

    def end_round(self) -> None:
        """Choose the request that has waited longest. Every other turn is a visitor's, so that a recovery shows."""
        self.known, self.wanted = {ask: known for ask, known in self.known.items() if ask in self.wanted}, set()
        is_visitors_turn = self.last is not None and self.last.hops != "entrance"
        candidates = [ask for ask in self.known if is_visitors_turn and ask.hops == "entrance"] or self.known
        self.next = min(candidates, key=self._waiting_since, default=None)

    def _waiting_since(self, ask: CheckRequest) -> float:
        known = self.known[ask]
        is_settled = known.answer is not None and (known.answer.served or known.answer.error.startswith(UNTRUSTED))
        return known.since + _OUTSIDE_SECONDS * (ask.hops == "outside" and is_settled)


class OneAtATime(RateLimit):
    """A console's pace: an application gets one request in `PAUSE` seconds, and its ports and hops take turns.

    The others become knocks, which it does not notice. While a knock succeeds, the last answer stands.
    """

    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        self._clock = clock
        self._turns: dict[str, _Turns] = {}

    async def round(self, check: Callable[[], Awaitable[T]]) -> T:
        try:
            return await check()
        finally:
            for turns in self._turns.values():
                turns.end_round()

    async def ask(self, send: Send, asks: Sequence[CheckRequest]) -> list[Answer]:
        # A turn has no second try.
        patient = [each._replace(request=each.request._replace(timeout=PATIENCE)) for each in asks]
        pages = dict.fromkeys(each for each in patient if each.request.path is not None)
        sent = {each for each in pages if self._turns_of(each).take(each, self._clock())}
        requests = [
            page.request if page in sent else _harmless(each.request) for each, page in zip(asks, patient, strict=True)
        ]
        distinct = list(dict.fromkeys(requests))
        try:
            answers = dict(zip(distinct, await send(distinct), strict=True))
        finally:
            self._begin_pauses(sent)
        results = zip(patient, (answers[request] for request in requests), strict=True)
        return [self._combined(each, answer, is_sent=each in sent) for each, answer in results]

    def _turns_of(self, ask: CheckRequest) -> _Turns:
        return self._turns.setdefault(ask.application, _Turns())

    def _begin_pauses(self, sent: set[CheckRequest]) -> None:
        """A pause begins with the answer, because nobody knows when the request has arrived."""
        for ask in sent:
            turns, now = self._turns_of(ask), self._clock()
            turns.due, turns.known[ask] = now + PAUSE, _Known(now)

    def _combined(self, ask: CheckRequest, answer: Answer, *, is_sent: bool) -> Answer:
        if (known := self._turns_of(ask).known.get(ask)) is None:
            return answer
        if is_sent or not answer.served:
            known.answer = answer if is_sent else None
        return known.answer or answer


def _harmless(request: Request) -> Request:
    return request if request.path is None else Request(request.address, request.port, timeout=request.timeout)
