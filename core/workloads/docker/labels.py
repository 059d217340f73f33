"""The labels of a Docker host's containers, networks and volumes, which alone determine their owner.

Names and filters are no proof: before an object is changed or removed, its own labels are checked.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

ENVIRONMENT = "gondolier.io/environment"
HOST = "gondolier.io/host"
APPLICATION = "gondolier.io/application"
DIGEST = "gondolier.io/declared"
IMAGE = "gondolier.io/image"
"""The image as the document names it, if the container has it by its digest."""

LIVENESS = "gondolier.io/liveness"
"""The declared liveness probe, for `core/agent/liveness.py`."""

JOB = "gondolier.io/job"
"""APPLICATION.JOB on the container of a run, which has no label `APPLICATION`; see `core/agent/jobs.py`."""

ALLOCATED = "gondolier.io/allocated"
"""The host ports allocated to a container, such as `8080:80/tcp`, separated by commas."""

LISTENS = "gondolier.io/listens"
"""The port that accepts connections once the container is ready; containers of earlier releases lack it."""

PREVIOUS, CANDIDATE = "_previous", "_next"
"""The endings of the names of containers that stand aside during a replacement; no application's name has "_"."""

NETWORK = "gondolier"
"""Gondolier's own network on each host: on Docker's default bridge, containers get a new address at every start."""

LEGACY_SUBNET = "172.29.240.0/24"
"""The subnet of networks that older versions created without labels."""


@dataclass(frozen=True, slots=True)
class Owner:
    """A Docker host of an environment."""

    environment: str
    host: str

    @property
    def labels(self) -> dict[str, str]:
        """The labels of all objects created for this host."""
        return {ENVIRONMENT: self.environment, HOST: self.host}

    def owns(self, labels: Mapping[str, str] | None) -> bool:
        """Whether an object with these labels was created for this host."""
        return labels is not None and labels.get(HOST) == self.host and belongs_to(self.environment, labels)


def belongs_to(environment: str, labels: Mapping[str, str]) -> bool:
    """Whether an object with these labels was created for a host of the environment.

    Older versions labelled containers only with the host's name, and Docker cannot add labels later. That their
    machine belongs to this environment was checked when it was connected.
    """
    return HOST in labels and labels.get(ENVIRONMENT, environment) == environment
