"""The releases of Gondolier that a client and its server run; each names its own in a header."""

from __future__ import annotations

import re
from functools import cache

from core.support.errors import Refusal

HEADER = "Gondolier-Version"


@cache
def own_version() -> str:
    from importlib.metadata import version

    return version("gondolier")


def require_same_minor(*, client: str, server: str) -> None:
    """Raise `Refusal` unless both have the same minor version; a patch release does not change the API."""
    if _minor(client) != _minor(server):
        behind = "the server" if _minor(server) < _minor(client) else "this computer"
        raise Refusal(f"the server has Gondolier {server} and this computer {client}", fix=f"upgrade {behind}")


def _minor(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"[0-9]{1,9}", version)[:2]]
