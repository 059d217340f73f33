"""The downtimes of runs, kept among the values so that earlier releases still open the database."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from core.store.deployments import Deployment
from core.store.store import Store

_KEY = "costs"


def save_downtime(store: Store, deployment: Deployment, downtimes: Sequence[Mapping[str, Any]]) -> None:
    """Store the figures of a run, if it has any."""
    if downtimes:
        store.values.set(deployment.environment, _owner(deployment), _KEY, downtimes)


def stored_downtime(store: Store, deployment: Deployment) -> list[dict[str, Any]]:
    """The figures of a run; none if it has measured nothing."""
    return list(store.values.get(deployment.environment, _owner(deployment), _KEY, ()))


def _owner(deployment: Deployment) -> str:
    """No component has a slash in its name."""
    return f"runs/{deployment.number}"
