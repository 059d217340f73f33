"""Edits and deploys drafts, and resolves their conflicts with later deployments and with other users' drafts."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from core.api.home.documents import DocumentState, SavedDraft
from core.model.parsing.document_merge import merge_documents
from tui.actions.deploying import Deployment, current_text
from tui.dialogs.question import Question
from tui.state.console_actions import Offer
from tui.widgets.conflict import Conflict, difference
from tui.widgets.messages import Notice
from tui.widgets.text import Tone

if TYPE_CHECKING:
    from tui.actions.main_view import MainView
    from tui.documents.conflict_screen import Resolution


async def resolve_stale_draft(screen: MainView, environment: str) -> bool:
    """Let the user resolve a draft that changes the same fields as a later deployment.

    Returns True if there is no such conflict, or if the draft was rebased or discarded.
    """
    state = await screen.shared.backend().documents.state(environment)
    return current_text(state) is not None or await _compare_with_deployed(screen, state)


async def _compare_with_deployed(screen: MainView, state: DocumentState) -> bool:
    documents, environment = screen.shared.backend().documents, state.environment
    mine, theirs = state.draft or "", state.deployed or ""
    message = (
        f"The draft of {environment} is based on version {state.base}, but version {state.version} has been deployed "
        "since. Compare both before you continue."
    )
    sides = _with_collisions(
        Conflict(f"{environment}: the draft is stale", message, state.base_text or "", mine, theirs,
              "Changes in your draft", "Changes deployed since")
    )  # fmt: skip
    resolution = await _ask_resolution(screen, sides, ("merge", "mine", "theirs"), discards_own=True)
    if resolution == "merge":
        await _merge(screen, environment, sides, state.version)
    elif resolution == "mine":
        await documents.save(mine, base=state.version)
    elif resolution == "theirs":
        await documents.discard(environment)
        screen.action_retry()
    return resolution in ("mine", "theirs")


async def show_draft(screen: MainView, offer: Offer) -> None:
    """Show the changes in the draft; if several users have drafts, let the user choose one.

    The user's own stale draft is shown next to the changes deployed since, which it would otherwise seem to revert.
    """
    environment = offer.selection.environment.environment
    state = await screen.shared.backend().documents.state(environment)
    other_draft = None
    if state.others:
        author = await _choose_author(screen, state)
        if author is None:
            return
        other_draft = next((draft for draft in state.others if draft.author == author), None)
    if other_draft is None and state.stale:
        await _compare_with_deployed(screen, state)
    elif other_draft is None:
        _show(screen, state)
    else:
        await _compare_with_other(screen, state, other_draft)


async def _choose_author(screen: MainView, state: DocumentState) -> str | None:
    """Let the user choose a draft: returns its author, "" for the draft that would be deployed."""
    from tui.dialogs.choose import Choice, ChooseScreen

    choices = [Choice(draft.author, draft.author, f"based on version {draft.base}") for draft in state.others]
    if state.draft is not None:
        author = "yours" if state.own else state.author
        choices.insert(0, Choice("", author, f"based on version {state.base}"))
    title = f"Drafts of {state.environment} (deployed: version {state.version})"
    chosen = await screen.app.push_screen_wait(ChooseScreen(screen.shared, title, choices))
    return chosen[0] if chosen else None


def _show(screen: MainView, state: DocumentState) -> None:
    from tui.dialogs.text import TextScreen

    async def read() -> str:
        current = await screen.shared.backend().documents.state(state.environment)
        heading = f"draft of {current.author}, based on version {current.base}"
        return "\n".join([heading, "", difference(current.deployed or "", current.draft or "")])

    screen.app.push_screen(TextScreen(screen.shared, f"draft of {state.environment}", read, "diff"))


async def _compare_with_other(screen: MainView, state: DocumentState, other_draft: SavedDraft) -> None:
    """Compare another user's draft with the user's own or the deployed document, and offer to adopt or merge it."""
    environment, mine = state.environment, state.text
    has_own = state.draft is not None and state.own
    message = (
        f"This draft of {other_draft.author} is based on version {other_draft.base}; "
        f"version {state.version} is deployed. "
        f"If you adopt or merge it, the result becomes your draft; {other_draft.author}'s draft does not change. "
        f"An owner removes it with `gondolier drafts {environment} {other_draft.author} --drop`."
    )
    title = f"{environment}: the draft of {other_draft.author}"
    sides = _with_collisions(
        Conflict(title, message, other_draft.ancestor or "", mine, other_draft.text,
              "Changes in your draft" if has_own else "Changes deployed since", f"Changes by {other_draft.author}")
    )  # fmt: skip
    resolution = await _ask_resolution(screen, sides, ("merge", "theirs"), discards_own=has_own)
    base = other_draft.base if state.base is None else min(other_draft.base, state.base)
    if resolution == "merge":
        await _merge(screen, environment, sides, base)
    elif resolution == "theirs":
        await screen.shared.backend().documents.save(other_draft.text, base=other_draft.base)
        screen.action_retry()
        key = screen.shared.key("action.plan", "P")
        screen.show_notice(
            Notice(
                f"{environment}: copied the draft of {other_draft.author} to yours; press {key} for the plan", "ready"
            )
        )


def _with_collisions(sides: Conflict) -> Conflict:
    """Add the conflicting changes; without a recorded common version, every difference is one."""
    return replace(sides, collisions=merge_documents(sides.base, sides.mine, sides.theirs).collisions)


async def _ask_resolution(
    screen: MainView, sides: Conflict, resolutions: tuple[Resolution, ...], *, discards_own: bool
) -> Resolution | None:
    """Let the user choose a resolution, with a confirmation if "theirs" discards the user's own draft."""
    from tui.dialogs.confirm import ConfirmScreen
    from tui.documents.conflict_screen import ConflictScreen

    resolution = await screen.app.push_screen_wait(ConflictScreen(screen.shared, sides, resolutions))
    if resolution != "theirs" or not discards_own:
        return resolution
    question = Question(
        "Use theirs?", [("Your own draft will be discarded.", "warn")], "Use theirs", defaults_to_no=True
    )
    return resolution if await screen.app.push_screen_wait(ConfirmScreen(screen.shared, question)) else None


