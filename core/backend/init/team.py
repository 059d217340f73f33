"""Tells the user how a proposed document behaves when a team's server deploys it."""

from __future__ import annotations

from core.api.home.documents import DocumentsApi
from core.backend.init.interview import Interview
from core.model.document import parse
from core.model.needs import needs
from core.support.errors import Refusal

_OWN = {"ssh_config": "~/.ssh/config", "agent": "SSH agent"}


async def report_server(interview: Interview, documents: DocumentsApi, text: str) -> None:
    """Report the secrets that the server would get, and its objections to the document.

    These are only warnings, since the user may keep the environment in the home or get a grant.
    """
    interview.tell("server", "the environment goes to your team's server, unless you deploy a file with `up --local`")
    for need in needs(parse(text)):
        if need.secret:
            interview.tell("server", f"it will get {need.name}, and whoever may deploy can read that", "warning")
        elif need.kind in _OWN:
            interview.tell("server", f"it will use its own {_OWN[need.kind]}, not yours", "warning")
    try:
        for problem in await documents.problems(text, "proposal"):
            interview.tell("server", str(problem), "warning")
    except Refusal as refusal:
        interview.tell("server", str(refusal), "warning")
