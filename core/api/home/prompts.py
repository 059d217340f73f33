"""Questions that the backend may ask the user during a call."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import dataclass

Passphrase = Callable[[], Awaitable[str]]
"""Gets the passphrase of a file; it is called only after the checks that need none."""

AskSecret = Callable[[str], Awaitable[str]]
"""Asks a user at a terminal, with a hidden answer, such as for the passphrase of a login key."""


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
