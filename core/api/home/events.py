"""The events of a run, as the engine defines them."""

from core.engine.cost import Cost, summarized
from core.engine.events import (
    ApplyStarted,
    CostsMeasured,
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
    "Cost",
    "CostsMeasured",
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
