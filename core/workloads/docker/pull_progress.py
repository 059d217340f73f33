"""The progress of an image's pull, computed from the engine's messages about its layers; no I/O."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from core.agent.common.quantities import size_text

_DONE = ("Pull complete", "Already exists")
_STEPS = 5
"""The number of progress lines in a report."""

_MEGABYTE = 10**6


class PullProgress:
    """Turns the engine's messages into a progress line every 20 %; layers can be added during the pull."""

    def __init__(self, image: str) -> None:
        self._image = image
        self._bytes: dict[str, tuple[int, int]] = {}
        self._done: set[str] = set()
        self._layers: set[str] = set()
        self._reported = 0

    def update(self, message: Mapping[str, Any]) -> str | None:
        """Process a message; returns a line for the report if there is enough progress."""
        layer, status = str(message.get("id", "")), str(message.get("status", ""))
        if not layer or status.startswith("Pulling from"):
            return None
        self._layers.add(layer)
        detail = message.get("progressDetail") or {}
        if status == "Downloading" and detail.get("total"):
            self._bytes[layer] = int(detail["current"]), int(detail["total"])
        elif status in ("Download complete", *_DONE) and layer in self._bytes:
            self._bytes[layer] = self._bytes[layer][1], self._bytes[layer][1]
        if status in _DONE:
            self._done.add(layer)
        return self._line()

    def _line(self) -> str | None:
        current, total = (sum(part) for part in zip(*self._bytes.values(), strict=True)) if self._bytes else (0, 0)
        share = (current / total if total else 0.0) * 0.5 + len(self._done) / len(self._layers) * 0.5
        step = int(share * _STEPS)
        if step <= self._reported:
            return None
        self._reported = step
        amount = f", {size_text(current)} of {size_text(total)}" if total >= _MEGABYTE else ""
        return f"{self._image}: {len(self._done)} of {len(self._layers)} layers pulled{amount}"
