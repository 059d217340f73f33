"""Consent to data loss: which losses must be accepted by name, and the check before each step that causes one."""

from __future__ import annotations

import asyncio
import shlex
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from core.engine.step import Loss, Step
from core.support.errors import Refusal, Trouble

LOSS_PROBE_TIMEOUT = 60.0
"""Seconds after which a step's losses count as unknown."""

WRITES_SINCE = "writes since"
"""Begins the text of a roll-back's loss, which always needs consent."""

ANONYMOUS = "anonymous volume"
"""Begins the text of the loss of such a volume, which always needs consent too: no document shows that it is there."""

PASSWORD, LEFT_BEHIND = "the password", "data left behind"
"""Begin the texts of a login that would fail, and of a database that would start empty; no document shows these."""

_ALWAYS_ASKED = (WRITES_SINCE, ANONYMOUS, PASSWORD, LEFT_BEHIND)


class NotAccepted(Refusal):
    """Something would be lost permanently, and the user has not accepted that."""

    losses: tuple[Loss, ...] = ()
    """The losses of a restore or a recovery; those of other runs come from `RunsApi.losses`."""


@dataclass(frozen=True, slots=True)
class Consent:
    """The `names` of the losses that a user accepts; where consent is not `needed`, most losses are allowed.

    `planned` are the losses that were known before the run.
    """

    names: frozenset[str] = frozenset()
    needed: bool = False
    planned: tuple[Loss, ...] = ()

    def missing(self, losses: Sequence[Loss]) -> list[Loss]:
        """The losses that are not allowed; accepting a loss by name also accepts the losses nested in it."""
        asked = losses if self.needed else [loss for loss in losses if loss.text.startswith(_ALWAYS_ASKED)]
        accepted = [loss for loss in (*self.planned, *losses) if loss.name in self.names]
        return [loss for loss in asked if loss.name not in self.names and not _is_nested(loss, accepted)]


CONSENT_NOT_REQUIRED = Consent()
"""Every loss is allowed, except those that always need consent."""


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
