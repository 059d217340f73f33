"""Types `:` commands in tests, and waits for the tables that they open."""

from __future__ import annotations

from tests.tui.driving import Driven
from tests.tui.objects.tables import last_query


async def command(driven: Driven, text: str) -> None:
    await driven.until(lambda: driven.main.contexts.settled)
    await driven.press("colon", *text, "enter")


async def shows(driven: Driven, resource: str, *namespaces: str) -> None:
    """Wait until this table is read."""

    def is_read() -> bool:
        query = last_query(driven.fake) if driven.fake.live.called("listing") else None
        return query is not None and (query.resource, query.namespaces) == (resource, namespaces)

    await driven.until(is_read)
