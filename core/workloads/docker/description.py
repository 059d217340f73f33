"""Describes a container from what the engine says about it (Docker Engine API, `ContainerInspect`). Pure."""

from __future__ import annotations

import shlex
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from core.agent.common.quantities import cpu_text, memory_text
from core.kube.describe.formatting import Field, as_text, fields, section
from core.support.redact.known import KnownSecrets
from core.support.redact.objects import hide_arguments, hide_secrets
from core.support.redact.texts import HIDDEN

Details = Mapping[str, Any]

_NEVER = "0001-"
"""The beginning of Go's zero time."""


def describe_container(details: Details, public: Collection[str]) -> list[str]:
    """The lines about a container. Only the `public` variables, "NAME=VALUE", can have their values shown."""
    entries = details["Config"].get("Env") or ()
    values = {name: value for name, _, value in (entry.partition("=") for entry in entries)}
    secret = {name for name, value in values.items() if f"{name}={value}" not in public}
    known = KnownSecrets(values[name] for name in secret)
    shown = hide_secrets({name: HIDDEN if name in secret else value for name, value in values.items()})
    pairs = [
        *_identity(details, values),
        *_state(details, known),
        *_resources(details),
        ("Environment", "\n".join(f"{name}={value}" for name, value in sorted(shown.items()))),
    ]
    return section(details["Name"].removeprefix("/"), fields(pair for pair in pairs if pair[1]))


def _identity(details: Details, variables: Mapping[str, str]) -> Iterator[Field]:
    config = details["Config"]
    yield "Image", f"{config['Image']} ({details['Image'].removeprefix('sha256:')[:12]})"
    yield "Id", details["Id"][:12]
    yield "Created", _moment(details["Created"])
    words = [*(config.get("Entrypoint") or ()), *(config.get("Cmd") or ())]
    yield "Command", shlex.join(hide_arguments(words, variables))
    yield "User", as_text(config.get("User"))
    yield "Directory", as_text(config.get("WorkingDir"))


def _state(details: Details, known: KnownSecrets) -> Iterator[Field]:
    state = details["State"]
    ended = _moment(state.get("FinishedAt", ""))
    cause = ", out of memory" if state.get("OOMKilled") else ""
    since = f" since {_moment(state['StartedAt'])}" if state["Status"] == "running" else ""
    ending = f"; ended with {state.get('ExitCode')} at {ended}{cause}" if ended and not since else ""
    yield "State", f"{state['Status']}{since}{ending}"
    yield "Error", known.redact(state.get("Error") or "")
    yield "Restarts", as_text(details.get("RestartCount", 0))
    if since and (health := state.get("Health")):
        output = (health.get("Log") or [{}])[-1].get("Output", "").strip() if health["Status"] == "unhealthy" else ""
        yield "Probe", ": ".join(filter(None, (health["Status"], known.redact(output))))


def _resources(details: Details) -> Iterator[Field]:
    host, networks = details["HostConfig"], (details.get("NetworkSettings") or {}).get("Networks") or {}
    limits = [f"cpu {cpu_text(host['NanoCpus'] / 1e9)}"] if host.get("NanoCpus") else []
    yield "Limits", ", ".join(limits + ([f"memory {memory_text(host['Memory'])}"] if host.get("Memory") else []))
    yield "Privileged", "true" if host.get("Privileged") else ""
    yield "Address", ", ".join(filter(None, (network.get("IPAddress") for network in networks.values())))
    bindings = [
        (port, each) for port, bound in sorted((host.get("PortBindings") or {}).items()) for each in bound or ()
    ]
    yield "Ports", "\n".join(f"{each.get('HostIp') or '*'}:{each['HostPort']} to {port}" for port, each in bindings)
    yield "Mounts", "\n".join(sorted(map(_mount, details.get("Mounts") or ())))


def _mount(mount: Details) -> str:
    source = f"volume {mount['Name']}" if mount.get("Name") else mount.get("Source") or mount["Type"]
    return f"{mount['Destination']} from {source}{'' if mount.get('RW', True) else ', read-only'}"


def _moment(text: str) -> str:
    """A time of the engine to the second; "" if it has not come."""
    return "" if text.startswith(_NEVER) or not text else f"{text[:19]}Z" if text.endswith("Z") else text
