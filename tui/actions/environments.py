"""The actions on environments that need more than a confirmation and a run."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from pathlib import Path
from typing import TYPE_CHECKING

from core.actions import action
from core.support.times import local_time
from tui.actions.deploying import Deployment, current_text
from tui.actions.drafts import deploy_from_plan, open_form, resolve_stale_draft, show_draft, show_saved_draft
from tui.dialogs.form import Field
from tui.state.console_actions import Offer, key_text
from tui.state.lifecycle_actions import LIFECYCLE_ACTIONS
from tui.widgets.messages import Notice

if TYPE_CHECKING:
    from core.model.catalogue.composition import AdditionRequest
    from tui.actions.main_view import MainView

Action = Callable[["MainView", Offer], Awaitable[None]]


async def logs(screen: MainView, offer: Offer) -> None:
    """Show the logs of a declared pod or a Docker host in the pane."""
    await screen.show_tab("logs")


async def endpoints(screen: MainView, offer: Offer) -> None:
    """Show the addresses of the selection in the pane."""
    await screen.show_tab("endpoints")


async def plan(screen: MainView, offer: Offer) -> None:
    """Show the plan, from which the user can deploy."""
    await deploy_from_plan(screen, _name(offer))


async def deploy(screen: MainView, offer: Offer) -> None:
    """Deploy the draft after a question with the plan's summary; a stale draft must be resolved first."""
    from tui.actions.run_question import confirm_deployment

    environment = _name(offer)
    deployment = Deployment(screen, environment)
    if await resolve_stale_draft(screen, environment) and await confirm_deployment(screen, offer, deployment):
        await deployment.start()


async def edit(screen: MainView, offer: Offer) -> None:
    """Edit the document in a form; a stale draft must be resolved first."""
    environment = _name(offer)
    if await resolve_stale_draft(screen, environment):
        state = await screen.shared.backend().documents.state(environment)
        text = current_text(state)
        text, base = (state.text, state.base) if text is None else (text, state.version)
        await open_form(screen, f"Document of {environment}", text, base, notes=state.notes)


async def catalogue(screen: MainView, offer: Offer) -> None:
    """Show the catalogue, from which the user can add applications."""
    await show_catalogue(screen, _name(offer))


async def show_catalogue(screen: MainView, environment: str, text: str = "") -> None:
    """Show the catalogue; after an application was added, show the plan if the user wants to."""
    from tui.documents.catalogue_screen import CatalogueScreen

    result = await screen.app.push_screen_wait(CatalogueScreen(screen.shared, environment, text))
    if result is None:
        return
    added, next_step = result
    hint = _password_hint(added, key_text(action("passwords"), screen.shared.keys) or "the palette")
    await show_saved_draft(screen, environment, f"{added.name} added to the draft", next_step == "plan", hint)


def _password_hint(added: AdditionRequest, key: str) -> str:
    secrets = {name for name, parameter in added.entry.parameters.items() if parameter.kind == "secret"}
    is_generated = bool(secrets - added.parameters.keys())
    return f"once it is deployed, {key} on {added.name} shows its generated password" if is_generated else ""


async def document(screen: MainView, offer: Offer) -> None:
    """Show the document that would be deployed."""
    from tui.dialogs.text import TextScreen

    environment = _name(offer)

    async def read() -> str:
        return (await screen.shared.backend().documents.state(environment)).text

    screen.app.push_screen(TextScreen(screen.shared, f"document of {environment}", read, "yaml"))


async def drop_draft(screen: MainView, offer: Offer) -> None:
    """Discard the draft after confirmation."""
    from tui.dialogs.confirm import ConfirmScreen
    from tui.dialogs.question import Question

    environment = _name(offer)
    text = "Changes that were not deployed will be lost. Everything that is running stays as it is."
    question = Question(f"Discard the draft of {environment}?", [(text, "text")], "Discard", defaults_to_no=True)
    if await screen.app.push_screen_wait(ConfirmScreen(screen.shared, question)):
        await screen.shared.backend().documents.discard(environment)
        screen.action_retry()


async def rename(screen: MainView, offer: Offer) -> None:
    """Rename an environment that was never deployed."""
    environment = _name(offer)
    name = await _ask_name(screen, f"Rename {environment}", environment, "possible only before the first deployment")
    if name:
        await screen.shared.backend().documents.rename(environment, name)
        screen.action_retry()
        screen.select_environment(name)


