"""Machines that belong to another environment are taken over only by name."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Collection
from functools import partial
from typing import TYPE_CHECKING

import click

from core.api.home.losses import Consent
from core.api.home.ownership import AlreadyOwned
from core.cli.consent import with_consent
from core.cli.output import say
from core.cli.prompts import ask, at_terminal

if TYPE_CHECKING:
    from core.api.home.foreground import Outcome

take_over_option = click.option(
    "--take-over",
    metavar="NAME",
    multiple=True,
    help="Use this machine although it belongs to somebody else, which stops everything else on it; or this context "
    "although it points to another cluster.",
)


async def deploy_asking(
    take_over: Collection[str],
    accepted: Collection[str],
    deploy: Callable[[Collection[str], Consent], Awaitable[Outcome]],
) -> Outcome:
    """Deploy; at a terminal, ask for the names of machines to take over, and of losses.

    Raises:
        AlreadyOwned: machines belong to somebody else, and were not named.
    """
    try:
        return await with_consent(accepted, partial(deploy, take_over))
    except AlreadyOwned as refused:
        if not at_terminal():
            raise
        say(str(refused), err=True)
        names = " ".join(refused.owners)
        typed = await ask(f"Type the names to take them over ({names}): ")
        if not refused.owners.keys() <= {*typed.replace(",", " ").split()}:
            raise
        return await with_consent(accepted, partial(deploy, [*take_over, *refused.owners]))
