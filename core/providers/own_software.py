"""Checks a machine's existing container software, which a deployment must neither remove nor displace."""

from __future__ import annotations

import json
from typing import Any

from core.machines.observed import HostFacts
from core.support.errors import Refusal

DOCKER_CE = "docker-ce"
"""Docker's own engine, which a Docker host uses in place of the distribution's."""

_OF_DOCKER = frozenset({DOCKER_CE, "docker-ce-cli", "docker-ce-rootless-extras", "containerd.io"})
"""Docker's own packages.

They conflict with the distribution's docker.io or containerd, and a node's containerd would displace theirs.
"""

_OF_OTHERS = frozenset({"moby-engine", "moby-cli", "moby-containerd", "podman-docker", "snap:docker"})

_DATA_SETTINGS: dict[str, Any] = {
    "data-root": "/var/lib/docker",
    "graph": "/var/lib/docker",
    "storage-driver": "overlay2",
    "userns-remap": "",
    "containerd-snapshotter": False,
}
"""The settings of daemon.json that decide where an engine finds containers and volumes, with their defaults."""


def check_packages(name: str, facts: HostFacts, *, is_node: bool) -> None:
    """Raises `Refusal` if the machine has container software that ours would remove or displace."""
    uses_docker_ce = not is_node and DOCKER_CE in facts.container_packages
    if in_the_way := facts.container_packages & (_OF_OTHERS if uses_docker_ce else _OF_OTHERS | _OF_DOCKER):
        ours = "a node's container runtime" if is_node else "a Docker host's engine"
        what = f"it has {', '.join(sorted(in_the_way))}, which cannot be used beside {ours}"
        raise Refusal(what, where=name, fix="use another machine, or uninstall that if nothing needs it")


def check_engine_settings(name: str, facts: HostFacts) -> None:
    """Raises `Refusal` if Docker would no longer find its data with our daemon.json."""
    settings = _read_settings(facts.docker_settings)
    changed = [key for key, default in _DATA_SETTINGS.items() if (settings.get(key) or default) != default]
    if changed:
        what = f"/etc/docker/daemon.json sets {', '.join(changed)}; a deployment replaces the file"
        mount = "stop Docker, mount that directory at /var/lib/docker and drop the setting; or "
        fix = f"{mount if changed == ['data-root'] else ''}use another machine"
        raise Refusal(f"{what}, and Docker would not find its containers and volumes", where=name, fix=fix)


def _read_settings(content: bytes) -> dict[str, Any]:
    """The settings of a daemon.json, including its `features`.

    A malformed file counts as setting all that it mentions.
    """
    try:
        settings = json.loads(content or "{}")
        return {**settings, **(settings.get("features") or {})}
    except (ValueError, TypeError, AttributeError):
        return {key: True for key in _DATA_SETTINGS if f'"{key}"'.encode() in content}
