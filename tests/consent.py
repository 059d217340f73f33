"""For tests whose subject is not consent: repeats a command with the options that its refusal prints."""

from __future__ import annotations

import re
import shlex
from collections.abc import Awaitable, Callable
from typing import Any, TypeVar

from core.engine.consent import NotAccepted, names_to_accept

Result = TypeVar("Result")


def printed_options(output: str) -> list[str]:
    advice = re.search(r"repeat the command with `(--accept-loss [^`]+)`", output)
    return shlex.split(advice[1]) if advice else []


def accepting_line(run: Callable[..., Result], *words: Any) -> Result:
    """The same where the last argument is the whole command line."""
    return accepting(lambda *options: run(*words[:-1], f"{words[-1]} {shlex.join(options)}".strip()))


def accepting(run: Callable[..., Result], *words: Any, **options: Any) -> Result:
    """`run` asserts the exit code, with the output in its message."""
    try:
        return run(*words, **options)
    except AssertionError as failure:
        if not (accepted := printed_options(str(failure))):
            raise
    return run(*words, *accepted, **options)


async def accepting_async(run: Callable[..., Awaitable[Result]], *words: Any, **options: Any) -> Result:
    try:
        return await run(*words, **options)
    except AssertionError as failure:
        if not (accepted := printed_options(str(failure))):
            raise
    return await run(*words, *accepted, **options)


async def consenting(attempt: Callable[..., Awaitable[Result]]) -> Result:
    """The same for a call of the backend, which takes the accepted names."""
    try:
        return await attempt(())
    except NotAccepted as refusal:
        return await attempt(names_to_accept(refusal.losses))
