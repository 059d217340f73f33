"""Records a block of code as an entry of the journal."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Iterator
from contextlib import asynccontextmanager, contextmanager

from core.api.objects import Target
from core.api.operations import Result
from core.operations.home import JournalWriter, NewEntry
from core.support.errors import Trouble


class OpenEntry:
    """The entry of an operation that is still running; `text` is its result, `errors` are the errors so far."""

    def __init__(self) -> None:
        self.id = 0
        self.text = ""
        self.errors: list[str] = []
        self.cancelled = False

    @property
    def ending(self) -> tuple[Result, str, str]:
        """The result, text and error with which the entry would end now."""
        result: Result = "cancelled" if self.cancelled else "failed" if self.errors else "succeeded"
        return result, self.text, "\n".join(self.errors)

    @contextmanager
    def tracking_errors(self) -> Iterator[None]:
        """Note an error or a cancellation of the block, and pass it on."""
        try:
            yield
        except Exception as error:
            self.errors.append(_describe_error(error))
            self.cancelled = False
            raise
        except BaseException:
            self.cancelled = True
            raise


def entry_for(action: str, target: Target, command: str = "") -> NewEntry:
    """The entry of an action on one object."""
    return NewEntry(action, target.cluster.environment, target.cluster.cluster, str(target), command)


@asynccontextmanager
async def recording(journal: JournalWriter, new: NewEntry) -> AsyncIterator[OpenEntry]:
    """Record a block as an entry, which fails if the block raises or adds errors."""
    # Both writes are shielded, so that a cancellation never leaves an entry running.
    beginning, entry = asyncio.ensure_future(journal.begin(new)), OpenEntry()
    try:
        with entry.tracking_errors():
            entry.id = await asyncio.shield(beginning)
            yield entry
    finally:
        await asyncio.shield(_end(journal, beginning, entry))


async def _end(journal: JournalWriter, beginning: Awaitable[int], entry: OpenEntry) -> None:
    await journal.end(await beginning, *entry.ending)


def _describe_error(error: Exception) -> str:
    return str(error) if isinstance(error, Trouble) else f"{type(error).__name__}: {error}"
