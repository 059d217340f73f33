"""`gondolier demo`: a sample environment on simulated machines."""

from __future__ import annotations

import sys
from collections.abc import Callable
from typing import TYPE_CHECKING

import click

from core.api.home.printer import Printer
from core.cli.environments.samples import DEMO
from core.cli.output import PlainPrinter, columns, say
from core.cli.running import WRONG_USAGE, run, run_here, stop

if TYPE_CHECKING:
    from core.api.home.foreground import Outcome
    from core.backend import Backend

ENVIRONMENT = "demo"
"""The name in the document."""


@click.command()
@click.option("--headless", is_flag=True, help="Print plain lines instead of opening the console.")
@click.pass_obj
def demo(open_console: Callable[[str], None] | None, headless: bool) -> None:
    """Deploy a sample cluster on simulated machines and watch it in the console.

    Nothing but files of yours and ports of this computer's loopback are used; `gondolier destroy demo` removes it.
    """
    if headless:
        run_here(_deploy, PlainPrinter())
    if open_console is None:
        stop(WRONG_USAGE, "the console is not available here; use `gondolier demo --headless`")
    if not (sys.stdin.isatty() and sys.stdout.isatty()):
        stop(WRONG_USAGE, "the console needs an interactive terminal; use `gondolier demo --headless`")
    run(_begin)
    open_console(ENVIRONMENT)


async def _deploy(backend: Backend, printer: Printer) -> Outcome:
    """Deploy here, and print the application's addresses."""
    from core.engine.lock import require_no_active_run

    require_no_active_run(backend.store, ENVIRONMENT)
    await _apply(backend)
    outcome = await backend.foreground.deploy(ENVIRONMENT, printer)
    if outcome.good:
        found = await backend.environments.endpoints(ENVIRONMENT)
        rows = [[each.application, f"{each.address}:{each.port}", each.scope] for each in found]
        for line in columns([["application", "address", "scope"], *rows]):
            say(line)
    return outcome


async def _begin(backend: Backend) -> None:
    """Start the deployment in the background, unless one is running."""
    from core.engine.lock import live_holder

    if live_holder(backend.store, ENVIRONMENT) is None:
        await _apply(backend)
        await backend.runs.deploy(ENVIRONMENT)


async def _apply(backend: Backend) -> None:
    """Save the sample as the draft, unless its deployment would be refused."""
    if backend.store.environments.get(ENVIRONMENT):
        backend.records.require_writable(ENVIRONMENT)
        backend.records.refuse_guarded("deploy", ENVIRONMENT, "")
    await backend.documents.apply(DEMO.read_text(encoding="utf-8"), str(DEMO))
