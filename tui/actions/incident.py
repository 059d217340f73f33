"""Saves an incident bundle."""

from __future__ import annotations

from typing import TYPE_CHECKING

from tui.state.console_actions import Offer
from tui.terminal.saving import save
from tui.widgets.messages import Notice

if TYPE_CHECKING:
    from tui.actions.main_view import MainView


async def save_incident(screen: MainView, offer: Offer) -> None:
    """Write everything about the object or the namespace to one file."""
    target = offer.selection.objects[0]
    screen.show_notice(Notice(f"collecting what is known about {target}", "working"))
    report = await screen.shared.backend().incidents.report(target)
    path = save(f"incident-{target.kind.kind}-{target.name}", "md", screen.shared.clock(), report.text.splitlines())
    screen.show_notice(Notice(f"saved in {path}. {report.caveat}", "ready" if report.secrets_read else "degraded"))
