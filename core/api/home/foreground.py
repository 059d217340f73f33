"""The interface for runs that the caller waits for."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Outcome:
    """The outcome of a run; `message` is the last line of its report."""

    state: str
    message: str
    simulated: bool = False

    @property
    def good(self) -> bool:
        return self.state == "succeeded"
