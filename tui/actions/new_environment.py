"""Creates an environment: asks for machines or a cloud, has the backend inspect them, and opens its proposal."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from core.api.home.proposals import Finding, Inquiry, Level, ProposalRequest
from core.support.errors import Trouble
from tui.actions.drafts import open_form
from tui.dialogs.form import Field
from tui.dialogs.question import Question
from tui.documents.proposal_dialogs import FindingsScreen, InquiryScreen
from tui.state.shared import describe_error
from tui.widgets.background_work import show_wait
from tui.widgets.text import Tone

if TYPE_CHECKING:
    from tui.actions.main_view import MainView

_KINDS = ("Kubernetes cluster", "Docker host")
_TONES: dict[Level, Tone] = {"info": "dim", "warning": "warn", "error": "bad"}
_INTRODUCTION = (
    "Name machines or a cloud: Gondolier looks at them, changes nothing, and proposes a document. "
    "Without either, you get an example cluster on simulated machines."
)


class _Cancelled(Exception):
    """The user closed a question."""


async def new(screen: MainView, destinations: Sequence[str] = ()) -> None:
    """Guide the user from the first dialog to the form of a new environment.

    After an error or a closed question, the first dialog reappears with the user's input.
    """
    request: ProposalRequest | None = ProposalRequest("site" if destinations else "lab", tuple(destinations))
    dialogs = _Dialogs(screen)
    while request and (request := await dialogs.ask_where(request)):
        if text := await dialogs.propose(request):
            await open_form(screen, f"New environment {request.environment}", text, None)
            return


class _Dialogs:
    """The dialogs of a proposal. Each shows the findings since the previous dialog."""

    def __init__(self, screen: MainView) -> None:
        self._screen, self._shared = screen, screen.shared
        self._findings: list[Finding] = []

    async def ask_where(self, request: ProposalRequest) -> ProposalRequest | None:
        machines = Field("machines", "Machines", text=" ".join(request.destinations), optional=True)
        cloud = Field("cloud", "or a cloud", text=request.cloud or "", optional=True)
        fields = [
            Field("name", "Name", text=request.environment, help="at most 40 letters, digits and dashes"),
            replace(machines, help="as for ssh, such as root@203.0.113.7; several with spaces"),
            replace(cloud, help="an OpenStack cloud of clouds.yaml"),
            Field("kind", "Kind", "choice", _KINDS[request.docker], _KINDS),
        ]
        question = Question("New environment", self._take_findings() or [(_INTRODUCTION, "text")], "Continue")
        dialog = InquiryScreen(self._shared, question, fields, lambda: self._suggest(machines, cloud))
        if (values := await self._screen.app.push_screen_wait(dialog)) is None:
            return None
        name, hosts, cloud_name, kind = (str(values[field.name] or "") for field in fields)
        return ProposalRequest(name, tuple(hosts.split()), cloud_name or None, docker=kind == _KINDS[1])

    async def _suggest(self, machines: Field, cloud: Field) -> list[Field]:
        try:
            sources = await self._shared.backend().proposals.sources()
        except Exception as error:
            return [replace(cloud, help=describe_error(error))]
        hosts = [replace(machines, help=f"USER@HOST, or {', '.join(sources.hosts)}")] if sources.hosts else []
        return [
            *hosts,
            replace(cloud, help=sources.trouble or f"in clouds.yaml: {', '.join(sources.clouds) or 'none'}"),
        ]

    async def propose(self, request: ProposalRequest) -> str:
        """The proposed document, or "" to return to the first dialog."""
        backend = self._shared.backend()
        if not (request.destinations or request.cloud or request.docker):
            return await backend.documents.sample(request.environment)
        show_wait(f"Looking at {request.cloud or ', '.join(request.destinations)}")
        try:
            text = await backend.proposals.propose(request, self._findings.append, self._ask)
        except _Cancelled:
            return ""
        except Trouble as trouble:
            errors = [finding for finding in self._findings if finding.level == "error"]
            self._findings = errors or [Finding(request.environment, describe_error(trouble), "error")]
            return ""
        question = Question("Proposal", self._take_findings(), "Open the document", "Back")
        return text if not question.sentences or await self._confirm(question) else ""

    async def _ask(self, inquiry: Inquiry) -> str:
        sentences = self._take_findings()
        sentences += [(text, "text") for text in (*([""] if sentences else []), *inquiry.explanation)]
        if inquiry.kind == "flag":
            return "yes" if await self._confirm(Question(inquiry.title, sentences, "Yes", "No", True)) else "no"
        text, optional = inquiry.default or "".join(inquiry.choices[:1]), inquiry.default == ""
        field = Field("answer", inquiry.title, inquiry.kind, text, inquiry.choices, optional, check=inquiry.check)
        dialog = InquiryScreen(self._shared, Question(inquiry.title, sentences, "Continue", "Back"), [field])
        if (values := await self._screen.app.push_screen_wait(dialog)) is None:
            raise _Cancelled
        return str(values["answer"] or "")

    async def _confirm(self, question: Question) -> bool:
        return await self._screen.app.push_screen_wait(FindingsScreen(self._shared, question))

    def _take_findings(self) -> list[tuple[str, Tone]]:
        sentences: list[tuple[str, Tone]] = []
        for subject in dict.fromkeys(finding.subject for finding in self._findings):
            sentences.append((subject, "strong"))
            findings = (finding for finding in self._findings if finding.subject == subject)
            sentences += [(finding.line, _TONES[finding.level]) for finding in findings]
        self._findings.clear()
        return sentences
