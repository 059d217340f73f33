"""The generated passwords of applications, and the descriptions, stats and shells of a Docker host's containers."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from core.agent.common.quantities import cpu_text, memory_text
from core.api.status import UsageStatus
from tui.actions.main_view import MainView
from tui.actions.secret_values import show_values
from tui.dialogs.text import TextScreen
from tui.state.console_actions import Offer
from tui.terminal.handover import run_session
from tui.widgets.messages import Notice
from tui.widgets.text import aligned

_HEADER = ("APPLICATION", "CPU", "MEMORY", "LIMIT", "%MEM", "RECEIVED", "SENT", "PROCESSES")
_STATS_SECONDS = 5.0


async def passwords(screen: MainView, offer: Offer) -> None:
    """Show a generated password in the same way as the value of a Secret."""
    environment, place = offer.selection.environment.environment, offer.selection.place
    generated = await screen.shared.backend().applications.passwords(environment, place)
    if generated:
        await show_values(
            screen,
            offer.selection.environment.environment,
            place,
            {name: password.encode() for name, password in generated.items()},
        )
    else:
        screen.show_notice(Notice(f"no password has been generated for {place}", "unknown"))


async def stats(screen: MainView, offer: Offer) -> None:
    """Show the containers' resource usage, with regular updates."""
    environment, place = offer.selection.environment.environment, offer.selection.place

    async def read() -> str:
        return usage_text(await screen.shared.backend().applications.usage(environment, place))

    screen.app.push_screen(
        TextScreen(screen.shared, f"stats of {place}", read, interval=_STATS_SECONDS).at(
            offer.selection.environment.environment
        )
    )


async def describe(screen: MainView, offer: Offer) -> None:
    """Describe the containers, like `docker inspect`."""
    environment, place = offer.selection.environment.environment, offer.selection.place
    read = partial(screen.shared.backend().applications.describe, environment, place)
    screen.app.push_screen(TextScreen(screen.shared, f"containers of {place}", read, "describe").at(environment))


async def container_shell(screen: MainView, offer: Offer) -> None:
    """Open a shell in the container."""
    environment, place = offer.selection.environment.environment, offer.selection.place
    opening = screen.shared.backend().applications.shell(environment, place)
    status = await run_session(screen.app, opening, f"shell in {place}")
    result = "was closed" if status is None else f"ended with exit code {status}"
    hint = "; if it did not start, the image has no sh" if status in (126, 127) else ""
    screen.show_notice(Notice(f"the shell in {place} {result}{hint}", "ready" if status == 0 else "unknown"))


def usage_text(usages: Sequence[UsageStatus]) -> str:
    """A line for each container; one without a limit has the machine's memory as its limit."""
    return "\n".join(aligned([_HEADER, *map(_cells, usages)])) if usages else "there is no container"


def _cells(usage: UsageStatus) -> tuple[str, ...]:
    share = f"{usage.memory / usage.memory_limit:.0%}" if usage.memory_limit else "–"
    memory, limit, received, sent = map(memory_text, (usage.memory, usage.memory_limit, usage.received, usage.sent))
    return usage.application, cpu_text(usage.cpu), memory, limit, share, received, sent, str(usage.processes)
