"""The options and the questions with which a user accepts losses."""

from __future__ import annotations

from collections.abc import Sequence

import click

from core.api.home.losses import Loss, loss_lines, names_to_accept
from core.cli.output import say
from core.cli.prompts import ask

accept_loss_option = click.option(
    "--accept-loss",
    "accepted",
    metavar="NAME",
    multiple=True,
    help="Accept the loss with this name, as the plan lists it.",
)


async def ask_losses(losses: Sequence[Loss]) -> list[str]:
    """Show the losses and ask for their names; returns those that were typed before the first wrong answer."""
    say("\n".join(["This will be lost for good:", *(f"  {line}" for line in loss_lines(losses))]), err=True)
    typed = []
    for name in names_to_accept(losses):
        if (await ask(f"Type {name} to accept its loss: ")).strip() != name:
            break
        typed.append(name)
    return typed