async def _merge(screen: MainView, environment: str, sides: Conflict, base: int) -> None:
    """Open the form with both changes merged; for conflicts, which it lists, the user's own version is used."""
    merged = merge_documents(sides.base, sides.mine, sides.theirs)
    title = f"Merged document of {environment}"
    await open_form(screen, title, merged.text, base, notes=merged.collisions, original=sides.mine)


async def open_form(
    screen: MainView,
    title: str,
    text: str,
    base: int | None,
    *,
    notes: Sequence[str] = (),
    original: str | None = None,
    file: Path | None = None,
) -> None:
    """Edit this text in a form, save it as the draft, and show the plan if the user wants to.

    `base` is the deployed version that the text is based on; the form marks differences from `original` as changes.
    """
    from tui.documents.document_screen import DocumentScreen

    result = await screen.app.push_screen_wait(
        DocumentScreen(screen.shared, title, text, base, notes=notes, original=original, file=file)
    )
    if result is None:
        return
    name, next_step = result
    await show_saved_draft(screen, name, "draft saved", next_step == "plan")


async def show_saved_draft(screen: MainView, environment: str, message: str, plan: bool, hint: str = "") -> None:
    """Show the plan of a new draft if requested; then the message, unless it is deployed there, and the hint."""
    screen.action_retry()
    screen.select_environment(environment)
    if not (plan and await deploy_from_plan(screen, environment)):
        key = screen.shared.key("action.plan", "P")
        screen.show_notice(Notice(f"{environment}: {message}; press {key} for the plan{hint and f'; {hint}'}", "ready"))
    elif hint:
        screen.show_notice(Notice(hint, "ready"))


async def agrees_with_draft(screen: MainView, environment: str, change: Callable[[str], str], what: str) -> bool:
    """Whether the draft has nothing but a change of `what`, or the user wants its other changes planned with it."""
    from tui.dialogs.confirm import ConfirmScreen

    if not await resolve_stale_draft(screen, environment):
        return False
    state = await screen.shared.backend().documents.state(environment)
    is_alone = change(state.text) == change(state.deployed or state.text)
    return is_alone or await screen.app.push_screen_wait(ConfirmScreen(screen.shared, _joining(environment, what)))


def _joining(environment: str, change: str) -> Question:
    sentences: list[tuple[str, Tone]] = [
        (f"Your draft has other changes. They would be deployed together with {change}.", "warn"),
        ("The plan shows them all. To keep them apart, first deploy or discard the draft.", "text"),
    ]
    return Question(f"Plan it with the draft of {environment}?", sentences, "Show the plan")


async def deploy_from_plan(screen: MainView, environment: str, change: Callable[[str], str] = str) -> bool:
    """Show the plan of the document, after a `change` that is kept only if the user deploys it; returns whether so."""
    from tui.runs.plan_screen import PlanScreen

    if not await resolve_stale_draft(screen, environment):
        return False
    deployment = Deployment(screen, environment, change)
    is_wanted = await screen.app.push_screen_wait(PlanScreen(screen.shared, environment, deployment.plan))
    return bool(is_wanted) and await deployment.start()
