"""Background work of widgets that are closing."""

from __future__ import annotations

import asyncio

import pytest
from textual.app import App, ComposeResult
from textual.containers import Vertical
from textual.widgets import Static
from textual.worker import WorkerFailed

from tui.widgets.background_work import repeat, start_worker


class Box(App[None]):
    """An app whose worker queries a child widget."""

    def __init__(self) -> None:
        super().__init__()
        self.released = asyncio.Event()

    def compose(self) -> ComposeResult:
        with Vertical():
            yield Static("part")

    async def query_missing(self) -> None:
        await self.released.wait()
        self.query_one(Vertical).query_one("#missing")


async def test_a_worker_ignores_missing_children_of_a_closing_widget() -> None:
    app = Box()
    async with app.run_test() as pilot:
        start_worker(app.query_one(Vertical), app.query_missing, "query")
        await app.query_one(Vertical).remove_children()
        app.released.set()
        await app.workers.wait_for_complete()
        await pilot.pause()
        assert app.is_running


async def test_a_worker_of_a_removed_widget_ends_silently() -> None:
    app = Box()
    async with app.run_test() as pilot:
        box = app.query_one(Vertical)
        start_worker(box, app.query_missing, "query")
        await pilot.pause()
        going = box.remove()
        app.released.set()
        await going
        await pilot.pause()
        assert app.is_running


async def test_a_worker_that_queries_a_nonexistent_widget_fails() -> None:
    app = Box()
    with pytest.raises(WorkerFailed):
        async with app.run_test():
            start_worker(app.query_one(Vertical), app.query_missing, "query")
            app.released.set()
            await app.workers.wait_for_complete()


async def test_a_timer_of_a_closing_widget_does_nothing() -> None:
    app, tried = Box(), asyncio.Event()

    def show() -> None:
        tried.set()
        app.query_one(Vertical).query_one("#missing")

    async with app.run_test() as pilot:
        await app.query_one(Vertical).remove_children()
        repeat(app.query_one(Vertical), 0.01, show)
        await tried.wait()
        await pilot.pause()
        assert app.is_running
