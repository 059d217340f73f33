"""Proposals that follow a script."""

from __future__ import annotations

from dataclasses import dataclass, field

from core.api.home.init import Ask, InitFinding, InitRequest, Inquiry, Show, Sources
from core.support.errors import Trouble
from tests.tui.fakes.documents import SAMPLE


@dataclass
class FakeProposals:
    """Implements `ProposalsApi`: shows, asks or raises each entry of `script`."""

    script: list[InitFinding | Inquiry | Trouble] = field(default_factory=list)
    requests: list[InitRequest] = field(default_factory=list)
    answers: list[str] = field(default_factory=list)

    async def sources(self) -> Sources:
        return Sources(("web-1", "web-2"), ("mycloud",))

    async def propose(self, request: InitRequest, show: Show, ask: Ask | None = None) -> str:
        self.requests.append(request)
        for entry in self.script:
            if isinstance(entry, Trouble):
                raise entry
            if isinstance(entry, InitFinding):
                show(entry)
            elif ask:
                self.answers.append(await ask(entry))
        if request.document is not None:
            return f"{request.document}# added\n"
        return f"{SAMPLE.replace('lab', request.environment)}protected: true  # proposed\n"
