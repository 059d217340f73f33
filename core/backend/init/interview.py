"""The conversation with the user during one proposal."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from typing import TypeVar

from core.api.home.init import Ask, InitFinding, InitRequest, Inquiry, Level, Show
from core.support.errors import Refusal, Trouble

Item = TypeVar("Item")
Result = TypeVar("Result")


class Interview:
    """Shows findings, and asks what the request leaves open."""

    def __init__(self, request: InitRequest, show: Show, ask: Ask | None) -> None:
        self.request = request
        self.can_ask = ask is not None
        self._show, self._ask = show, ask
        self._findings: list[InitFinding] = []

    def tell(self, subject: str, text: str, level: Level = "info") -> None:
        """Show a finding, unless it was shown before."""
        if (finding := InitFinding(subject, text, level)) not in self._findings:
            self._findings.append(finding)
            self._show(finding)

    def reject(self, subject: str, trouble: Trouble) -> None:
        """Show an error and go on, so that the user learns of all at once."""
        self.tell(subject, str(Trouble(trouble.what, fix=trouble.fix)), "error")

    def stop_after_errors(self) -> None:
        """Raise `Refusal` if any subject was rejected."""
        if rejected := dict.fromkeys(finding.subject for finding in self._findings if finding.level == "error"):
            raise Refusal(f"{', '.join(rejected)} cannot be used", fix="nothing was changed or written")

    async def answer(self, inquiry: Inquiry, option: str = "") -> str:
        """The user's answer, or the default if nobody can be asked.

        If there is no default either, raises `Refusal`, which names the `option` to use.
        """
        if self._ask is not None:
            return await self._ask(inquiry)
        if inquiry.default is None:
            choices = f" with one of {', '.join(inquiry.choices)}" if inquiry.choices else ""
            raise Refusal(f'no terminal to ask "{inquiry.title}"', fix=f"use {option}{choices}")
        return inquiry.default

    async def each(self, items: Mapping[str, Item], work: Callable[[Item], Awaitable[Result]]) -> dict[str, Result]:
        """Run `work` on all items concurrently. Items that fail are rejected by name and left out of the result."""

        async def attempt(name: str) -> Result | None:
            try:
                return await work(items[name])
            except Trouble as trouble:
                self.reject(name, trouble)
                return None

        tasks = {name: asyncio.create_task(attempt(name)) for name in items}
        try:
            await asyncio.gather(*tasks.values())
        finally:
            for task in tasks.values():
                task.cancel()
            await asyncio.gather(*tasks.values(), return_exceptions=True)
        return {name: result for name, task in tasks.items() if (result := task.result()) is not None}
