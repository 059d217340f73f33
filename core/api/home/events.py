"""The events of a run, as the engine defines them."""

from core.engine.events import (
    ApplyStarted,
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
]
