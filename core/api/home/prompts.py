"""Questions that the backend may ask the user during a call."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Collection, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from core.api.home.losses import Loss


Passphrase = Callable[[], Awaitable[str]]
"""Gets the passphrase of a file; it is called only after the checks that need none."""


@dataclass(frozen=True, slots=True)
class Prompts:
    """How to ask a user at a terminal."""

    secret: Callable[[str], Awaitable[str]]
    """Asks a question with a hidden answer, such as the passphrase of a login key."""
    losses: Callable[[Sequence[Loss]], Awaitable[Collection[str]]]
    """Asks to accept losses; returns the names that were typed."""


@dataclass(frozen=True, slots=True)
class GivenPassphrase:
    """A `Passphrase` that the user has named. For a scheduled backup, the document's takes the place of any other."""

    read: Passphrase

    async def __call__(self) -> str:
        return await self.read()


def known_passphrase(text: str) -> Passphrase:
    """A passphrase for which nobody is asked; "" if there is none."""

    async def passphrase() -> str:
        return text

    return GivenPassphrase(passphrase) if text else passphrase
