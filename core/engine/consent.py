"""Consent to data loss: every loss is accepted by name, and checked before the run and again before its step."""

from __future__ import annotations

import asyncio
import shlex
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace

from core.engine.step import Loss, Step
from core.support.errors import Refusal, Trouble

LOSS_PROBE_TIMEOUT = 60.0
"""Seconds after which a step's losses count as unknown."""

WRITES_SINCE = "writes since"
"""Begins the text of a roll-back's loss."""


class NotAccepted(Refusal):
    """Something would be lost permanently, and the user has not accepted that."""

    losses: tuple[Loss, ...] = ()
    """All that the refused command would lose, so that a front end can ask for their names."""


@dataclass(frozen=True, slots=True)
class Consent:
    """The `names` of the losses that a user accepts; `planned` are the losses that were known before the run."""

    names: frozenset[str] = frozenset()
    planned: tuple[Loss, ...] = ()
    to_destroy: bool = False

    def missing(self, losses: Sequence[Loss]) -> list[Loss]:
        """The losses that are not allowed; accepting a loss by name also accepts the losses nested in it."""
        accepted = [loss for loss in (*self.planned, *losses) if loss.name in self.names]
        missing = [loss for loss in losses if loss.name not in self.names and not _is_nested(loss, accepted)]
        return [] if self.to_destroy else missing


NOTHING_ACCEPTED = Consent()

DESTRUCTION = Consent(to_destroy=True)
"""Whoever names an environment to destroy it accepts all that is lost with it."""


def require_consent(environment: str, losses: Sequence[Loss], offered: Consent) -> Consent:
    """The consent for a run that has these losses.

    Raises:
        NotAccepted: with every loss that is missing.
    """
    consent = replace(offered, planned=(*offered.planned, *losses))
    if missing := consent.missing(losses):
        lines = ["these losses were not accepted:", *(f"  {line}" for line in loss_lines(missing))]
        raise not_accepted(environment, "\n".join([*lines, "nothing was changed"]), losses)
    return consent


def not_accepted(environment: str, what: str, losses: Sequence[Loss]) -> NotAccepted:
    """A refusal with the options that accept all these losses."""
    refusal = NotAccepted(
        what, where=environment, fix=f"to continue, repeat the command with `{accepting_options(losses)}`"
    )
    refusal.losses = tuple(losses)
    return refusal


def unique_losses(losses: Iterable[Loss]) -> list[Loss]:
    """Each loss once, sorted so that nested losses follow their parent."""
    return sorted({loss.name: loss for loss in losses}.values(), key=lambda loss: loss.name.split("/"))


def names_to_accept(losses: Sequence[Loss]) -> list[str]:
    """The fewest names that accept all these losses."""
    return [loss.name for loss in unique_losses(losses) if not _is_nested(loss, losses)]


def _is_nested(loss: Loss, candidates: Iterable[Loss]) -> bool:
    # Claims and volumes contain nothing: "alpha/shop/secret/token" is not part of a claim called "secret".
    return any(
        loss.name.startswith(f"{parent.name}/") for parent in candidates if parent.kind not in ("claim", "volume")
    )


def accepting_options(losses: Sequence[Loss]) -> str:
    """The options of a command that accept these losses."""
    return shlex.join(word for name in names_to_accept(losses) for word in ("--accept-loss", name))


def loss_lines(losses: Iterable[Loss]) -> list[str]:
    """A line for each loss, with the name that accepts it."""
    return [f"{loss.name}: {loss.text}" for loss in unique_losses(losses)]


async def losses_of(step: Step) -> tuple[Loss, ...]:
    """What applying a step would lose; if that cannot be determined, an unknown loss named after the step."""
    if step.losses is None:
        return ()
    try:
        async with asyncio.timeout(min(LOSS_PROBE_TIMEOUT, step.deadline / 2)):
            return tuple(await step.losses())
    except (Trouble, OSError) as error:
        return (unknown_loss(step, str(error) or "no answer"),)


def unknown_loss(step: Step, reason: str) -> Loss:
    """A placeholder for the losses of a step that cannot determine them."""
    return Loss("unknown", step.id, f'what "{step.title}" would lose is unknown: {reason}')


def fate(losses: Iterable[Loss]) -> str:
    """What happens to these, for a heading."""
    fates = ("closed" if loss.kind == "port" else "lost for good" for loss in losses)
    return " or ".join(sorted(set(fates)))
