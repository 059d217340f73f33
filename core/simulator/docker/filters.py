"""Filters of lists. An entry must match any value of each filter, and all filters."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Mapping
from typing import TypeVar

from core.simulator.docker.errors import EngineError
from core.simulator.docker.events import has_label
from core.simulator.docker.images import familiar_name
from core.simulator.docker.records import DockerContainer, DockerVolume, Image, Network

Filters = Mapping[str, list[str]]
Record = TypeVar("Record")
Tests = Mapping[str, Callable[[Record, str], bool]]


def read_filters(text: str | None) -> Filters:
    """Parse the query's `filters`: lists of values, or mappings from old clients. Raises `EngineError`."""
    try:
        document = json.loads(text or "{}")
        return {name: [str(value) for value in values] for name, values in document.items()}
    except (ValueError, TypeError, AttributeError) as error:
        raise EngineError(400, f"invalid filters: {error}") from error


def matches(record: Record, filters: Filters, tests: Tests[Record]) -> bool:
    """Whether an object matches the filters. Raises `EngineError` for an unknown filter."""
    for name in filters:
        if name not in tests:
            raise EngineError(400, f"invalid filter '{name}'")
    return all(any(tests[name](record, value) for value in values) for name, values in filters.items() if values)


CONTAINER: Tests[DockerContainer] = {
    "id": lambda container, value: container.id.startswith(value),
    "name": lambda container, value: re.search(value, f"/{container.name}") is not None,
    "label": lambda container, value: has_label(container.labels, value),
    "status": lambda container, value: container.state == value,
    "exited": lambda container, value: container.state == "exited" and str(container.last.code) == value,
    "ancestor": lambda container, value: (
        familiar_name(container.reference) == familiar_name(value) or container.image.startswith(value)
    ),
    "network": lambda container, value: value in container.endpoints,
    "volume": lambda container, value: value in container.volumes.values(),
}

IMAGE: Tests[Image] = {
    "reference": lambda image, value: (
        any(re.fullmatch(value.replace("*", ".*"), tag) for tag in image.tags) or familiar_name(value) in image.tags
    ),
    "dangling": lambda image, value: (value in ("1", "true")) == (not image.tags),
    "label": lambda image, value: False,
}

NETWORK: Tests[Network] = {
    "id": lambda network, value: network.id.startswith(value),
    "name": lambda network, value: re.search(value, network.name) is not None,
    "label": lambda network, value: has_label(network.labels, value),
    "driver": lambda network, value: network.driver == value,
}

VOLUME: Tests[DockerVolume] = {
    "name": lambda volume, value: re.search(value, volume.name) is not None,
    "label": lambda volume, value: has_label(volume.labels, value),
}