async def clone(screen: MainView, offer: Offer) -> None:
    """Create another environment with the same document."""
    environment = _name(offer)
    name = await _ask_name(screen, f"Clone {environment}", f"{environment}-2", "name of the new environment")
    if name:
        await screen.shared.backend().documents.clone(environment, name)
        screen.action_retry()
        screen.select_environment(name)
        screen.show_notice(Notice(f"created the draft {name} from the document of {environment}", "ready"))


async def export(screen: MainView, offer: Offer) -> None:
    """Write the document to a file."""
    environment = _name(offer)
    path = await _ask_name(screen, f"Export the document of {environment}", f"{environment}.yaml", "a new file", "To")
    if path:
        saved_path = await screen.shared.backend().documents.export(environment, Path(path))
        screen.show_notice(Notice(f"exported to {saved_path}", "ready"))


async def destroy(screen: MainView, offer: Offer) -> None:
    """Destroy everything in the environment, after the user typed its name."""
    from tui.dialogs.ask import AskScreen
    from tui.dialogs.questions import destroy_fields, destroy_question

    environment, runs = _name(offer), screen.shared.backend().runs
    data = [each for part in offer.selection.environment.components for each in part.data]
    confirmation = destroy_question(environment, await runs.removal(environment), data)
    if await screen.app.push_screen_wait(AskScreen(screen.shared, confirmation, destroy_fields(environment))):
        await runs.destroy(environment)
        await screen.show_run(environment)


async def abandon(screen: MainView, offer: Offer) -> None:
    """Remove the environment but leave its machines, after the user typed its name."""
    from tui.dialogs.ask import AskScreen
    from tui.dialogs.questions import abandon_question, destroy_fields

    environment, runs = _name(offer), screen.shared.backend().runs
    confirmation = abandon_question(environment, await runs.removal(environment, "abandon"))
    if await screen.app.push_screen_wait(AskScreen(screen.shared, confirmation, destroy_fields(environment))):
        message = await runs.abandon(environment)
        screen.action_retry()
        screen.show_notice(Notice(message, "ready"))


async def runs(screen: MainView, offer: Offer) -> None:
    """List the runs of the environment, each with its document and report."""
    from tui.runs.runs_screen import RunsScreen

    screen.app.push_screen(RunsScreen(screen.shared, _name(offer)).at(_name(offer)))


async def component_log(screen: MainView, offer: Offer) -> None:
    """Show the report lines about a component from all runs."""

    from tui.dialogs.text import TextScreen

    environment, component = _name(offer), offer.selection.component
    assert component is not None, "this action is only offered for components"

    async def read() -> str:
        lines = await screen.shared.backend().runs.component_lines(environment, component.name)
        times = (local_time(line.time) for line in lines)
        text = (f"{time}  {line.level:<7}  {line.text}" for time, line in zip(times, lines, strict=True))
        return "\n".join(text) or "no reports yet"

    screen.app.push_screen(TextScreen(screen.shared, f"all runs of {component.name}", read).at(environment))


async def lifecycle(screen: MainView, offer: Offer) -> None:
    """Back up, maintain or move the environment."""
    from tui.actions.lifecycle.actions import FUNCTIONS

    await FUNCTIONS[offer.action.id](screen, offer)


async def read_file(screen: MainView, path: str) -> None:
    """Create or change an environment from a document, or import one with its keys."""
    from tui.actions.lifecycle.files import import_export

    if await import_export(screen, path):
        return
    text = await screen.shared.backend().documents.read(Path(path))
    await open_form(screen, f"Document from {path}", text, None, file=Path(path).expanduser())


async def _ask_name(screen: MainView, title: str, suggested: str, help: str, label: str = "Name") -> str:
    """Ask for a text; returns "" if the dialog is cancelled."""
    from tui.dialogs.ask import AskScreen
    from tui.dialogs.question import Question

    question = Question(title, [], title.partition(" ")[0])
    values = await screen.app.push_screen_wait(
        AskScreen(screen.shared, question, [Field("name", label, text=suggested, help=help)])
    )
    return str(values["name"]) if values is not None else ""


def _name(offer: Offer) -> str:
    return offer.selection.environment.environment


ENVIRONMENT_ACTIONS: Mapping[str, Action] = {
    **{action.id: lifecycle for action in LIFECYCLE_ACTIONS},
    "logs": logs,
    "endpoints": endpoints,
    "plan": plan,
    "deploy": deploy,
    "edit-environment": edit,
    "catalogue": catalogue,
    "document": document,
    "draft": show_draft,
    "drop-draft": drop_draft,
    "rename-environment": rename,
    "clone-environment": clone,
    "export-environment": export,
    "destroy": destroy,
    "abandon": abandon,
    "runs": runs,
    "component-log": component_log,
}
"""The functions of these actions, by id."""
