"""ctr and crictl: the clients of a node's container runtime. They fail unless it is running."""

from __future__ import annotations

import json
from collections.abc import Mapping

import yaml

from core.simulator.programs.daemons import CONTAINERD, runtime_problem
from core.simulator.shell.calls import Call, command
from core.simulator.shell.scripts import script

_NO_SOCKET = "dial unix /run/containerd/containerd.sock: connect: no such file or directory"


@command("ctr")
async def ctr(call: Call) -> int:
    """Lists and pulls images. Tasks and containers are never found, because units run them directly."""
    if not call.machine.units.is_active("containerd"):
        call.err(f"ctr: cannot access socket /run/containerd/containerd.sock: {_NO_SOCKET}\n")
        return 1
    words = [word for word in call.arguments if not word.startswith("-")]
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


@command("crictl")
async def crictl(call: Call) -> int:
    """Lists, inspects and stops the containers of the machine's kubelet."""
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
    for container in runtime.containers() if runtime else ():
        if words == ("inspect", container.id):
            call.out(json.dumps({"status": {"mounts": [{"hostPath": path} for path in container.mounts]}}) + "\n")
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
