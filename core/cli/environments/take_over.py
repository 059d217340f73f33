"""Machines that belong to another environment are taken over only by name."""

from __future__ import annotations

from collections.abc import Collection
from typing import TYPE_CHECKING

import click

from core.api.home.losses import CONSENT_NOT_REQUIRED, Consent
from core.api.home.ownership import AlreadyOwned
from core.cli.output import say
from core.cli.prompts import ask, at_terminal

if TYPE_CHECKING:
    from core.api.backend import BackendApi
    from core.api.home.foreground import Outcome
    from core.api.home.printer import Printer

take_over_option = click.option(
    "--take-over",
    metavar="NAME",
    multiple=True,
    help="Use this machine although it belongs to somebody else, which stops everything else on it; or this context "
    "although it points to another cluster.",
)


async def deploy_asking(
    backend: BackendApi,
    environment: str,
    take_over: Collection[str],
    out: Printer,
    consent: Consent = CONSENT_NOT_REQUIRED,
    *,
    only: Collection[str] = (),
    planned: Collection[str] | None = None,
) -> Outcome:
    """Deploy; at a terminal, ask for the names of machines to take over.

    Raises:
        AlreadyOwned: machines belong to somebody else, and were not named.
    """
    try:
        return await backend.foreground.deploy(environment, out, take_over, consent, only, planned=planned)
    except AlreadyOwned as refused:
        if not at_terminal():
            raise
        say(str(refused), err=True)
        names = " ".join(refused.owners)
        typed = await ask(f"Type the names to take them over ({names}): ")
        if not refused.owners.keys() <= {*typed.replace(",", " ").split()}:
            raise
        return await backend.foreground.deploy(environment, out, [*take_over, *refused.owners], consent, only)
