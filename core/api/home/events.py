"""The events of a run, as the engine defines them."""

from core.engine.downtime import Downtime, summarized
from core.engine.events import (
    ApplyStarted,
    DowntimeMeasured,
    Event,
    EventsMissed,
    Outcome,
    RequestRefused,
    RunCancelled,
    RunFinished,
    RunPaused,
    RunResumed,
    RunStarted,
    StageStarted,
    StepFinished,
    StepInfo,
    StepReported,
    StepRetried,
    StepStarted,
)

__all__ = [
    "ApplyStarted",
    "Downtime",
    "DowntimeMeasured",
    "Event",
    "EventsMissed",
    "Outcome",
    "RequestRefused",
    "RunCancelled",
    "RunFinished",
    "RunPaused",
    "RunResumed",
    "RunStarted",
    "StageStarted",
    "StepFinished",
    "StepInfo",
    "StepReported",
    "StepRetried",
    "StepStarted",
    "summarized",
]
