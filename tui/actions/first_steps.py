"""The actions of the first screen, each of which creates a first cluster."""

from __future__ import annotations

from typing import TYPE_CHECKING

from tui.actions.drafts import open_form
from tui.actions.new_environment import new
from tui.widgets.background_work import show_wait

if TYPE_CHECKING:
    from tui.actions.main_view import MainView

_DEMO, _LOCAL = "demo", "lab"


async def start_demo(screen: MainView) -> None:
    """Deploy the sample document on simulated machines, and follow the run."""
    api = screen.shared.backend()
    show_wait(f"{_DEMO}: starting the run", can_cancel=False)
    await api.documents.save(await api.documents.sample(_DEMO))
    await api.runs.deploy(_DEMO)
    screen.action_retry()
    await screen.show_run(_DEMO)


async def start_local(screen: MainView) -> None:
    """Edit a document for a cluster on this computer."""
    text = await screen.shared.backend().documents.sample(_LOCAL, "nspawn", protected=True)
    await open_form(screen, "A cluster on this computer", text, None)


FIRST_STEPS = {"demo": start_demo, "local": start_local, "form": new}
"""The functions by the ids of the first screen."""
