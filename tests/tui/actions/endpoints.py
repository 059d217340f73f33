"""Opens the tab of endpoints in tests."""

from __future__ import annotations

from tests.tui.driving import Driven


async def open_endpoints(driven: Driven, *line: str) -> None:
    await driven.select(*line)
    await driven.press("2", "tab")
    await driven.until(lambda: "203.0.113.20" in driven.content)
