"""The options and the questions with which a user accepts losses."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Collection, Sequence
from typing import TypeVar

import click

from core.api.home.losses import Consent, Loss, NotAccepted, fate, loss_lines, names_to_accept
from core.cli.output import say
from core.cli.prompts import ask, at_terminal

accept_loss_option = click.option(
    "--accept-loss",
    "accepted",
    metavar="NAME",
    multiple=True,
    help="Accept the loss with this name, as the plan lists it.",
)


Result = TypeVar("Result")


async def with_consent(accepted: Collection[str], attempt: Callable[[Consent], Awaitable[Result]]) -> Result:
    """Make an attempt; if its losses refuse it, ask a user at a terminal for their names, and repeat it.

    No other code knows of the terminal, so a script that gives the same names gets the same result.
    """
    consent = Consent(frozenset(accepted))
    try:
        return await attempt(consent)
    except NotAccepted as refusal:
        missing = consent.missing(refusal.losses)
        if not (missing and at_terminal() and await _are_typed(missing)):
            raise
    return await attempt(Consent(consent.names | {*names_to_accept(missing)}))


async def _are_typed(losses: Sequence[Loss]) -> bool:
    say("\n".join([f"This will be {fate(losses)}:", *(f"  {line}" for line in loss_lines(losses))]), err=True)
    for name in names_to_accept(losses):
        if (await ask(f"Type {name} to accept its loss: ")).strip() != name:
            return False
    return True
