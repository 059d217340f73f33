"""Ships a version: gives one application another image, and shows the plan."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Literal

from core.api.home.applications import ApplicationProfile
from tui.actions.deploying import current_text, put_back
from tui.actions.drafts import agrees_with_draft, deploy_from_plan
from tui.actions.main_view import MainView
from tui.dialogs.choose import Choice, choose_one
from tui.dialogs.form import Field
from tui.dialogs.question import Question
from tui.lifecycle.asking import ask
from tui.state.application_facts import short_image
from tui.state.console_actions import Offer
from tui.widgets.background_work import show_wait

_REGISTRY, _HERE = "a registry", "this computer"
_HELP = "the same tag means its newest image"


@dataclass(frozen=True, slots=True)
class _Version:
    """The `value` that the application at a `place` gets as its `image`, or to `load`."""

    place: str
    field: Literal["image", "load"]
    value: str


async def ship(screen: MainView, offer: Offer) -> None:
    """Ask for the image; nothing is deployed before the user has seen the plan."""
    environment, place = offer.selection.environment.environment, offer.selection.place
    profile = await screen.shared.backend().applications.profile(environment, place)
    choices = [(Choice(each.name, each.name, short_image(each.image)), each) for each in profile.applications]
    application = await choose_one(screen.app, screen.shared, f"Ship a version of which part of {place}?", choices)
    if application and (version := await _ask_version(screen, environment, place.partition("/")[0], application)):
        await _plan(screen, environment, version)


async def _ask_version(
    screen: MainView, environment: str, component: str, application: ApplicationProfile
) -> _Version | None:
    from core.model.attachments.images import is_own

    place, is_built = f"{component}/{application.name}", is_own(application.image)
    fields = [
        Field("image", "Image", text="" if is_built else application.image.partition("@")[0], help=_HELP),
        Field("source", "From", "choice", _HERE if is_built else _REGISTRY, (_REGISTRY, _HERE),
              help="this computer: its Docker, Podman or Buildah, or an archive"),
    ]  # fmt: skip
    text = f"It is declared with {short_image(application.image)}. Next comes the plan."
    question = Question(f"Ship a version of {environment}/{place}", [(text, "text")], "Show the plan")
    if (values := await ask(screen, question, fields)) is None:
        return None
    return _Version(place, "load" if values["source"] == _HERE else "image", str(values["image"]))


async def _plan(screen: MainView, environment: str, version: _Version) -> None:
    from core.api.local.images.choosing import chosen_image
    from core.model.attachments.other_image import with_image

    show_wait(f"looking for {version.value}")
    place, value = version.place, version.value
    if version.field == "image":
        state = await screen.shared.backend().documents.state(environment)
        value = await chosen_image(state.deployed or state.text, place, value)
    change = partial(with_image, place=place, field=version.field, value=value)
    if await agrees_with_draft(screen, environment, change, f"{short_image(value)} for {place}"):
        await (deploy_from_plan if version.field == "image" else _deploy_loaded)(screen, environment, change)


async def _deploy_loaded(screen: MainView, environment: str, change: Callable[[str], str]) -> bool:
    """Only a draft stores an image of this computer, so there is one for as long as the plan is open."""
    from core.api.local.attachments import read_attachments

    documents = screen.shared.backend().documents
    before = await documents.state(environment)
    text = change(current_text(before) or before.text)
    attachments = await read_attachments(text, None)
    show_wait("storing the image")
    is_deployed = False
    try:
        await documents.save(text, base=before.version, attachments=attachments)
        is_deployed = await deploy_from_plan(screen, environment)
    finally:
        if not is_deployed:
            await put_back(documents, before)
    return is_deployed
