"""The releases of Gondolier that a client and its server run; each names its own in a header."""

from __future__ import annotations

import re
from functools import cache

HEADER = "Gondolier-Version"

FIRST = "0.3.0"
"""The first release with a server, and the only one that does not name itself."""

OLDEST_CLIENT = "0.3.0"
"""The oldest client release that a server accepts.

Raise it when answers change so that an earlier client would misread them, but never above the last release.
"""


@cache
def own_version() -> str:
    from importlib.metadata import version

    return version("gondolier")


def is_older(first: str, second: str) -> bool:
    """Whether `first` is older than `second` by major and minor version; a patch release does not change the API."""
    return _numbers(first) < _numbers(second)


def _numbers(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"[0-9]{1,9}", version)[:2]]


def describe_difference(server: str) -> str:
    """A hint that says whether to upgrade the server or this computer; "" if neither needs it."""
    own = own_version()
    behind = "the server" if is_older(server, own) else "this computer" if is_older(own, server) else ""
    return f"the server has Gondolier {server} and this computer {own}, so upgrade {behind}" if behind else ""
