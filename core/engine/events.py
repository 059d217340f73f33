"""The events of a run; they are the same in memory, on the run's socket and in `--json` output."""

from __future__ import annotations

from typing import Literal, TypeAlias

import msgspec

from core.engine.downtime import Downtime
from core.support.decodable import decodable
from core.support.errors import Trouble

Outcome = Literal["done", "unchanged", "failed", "skipped", "cancelled"]
RunState = Literal["succeeded", "failed", "cancelled"]


class Message(msgspec.Struct, frozen=True, kw_only=True, tag=True, tag_field="event"):
    """Base class of all events; `time` is in seconds since the epoch."""

    time: float


class StepInfo(msgspec.Struct, frozen=True, kw_only=True):
    """A step as described to listeners; `estimate` is the usual duration of its phase in seconds, if known."""

    id: str
    component: str
    target: str
    phase: str
    title: str
    requires: tuple[str, ...] = ()
    estimate: float | None = None


class RunStarted(Message, frozen=True, kw_only=True):
    """A deployment started, and the environment is locked."""

    environment: str
    deployment: int
    action: str
    owner: str
    host: str
    pid: int


class StageStarted(Message, frozen=True, kw_only=True):
    """The graph of a stage was built; `stage` starts at 1."""

    stage: int
    stages: int
    steps: tuple[StepInfo, ...]


class StepStarted(Message, frozen=True, kw_only=True):
    """A step started with its probe."""

    step: str


class ApplyStarted(Message, frozen=True, kw_only=True):
    """A step started to apply its changes; the journal already contains the intent.

    `changes` is a summary and `diff` the full text; the diff is only sent to listeners and never stored.
    """

    step: str
    attempt: int
    count: int
    changes: str
    diff: str = ""


class StepReported(Message, frozen=True, kw_only=True):
    """A line was added to the report; `step` and `target` are empty for a line about the whole run."""

    number: int
    component: str
    level: Literal["info", "warning", "error"]
    text: str
    step: str = ""
    target: str = ""


class StepRetried(Message, frozen=True, kw_only=True):
    """An attempt failed; the next one follows after `wait` seconds."""

    step: str
    attempt: int
    wait: float
    error: str


class StepFinished(Message, frozen=True, kw_only=True):
    """A step finished; `text` describes the changes, or why there are none."""

    step: str
    outcome: Outcome
    seconds: float
    text: str


class RunCancelled(Message, frozen=True, kw_only=True):
    """The run was cancelled: no further step starts, and running steps have `grace` seconds to finish."""

    reason: str
    grace: float


class RunPaused(Message, frozen=True, kw_only=True):
    """No further step starts until the run is resumed; running steps finish."""

    reason: str


class RunResumed(Message, frozen=True, kw_only=True):
    """Steps start again after a pause."""

    reason: str


class RunFinished(Message, frozen=True, kw_only=True):
    """The run finished: its result is stored and the lock is released."""

    deployment: int
    state: RunState
    counts: dict[str, int]
    text: str = ""


class DowntimeMeasured(Message, frozen=True, kw_only=True, tag="CostsMeasured"):
    """The run's downtimes so far, and the ports whose answer its end has `awaited`; each replaces the one before.

    It has no position among a run's events.
    """

    downtimes: tuple[Downtime, ...] = msgspec.field(name="costs")
    awaited: tuple[str, ...] = ()


class EventsMissed(Message, frozen=True, kw_only=True):
    """This listener was too slow: `count` events before the next one were dropped. The store has all report lines."""

    count: int


class RequestRefused(Message, frozen=True, kw_only=True):
    """A follower sent an invalid request."""

    text: str


Event: TypeAlias = (
    RunStarted
    | StageStarted
    | StepStarted
    | ApplyStarted
    | StepReported
    | StepRetried
    | StepFinished
    | RunCancelled
    | RunPaused
    | RunResumed
    | RunFinished
    | DowntimeMeasured
    | EventsMissed
    | RequestRefused
)

_encoder = msgspec.json.Encoder()
_decoder: msgspec.json.Decoder[Event] = msgspec.json.Decoder(decodable(Event))


def encode(event: Event) -> bytes:
    """Encode an event as one line of JSON without a line end; the key "event" contains its type."""
    return _encoder.encode(event)


def decode(line: bytes | str) -> Event:
    """Decode an event from a line of JSON.

    Raises:
        Trouble: the line is not an event known to this version.
    """
    try:
        return _decoder.decode(line)
    except msgspec.DecodeError as error:
        advice = "the run may use another version of gondolier: follow it with that version"
        raise Trouble(f"not a valid event: {error}", fix=advice) from error
