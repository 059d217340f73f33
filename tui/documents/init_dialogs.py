"""The dialogs of a proposal: for a new environment, and for more machines in the form."""

from __future__ import annotations

import asyncio
from dataclasses import replace

from textual.app import App

from core.api.home.init import ROLES, InitFinding, InitRequest, Inquiry, Level
from core.api.local.documents import listing_text
from core.api.local.files import expand_path
from core.model.destinations import destinations_problem
from core.model.problem import DocumentError
from core.support.errors import Refusal, Trouble
from tui.dialogs.ask import AskScreen
from tui.dialogs.confirm import ConfirmScreen
from tui.dialogs.form import Field
from tui.dialogs.question import Question
from tui.state.shared import SharedState, describe_error
from tui.widgets.background_work import show_wait
from tui.widgets.text import Tone

_KINDS = ("Kubernetes cluster", "Docker host")
_TONES: dict[Level, Tone] = {"info": "dim", "warning": "warn", "error": "bad"}
_INTRODUCTION = (
    "Name machines or a cloud: Gondolier looks at them, changes nothing, and proposes a document. "
    "Without either, you get an example cluster on simulated machines."
)
_ADDING = "Name more machines: Gondolier looks at them, changes nothing, and adds them to the form."
_ANY_ROLE = "as needed"

_MACHINES = Field(
    "machines",
    "Machines",
    optional=True,
    help="as for ssh, such as root@203.0.113.7; several with spaces",
    check=destinations_problem,
)
_LISTING = Field("listing", "or a file", optional=True, help="from `tofu output -json` or `ansible-inventory --list`")
_COMPOSE = Field("compose", "Compose file", optional=True, help="its services become the applications")


class _Cancelled(Exception):
    """The user closed a question."""


class InquiryScreen(AskScreen):
    """A wide form that shows findings above fields with short titles."""

    DEFAULT_CSS = """
    InquiryScreen #dialog { width: 96; max-width: 100%; }
    InquiryScreen FieldLine > StripLine { width: 22; }
    """


class FindingsScreen(ConfirmScreen):
    """A wide confirmation dialog that shows findings above its two answers."""

    DEFAULT_CSS = "FindingsScreen #dialog { width: 96; max-width: 100%; }"


class InitDialogs:
    """The dialogs of a proposal. Each shows the findings since the previous dialog."""

    def __init__(self, app: App[object], shared: SharedState) -> None:
        self._app, self._shared = app, shared
        self._findings: list[InitFinding] = []
        self._file = ""

    async def ask_where(self, request: InitRequest) -> InitRequest | None:
        machines = replace(_MACHINES, text=" ".join(request.destinations))
        cloud = Field("cloud", "or a cloud", text=request.cloud or "", optional=True)
        fields = [
            Field("name", "Name", text=request.environment, help="at most 40 letters, digits and dashes"),
            machines,
            replace(cloud, help="an OpenStack cloud of clouds.yaml"),
            replace(_LISTING, text=self._file),
            Field("kind", "Kind", "choice", _KINDS[request.docker], _KINDS),
            replace(_COMPOSE, text="".join(request.compose)),
        ]
        question = Question("New environment", self._take_findings() or [(_INTRODUCTION, "text")], "Continue")
        dialog = InquiryScreen(self._shared, question, fields, lambda: self._suggest(machines, cloud))
        if (values := await self._app.push_screen_wait(dialog)) is None:
            return None
        name, hosts, cloud_name, self._file, kind, compose = (str(values[field.name] or "") for field in fields)
        request = InitRequest(name, tuple(hosts.split()), cloud_name or None, docker=kind == _KINDS[1])
        return replace(request, compose=(compose,) if compose else ())

    async def add_machines(self, environment: str, text: str) -> str:
        """The document with the machines that the user names, or as it is."""
        request: InitRequest | None = InitRequest(environment, document=text)
        while request and (request := await self._ask_which(request)):
            if proposed := await self.propose(request):
                return proposed
        return text

    async def _ask_which(self, request: InitRequest) -> InitRequest | None:
        fields = [
            replace(_MACHINES, text=" ".join(request.destinations)),
            replace(_LISTING, text=self._file),
            Field("role", "Role", "choice", request.role or _ANY_ROLE, (_ANY_ROLE, *ROLES)),
        ]
        question = Question("Add machines", self._take_findings() or [(_ADDING, "text")], "Continue")
        if (values := await self._app.push_screen_wait(InquiryScreen(self._shared, question, fields))) is None:
            return None
        hosts, self._file, role = (str(values[field.name] or "") for field in fields)
        return replace(request, destinations=tuple(hosts.split()), role=role if role in ROLES else None)

    async def _suggest(self, machines: Field, cloud: Field) -> list[Field]:
        try:
            sources = await self._shared.backend().init.sources()
        except Exception as error:
            return [replace(cloud, help=describe_error(error))]
        hosts = [replace(machines, help=f"USER@HOST, or {', '.join(sources.hosts)}")] if sources.hosts else []
        return [
            *hosts,
            replace(cloud, help=sources.trouble or f"in clouds.yaml: {', '.join(sources.clouds) or 'none'}"),
        ]

    async def propose(self, request: InitRequest) -> str:
        """The proposed document, or "" to return to the first dialog."""
        backend = self._shared.backend()
        subject = request.cloud or self._file or ", ".join(request.destinations or request.compose)
        if not (subject or request.docker or request.document):
            return await backend.documents.sample(request.environment)
        show_wait(f"Looking at {subject}")
        try:
            request = await asyncio.to_thread(_with_listing, request, self._file) if self._file else request
            text = await backend.init.propose(request, self._findings.append, self._ask)
        except _Cancelled:
            return ""
        except (Trouble, DocumentError) as trouble:
            errors = [finding for finding in self._findings if finding.level == "error"]
            self._findings = errors or [InitFinding(request.environment, describe_error(trouble), "error")]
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
        if (values := await self._app.push_screen_wait(dialog)) is None:
            raise _Cancelled
        return str(values["answer"] or "")

    async def _confirm(self, question: Question) -> bool:
        return await self._app.push_screen_wait(FindingsScreen(self._shared, question))

    def _take_findings(self) -> list[tuple[str, Tone]]:
        sentences: list[tuple[str, Tone]] = []
        for subject in dict.fromkeys(finding.subject for finding in self._findings):
            sentences.append((subject, "strong"))
            findings = (finding for finding in self._findings if finding.subject == subject)
            sentences += [(finding.line, _TONES[finding.level]) for finding in findings]
        self._findings.clear()
        return sentences


def _with_listing(request: InitRequest, file: str) -> InitRequest:
    if request.destinations:
        raise Refusal("there are both machines and a file", fix="name one of the two")
    try:
        with expand_path(file).open("rb") as stream:
            return replace(request, listing=listing_text(stream, file))
    except OSError as error:
        raise Refusal(f"it cannot be read: {error.strerror}", where=file) from error
