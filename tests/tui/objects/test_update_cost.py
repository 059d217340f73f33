"""Changed rows are painted without a layout of the screen, which costs several times as much."""

from __future__ import annotations

from unittest.mock import patch

import pytest

from core.api.tables import TableChanged
from tests.tui.conftest import Open
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.live_data import pod
from tests.tui.objects.tables import open_objects, row_names


@pytest.mark.usefixtures("live_objects")
async def test_new_rows_and_statuses_need_no_layout(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        await driven.press("home")
        with patch.object(driven.main, "_refresh_layout", wraps=driven.main._refresh_layout) as layout:
            fake.live.listings["pods"].coming.put_nowait(TableChanged((pod("a-first"),)))
            await driven.until(lambda: "a-first" in row_names(driven))
            driven.main.refresh_statuses()
            await driven.press("home")
        layout.assert_not_called()
