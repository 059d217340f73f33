"""The runs of an application's jobs, and a command in its image."""

from __future__ import annotations

import shlex

from core.api.jobs import JobRequest
from tui.actions.main_view import MainView
from tui.dialogs.choose import Choice, choose_one
from tui.dialogs.form import Field
from tui.dialogs.question import Question
from tui.lifecycle.asking import ask, confirm
from tui.lifecycle.jobs_screen import JobsScreen
from tui.state.application_facts import job_timing
from tui.state.console_actions import Offer
from tui.terminal.handover import run_session
from tui.widgets.messages import Notice


async def jobs(screen: MainView, offer: Offer) -> None:
    """Show the last runs."""
    environment = offer.selection.environment.environment
    screen.app.push_screen(JobsScreen(screen.shared, environment, offer.selection.place).at(environment))


async def run_job(screen: MainView, offer: Offer) -> None:
    """Start a declared job, and show it among the last runs."""
    environment, place = offer.selection.environment.environment, offer.selection.place
    applications = screen.shared.backend().applications
    choices = [
        (Choice(f"{each.name}/{job.name}", f"{job.name} of {each.name}", job_timing(job)), (each.name, job.name))
        for each in (await applications.profile(environment, place)).applications
        for job in each.jobs
    ]
    if not choices:
        screen.show_notice(Notice(f"{place} declares no jobs", "unknown"))
    elif chosen := await choose_one(screen.app, screen.shared, f"Run which job of {place}?", choices):
        owner, job = f"{place.partition('/')[0]}/{chosen[0]}", chosen[1]
        if await confirm(screen, f"Run job {job} of {environment}/{owner}?", "It gets the running version.", "Run"):
            # A job goes on when its terminal is left.
            async with applications.run(environment, owner, JobRequest(job)):
                screen.action_retry()
            await jobs(screen, offer)


async def run_command(screen: MainView, offer: Offer) -> None:
    """Ask for a command, and give it the terminal."""
    environment, place = offer.selection.environment.environment, offer.selection.place
    fields = [Field("command", "Command", text="sh", help="with quotes as in a shell", check=_problem)]
    if names := _choice_of_applications(offer):
        fields.append(Field("application", "Application", "choice", names[0], names))
    text = "It gets a new container with the application's image, variables, files and volumes."
    if values := await ask(screen, Question(f"Run a command in {place}", [(text, "text")], "Run"), fields):
        place += f"/{values['application']}" if names else ""
        request = JobRequest(command=tuple(shlex.split(str(values["command"]))), tty=True)
        opening = screen.shared.backend().applications.run(environment, place, request)
        status = await run_session(screen.app, opening, f"command in {place}")
        result = "was stopped" if status is None else f"ended with exit code {status}; Jobs has its log"
        screen.show_notice(Notice(f"the command in {place} {result}", "ready" if status == 0 else "unknown"))


def _choice_of_applications(offer: Offer) -> list[str]:
    component = offer.selection.component
    names = [application.name for application in component.applications] if component else []
    return names if len(names) > 1 and "/" not in offer.selection.place else []


def _problem(text: str) -> str:
    try:
        shlex.split(text)
    except ValueError as error:
        return str(error).lower()
    return ""
