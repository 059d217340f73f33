"""Background work that ends with the widget it belongs to."""

from __future__ import annotations

from collections.abc import Callable, Coroutine, Iterator
from contextlib import contextmanager, suppress
from typing import Any, cast

from textual.app import App
from textual.css.query import NoMatches
from textual.dom import DOMNode
from textual.worker import NoActiveWorker, Worker, get_current_worker

from tui.textual_internals import start_timer
from tui.widgets.key_strip import KeyStrip
from tui.widgets.messages import Notice, ViewOpening


def start_worker(
    node: DOMNode, work: Callable[[], Coroutine[Any, Any, None]], group: str, *, exclusive: bool = True
) -> Worker[None]:
    """Start a worker; an exclusive one cancels older workers of its group.

    The coroutine is created only when the worker starts, so cancelling it earlier leaves nothing behind.
    """

    async def run_guarded() -> None:
        try:
            with _ignore_closing(node):
                await work()
        finally:
            show_wait("")

    return node.run_worker(cast("Any", run_guarded), name=group, group=group, exclusive=exclusive)


def start_opening(node: DOMNode, work: Callable[[], Coroutine[Any, Any, None]], title: str, subject: str = "") -> None:
    """Start what the user asked for, unless it is in progress; the screen shows the title until it has ended.

    `subject` tells apart work of the same title. The user may already type for what it opens.
    """
    alike = (worker for worker in node.workers if worker.node is node and worker.name == title + subject)
    earlier = next((worker for worker in alike if not worker.is_finished), None)
    # Behind a page, the earlier work only waits for that page to close.
    if earlier is not None and node.screen is node.app.screen:
        node.post_message(Notice(f"{title} is already in progress", "unknown", lambda: not earlier.is_finished))
        return

    async def run_visibly() -> None:
        show_wait(title)
        await work()

    worker = start_worker(node, run_visibly, title + subject, exclusive=False)
    node.post_message(ViewOpening(lambda: not worker.is_finished))


def show_wait(text: str, *, can_cancel: bool = True) -> None:
    """Say what the calling worker waits for now; "" if it reports its progress elsewhere."""
    worker = get_current_worker()
    # The app counts as attached even after its last screen has closed.
    has_screen = worker.node.is_attached and worker.node.app.is_running
    for strip in worker.node.screen.children if has_screen else ():
        if isinstance(strip, KeyStrip):
            strip.show_wait(worker, text, worker.cancel if can_cancel else None)


def commit_to_work(app: App[Any]) -> None:
    """Let Escape no longer cancel the calling worker: the user has answered, and a change may be on its way."""
    with suppress(NoActiveWorker):
        worker = get_current_worker()
        for strip in (strip for screen in app.screen_stack for strip in screen.query_children(KeyStrip)):
            strip.keep_waiting(worker)


def repeat(node: DOMNode, seconds: float, show: Callable[[], object]) -> None:
    """Call `show` at this interval for as long as the node exists."""
    node.set_interval(seconds, _guard(node, show))


def run_later(node: DOMNode, seconds: float, show: Callable[[], object]) -> None:
    """Call `show` once after this delay, if the node still exists."""
    start_timer(node, seconds, _guard(node, show))


def _guard(node: DOMNode, show: Callable[[], object]) -> Callable[[], None]:
    def run_guarded() -> None:
        with _ignore_closing(node):
            show()

    return run_guarded


@contextmanager
def _ignore_closing(node: DOMNode) -> Iterator[None]:
    """Ignore missing children of a widget that is closing: they go a moment before its workers are cancelled."""
    try:
        yield
    except NoMatches:
        if node.is_attached and node.app.is_running and node.children and not _is_closing(node):
            raise


def _is_closing(node: DOMNode) -> bool:
    """Whether the widget is being removed: Textual no longer displays it, though no style hides it."""
    return not node.display and node.styles.display != "none"
