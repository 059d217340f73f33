"""Losses and the consent to them, as the engine defines them."""

from core.engine.consent import (
    NOTHING_ACCEPTED,
    WRITES_SINCE,
    Consent,
    NotAccepted,
    accepting_options,
    fate,
    loss_lines,
    names_to_accept,
)
from core.engine.step import Loss

__all__ = [
    "NOTHING_ACCEPTED",
    "WRITES_SINCE",
    "Consent",
    "Loss",
    "NotAccepted",
    "accepting_options",
    "fate",
    "loss_lines",
    "names_to_accept",
]
