"""What a node's container runtime knows of images and containers, by its client crictl."""

from __future__ import annotations

import json
import shlex
from collections.abc import Collection
from dataclasses import dataclass
from typing import Any

from core.machines.gauges import IMAGE_PULLS, run_watched
from core.machines.ssh.connection import Connection
from core.machines.ssh.errors import command_error, last_lines
from core.model.images.facts import ImageFacts, parse_facts
from core.model.schema.image_names import digest_among

_PULL_TIMEOUT = 540

_WITH_LOGIN = "# Pulls an image with the login on standard input\nCRICTL_CREDS=$(cat) && export CRICTL_CREDS && "
"""All users of a machine can read a command's arguments (cri-tools, cmd/crictl/image.go, the flag `creds`)."""


@dataclass(frozen=True, slots=True)
class Mount:
    """The directory `source` of a machine, which a container has at `path`."""

    path: str
    source: str


async def present_facts(connection: Connection, image: str) -> ImageFacts | None:
    """The facts of an image, None if the node does not have it. Raises `Trouble` if its runtime does not answer."""
    command = shlex.join(["crictl", "inspecti", "--output", "json", image])
    completed = await connection.run(command, check=False)
    if completed.status and "no such image" in completed.stderr:
        return None
    if completed.status:
        raise command_error(connection.name, command, completed)
    shown = json.loads(completed.stdout)
    digest = digest_among(shown["status"].get("repoDigests") or (), image)
    return parse_facts(shown["info"]["imageSpec"].get("config"), image, digest)


async def pull(connection: Connection, image: str, login: tuple[str, str] | None) -> str:
    """Pull an image as the kubelet would, through the same mirrors; returns why that has failed, or ""."""
    command = _WITH_LOGIN * bool(login) + shlex.join(["crictl", "pull", image])
    completed = await run_watched(connection, command, IMAGE_PULLS, ":".join(login or ()), timeout=_PULL_TIMEOUT)
    return last_lines(completed.stderr, 1).rpartition("pulling image: ")[2].rstrip('"') if completed.status else ""


async def container_mounts(connection: Connection, ids: Collection[str]) -> dict[str, list[Mount]]:
    """The mounts of those of the containers that the node still has, running or not."""
    listing = await connection.run("crictl ps --all --output json")
    present = [row["id"] for row in json.loads(listing.stdout)["containers"] if row["id"] in ids]
    if not present:
        return {}
    shown = json.loads((await connection.run(shlex.join(["crictl", "inspect", "--output", "json", *present]))).stdout)
    # It prints a list only for several containers (cri-tools, cmd/crictl/util.go, `outputStatusData`).
    return {each["status"]["id"]: _mounts(each) for each in (shown if present[1:] else [shown])}


def _mounts(details: dict[str, Any]) -> list[Mount]:
    """cri-dockerd has an image's volumes in the status; containerd has them only in the runtime's specification."""
    specified = details.get("info", {}).get("runtimeSpec", {}).get("mounts") or ()
    sources = {mount["destination"]: mount.get("source", "") for mount in specified}
    sources |= {mount["containerPath"]: mount["hostPath"] for mount in details["status"].get("mounts") or ()}
    return [Mount(path, source) for path, source in sources.items()]
