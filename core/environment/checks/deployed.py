"""Values that exist only in a deployed cluster."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from core.machines.steps import Unknown
from core.support.errors import Refusal


@contextmanager
def requiring_deployment(cluster: str) -> Iterator[None]:
    """Turn a value that is unknown before the deployment into a refusal."""
    try:
        yield
    except Unknown as unknown:
        what = f"{unknown} is not known yet"
        raise Refusal(what, where=cluster, fix="deploy the environment") from unknown
