"""Refuses requests for values that exist only once a cluster is deployed."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from core.support.errors import Refusal, Unknown


@contextmanager
def requiring_deployment(cluster: str) -> Iterator[None]:
    """Turn a value that is unknown before the deployment into a refusal."""
    try:
        yield
    except Unknown as unknown:
        message = f"{unknown} is not known yet"
        raise Refusal(message, where=cluster, fix="deploy the environment") from unknown
