"""A user with prepared answers."""

from __future__ import annotations

from typing import Any

from core.api.home.init import InitFinding, InitRequest, Inquiry
from core.backend.init.interview import Interview


class User:
    """Without answers, they cannot be asked; `seen` has a line for each finding."""

    def __init__(self, *answers: str) -> None:
        self.answers, self.asked, self.seen = list(answers), list[str](), ""

    def show(self, finding: InitFinding) -> None:
        self.seen += f"{finding.subject}: {finding.line}\n"

    async def ask(self, inquiry: Inquiry) -> str:
        self.asked.append(inquiry.title)
        return self.answers.pop(0)

    def interview(self, *destinations: str, **fields: Any) -> Interview:
        request = InitRequest("site", destinations, **fields)
        return Interview(request, self.show, self.ask if self.answers else None)
