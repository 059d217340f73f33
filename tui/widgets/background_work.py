"""Background work that ends with the widget it belongs to."""

from __future__ import annotations

from collections.abc import Callable, Coroutine, Iterator
from contextlib import contextmanager
from typing import Any, cast

from textual.css.query import NoMatches
from textual.dom import DOMNode
from textual.worker import Worker

from tui.widgets.messages import ViewOpening


def start_worker(
    node: DOMNode, work: Callable[[], Coroutine[Any, Any, None]], group: str, *, exclusive: bool = True
) -> Worker[None]:
    """Start a worker; an exclusive one cancels older workers of its group.

    The coroutine is created only when the worker starts, so cancelling it earlier leaves nothing behind.
    """

    async def run_guarded() -> None:
        with _ignore_closing(node):
            await work()

    return node.run_worker(cast("Any", run_guarded), name=group, group=group, exclusive=exclusive)


def start_opening(
    node: DOMNode, work: Callable[[], Coroutine[Any, Any, None]], group: str, *, exclusive: bool = True
) -> None:
    """Start a worker that opens something for the user, who may already type for it."""
    worker = start_worker(node, work, group, exclusive=exclusive)
    node.post_message(ViewOpening(lambda: not worker.is_finished))


def repeat(node: DOMNode, seconds: float, show: Callable[[], object]) -> None:
    """Call `show` at this interval for as long as the node exists."""
    node.set_interval(seconds, _guard(node, show))


def run_later(node: DOMNode, seconds: float, show: Callable[[], object]) -> None:
    """Call `show` once after this delay, if the node still exists."""
    node.set_timer(seconds, _guard(node, show))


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
        if node.is_attached and node.children and not _is_closing(node):
            raise


def _is_closing(node: DOMNode) -> bool:
    """Whether the widget is being removed: Textual no longer displays it, though no style hides it."""
    return not node.display and node.styles.display != "none"
