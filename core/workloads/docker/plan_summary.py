"""Summarises containers as lines for a diff, without the values of variables."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from core.support.redact.objects import hide_arguments
from core.workloads.docker import labels
from core.workloads.docker.configuration import Configuration

_SETTINGS = {
    "User": "user",
    "WorkingDir": "working directory",
    "StopTimeout": "seconds to stop",
    "ShmSize": "bytes of shared memory",
}

_DEFAULT_SHARED_MEMORY = 64 << 20


def summarise_container(body: Configuration) -> str:
    """A summary of a container's configuration."""
    host_config, variables = body["HostConfig"], _variables(body)
    lines = [f"image {body['Image']}"]
    entrypoint = body.get("Entrypoint", ())
    words = hide_arguments([*entrypoint, *body.get("Cmd", ())], variables)
    lines += [f"entry point {word}" for word in words[: len(entrypoint)]]
    lines += [f"argument {word}" for word in words[len(entrypoint) :]]
    lines += [f"variable {name}" for name in variables]
    ports = sorted(host_config.get("PortBindings", {}).items())
    lines += [f"port {bound[0]['HostPort']} to {port}" for port, bound in ports]
    lines += [f"volume {each['Target']} {each.get('Source') or 'temporary'}" for each in host_config.get("Mounts", ())]
    lines += [
        f"volume {path} host path {source}"
        for source, _, path in (bind.partition(":") for bind in host_config.get("Binds", ()))
    ]
    settings = body | host_config
    lines += [f"{title} {settings[key]}" for key, title in _SETTINGS.items() if key in settings]
    lines += [
        f"{change.lower()} capability {name}" for change in ("Add", "Drop") for name in settings.get(f"Cap{change}", ())
    ]
    return "\n".join([*lines, *(["privileged"] if host_config.get("Privileged") else [])])


def changed_values(before: Configuration, after: Configuration) -> str:
    """A line for each variable whose value changes."""
    old, new = _variables(before), _variables(after)
    return "".join(f"\nnew value of variable {name}" for name in new if old.get(name, new[name]) != new[name])


def as_requested(container: Mapping[str, Any], image: Mapping[str, Any], desired: Configuration) -> Configuration:
    """An inspected container without what the engine has added, unless the `desired` configuration names that too."""
    config, inherited = container["Config"], image.get("Config") or {}
    body = {key: value for key, value in config.items() if value and (key in desired or value != inherited.get(key))}
    added = set(inherited.get("Env") or ()) - set(desired["Env"])
    body["Env"] = [entry for entry in config.get("Env") or () if entry not in added]
    body["Image"] = (config.get("Labels") or {}).get(labels.IMAGE, config["Image"])
    host_config = {key: value for key, value in container["HostConfig"].items() if value}
    if host_config.get("ShmSize") == _DEFAULT_SHARED_MEMORY and "ShmSize" not in desired["HostConfig"]:
        del host_config["ShmSize"]
    # Those at the image's volumes are Gondolier's own, if the document does not have them.
    nested, declared = inherited.get("Volumes") or {}, desired["HostConfig"]["Binds"]
    binds = [bind for bind in host_config.get("Binds", ()) if bind in declared or bind.split(":")[1] not in nested]
    return body | {"HostConfig": host_config | {"Binds": binds}}


def _variables(body: Configuration) -> dict[str, str]:
    return {name: value for name, _, value in sorted(entry.partition("=") for entry in body["Env"])}
