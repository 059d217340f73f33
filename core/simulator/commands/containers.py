"""ctr and crictl: the clients of a node's container runtime. They fail unless it is running."""

from __future__ import annotations

import json
import shlex
from collections.abc import Mapping

import yaml

from core.simulator.kubernetes.kubelet.images import pull_problem, settings_of
from core.simulator.machine.loaded_images import MissingLayer, chains_of, read_image
from core.simulator.machine.runtime import Container
from core.simulator.machine.tags import Tags
from core.simulator.programs.daemons import CONTAINERD, runtime_problem
from core.simulator.shell.calls import Call, command
from core.simulator.shell.scripts import script

_NO_SOCKET = "dial unix /run/containerd/containerd.sock: connect: no such file or directory"


@command("ctr")
async def ctr(call: Call) -> int:
    """Lists, pulls and imports images. Tasks and containers are never found, because units run them directly."""
    if not call.machine.units.is_active("containerd"):
        call.err(f"ctr: cannot access socket /run/containerd/containerd.sock: {_NO_SOCKET}\n")
        return 1
    words = [word for word in call.arguments if not word.startswith("-")]
    if words[:1] == ["k8s.io"] and (status := await _of_pods(call, words[1:])) is not None:
        return status
    match words[1:3]:
        case ["images", "ls"]:
            call.out("".join(f"{image}\n" for image in call.machine.record.images))
        case ["images", "pull"]:
            call.machine.record.images.append(words[-1])
            call.machine.save()
        case ["tasks" | "containers", _]:
            call.err("ctr: container not found\n")
            return 1
        case _:
            call.err(f"gondolier simulator: unknown command: {' '.join(call.argv)}\n")
            return 127
    return 0


async def _of_pods(call: Call, words: list[str]) -> int | None:
    """The images that were imported into the kubelet's namespace; None for another command."""
    loaded, runtime = call.machine.record.loaded, call.machine.runtime
    match words:
        case ["images", "import"]:
            return await _import(call)
        case ["images", "label", name, *labels] if name in loaded:
            loaded[name].labels = labels
        case ["images", "rm", *names]:
            call.machine.record.loaded = {name: image for name, image in loaded.items() if name not in names}
        case ["images", "ls"]:
            rows = (f"{name} - {each.digest} - - {','.join(each.labels) or '-'}\n" for name, each in loaded.items())
            call.out("".join(["REF TYPE DIGEST SIZE PLATFORMS LABELS\n", *rows]))
        case ["snapshots", "ls"]:
            call.out("".join(f"{key} Committed\n" for key in chains_of(image.layers for image in loaded.values())))
        case ["content", "ls"]:
            call.out("".join(f"{blob}\n" for image in loaded.values() for blob in image.blobs))
        case ["containers", "ls"]:
            call.out("".join(f"{each.id} {each.image} runc\n" for each in (runtime.containers() if runtime else ())))
        case _:
            return None
    call.machine.save()
    return 0


async def _import(call: Call) -> int:
    archive, loaded = await call.stdin.read(), call.machine.record.loaded
    blobs = {blob for image in loaded.values() for blob in image.blobs}
    try:
        image = read_image(archive, (image.layers for image in loaded.values()), blobs)
    except MissingLayer as missing:
        call.err(f"ctr: failed to get reader from content store: content digest {missing}: not found\n")
        return 1
    loaded[image.name] = image
    call.machine.save()
    return 0


@command("crictl")
async def crictl(call: Call) -> int:
    """Lists, inspects and stops the containers of the machine's kubelet, and pulls and inspects images."""
    settings = yaml.safe_load(call.machine.files.text("/etc/crictl.yaml")) or {}
    if problem := runtime_problem(call.machine, settings.get("runtime-endpoint", CONTAINERD)):
        call.err(f"FATA[0000] validate service connection: {problem}\n")
        return 1
    runtime = call.machine.runtime
    words = call.arguments
    if words[:1] == ("ps",):
        selector = dict(_requested_labels(words))
        selected = [
            container
            for container in (runtime.containers() if runtime else [])
            if _has_labels(container.labels, selector)
        ]
        entries = [
            {"id": container.id, "state": "CONTAINER_RUNNING", "labels": dict(container.labels)}
            for container in selected
        ]
        call.out(json.dumps({"containers": entries}, indent=2) + "\n")
        return 0
    if words[:1] in (("pull",), ("inspecti",)):
        return (_pull if words[0] == "pull" else _inspect_image)(call, words[-1])
    containers = runtime.containers() if runtime and words[:1] == ("inspect",) else ()
    if shown := [_details(container) for container in containers if container.id in words]:
        call.out(json.dumps(shown if shown[1:] else shown[0]) + "\n")
        return 0
    if words[:1] == ("stop",):
        for name in _ids(words[1:]):
            if runtime is None or not runtime.stop(name):
                call.err(f'E1126 container "{name}": NotFound\n')
                return 1
            call.out(f"{name}\n")
        return 0
    call.err(f"gondolier simulator: unknown command: {' '.join(call.argv)}\n")
    return 127


def _details(container: Container) -> dict[str, object]:
    """As with containerd, only the runtime's specification has the volumes of the image."""
    declared = [{"containerPath": path, "hostPath": source} for path, source in container.mounts.items()]
    specified = [{"destination": path, "source": source} for path, source in container.image_volumes.items()]
    return {"status": {"id": container.id, "mounts": declared}, "info": {"runtimeSpec": {"mounts": specified}}}


@script(r"# Pulls an image with the login on standard input")
async def pull_with_login(call: Call, text: str) -> int:
    """Simulated registries need no login."""
    return _pull(call, shlex.split(text.rpartition("\n")[2])[-1])


def _pull(call: Call, image: str) -> int:
    if problem := pull_problem(image):
        call.err(f"FATA[0000] pulling image: {problem}\n")
        return 1
    Tags(call.machine).pull(image)
    if image not in call.machine.record.pulled:
        call.machine.record.pulled.append(image)
        call.machine.save()
    return 0


def _inspect_image(call: Call, image: str) -> int:
    running = call.machine.runtime.containers() if call.machine.runtime else ()
    pinned = Tags(call.machine).held(image)
    if not pinned and image not in (*call.machine.record.pulled, *(container.image for container in running)):
        call.err(f'FATA[0000] no such image "{image}" present\n')
        return 1
    status = {"repoDigests": [pinned] if pinned else []}
    call.out(json.dumps({"status": status, "info": {"imageSpec": {"config": settings_of(image)}}}) + "\n")
    return 0


@script(r"# Ends the sandboxes in the pod network whose ids are not on standard input")
async def end_sandboxes(call: Call, text: str) -> int:
    """The script that ends pod sandboxes, which does nothing here.

    Simulated pods have no sandboxes, and their addresses are not in Calico's datastore.
    """
    return 0


def _requested_labels(words: tuple[str, ...]) -> list[tuple[str, str]]:
    positions = [number + 1 for number, word in enumerate(words) if word == "--label"]
    pairs = (words[number].partition("=") for number in positions)
    return [(key, value) for key, _, value in pairs]


def _has_labels(labels: Mapping[str, str], selector: Mapping[str, str]) -> bool:
    return all(labels.get(key) == value for key, value in selector.items())


def _ids(words: tuple[str, ...]) -> list[str]:
    rest = iter(words)
    ids = []
    for word in rest:
        if word in ("--timeout", "-t"):
            next(rest, "")
        else:
            ids.append(word)
    return ids
