"""A service's image, program, variables, health check and limits.

Source: github.com/compose-spec/compose-spec, 05-services.md and build.md.
"""

from __future__ import annotations

import math
import posixpath
import re
from collections.abc import Iterable

from core.model.compose.dockerfile import built_texts
from core.model.compose.images import base_image, chosen_build, declared_build, image_facts, is_buildable
from core.model.compose.owners import numeric_user
from core.model.compose.project import Data, Project, Service, Target
from core.model.schema.container import MAX_GRACE_PERIOD
from core.model.schema.container_settings import account_ids
from core.support.redact import may_be_secret

_UNITS = {"h": 3600.0, "m": 60.0, "s": 1.0, "ms": 1e-3, "us": 1e-6, "µs": 1e-6, "ns": 1e-9}
_PLATFORMS = ("linux/amd64", "linux/arm64")
_VARIABLE = re.compile(r"[A-Za-z_.-][A-Za-z0-9_.-]{0,254}")
_PERIOD = 10
"""A deployment waits for the first probe that passes, so a longer period would only delay it."""

_ONLY_FOR_SPEED = frozenset({"cache_from", "cache_to", "no_cache", "pull", "tags", "labels", "network", "shm_size"})
_LEAST = {"cpu": "10m", "memory": "6Mi"}


def seconds(duration: str) -> int:
    """The whole seconds of a duration as Go prints it, rounded up."""
    parts = re.findall(r"([\d.]+)(h|ms|m|s|us|µs|ns)", duration)
    return math.ceil(sum(float(number) * _UNITS[unit] for number, unit in parts))


def memory(size: int) -> str:
    """Bytes as a document has them, without rounding."""
    units = (("Gi", 2**30), ("Mi", 2**20), ("Ki", 2**10), ("", 1))
    return next(f"{size // factor}{unit}" for unit, factor in units if size % factor == 0)


def convert_image(service: Service, project: Project, target: Target) -> None:
    """Its `image` or its `build`, whichever Compose would use on a new machine."""
    spec, image = dict(service.spec), service.take("image")
    service.take("build")
    service.build, service.facts = chosen_build(spec, project), image_facts(spec, project)
    service.base = base_image(spec, service.build, project)
    if service.build:
        service.built_texts = built_texts(service.build, project)
        service.fields["build"] = _build(service, dict(service.build), project, target)
    else:
        service.fields["image"] = image or ""
    if image and service.build and spec.get("pull_policy") not in ("build", "never"):
        service.note("changed", f"it is built, because no registry has shown {image}; `image` would pull that")
    elif not service.build and (unused := declared_build(spec, project)):
        reason = "`pull_policy: build` would build it" if is_buildable(unused, project) else "there is no Dockerfile"
        service.note("changed", f"{image} is pulled, as Compose would, and not built; {reason}")


def _build(service: Service, build: Data, project: Project, target: Target) -> Data | str:
    if not build["context"].startswith("/"):
        service.note("left out", "`build` from a URL: clone it into a folder with the service's name")
        build["context"] = posixpath.join(project.folder, service.key)
    elif not is_buildable(build, project):
        service.note("to do", f"{build['context']} has no {build.get('dockerfile', 'Dockerfile')} to build from")
    context, file = build.pop("context"), build.pop("dockerfile", "Dockerfile")
    file = posixpath.relpath(file, context) if file.startswith("/") else posixpath.normpath(file)
    fields = {"dockerfile": "" if file == "Dockerfile" else file, "target": build.pop("target", "")}
    fields |= {"args": _arguments(service, build.pop("args", {}))}
    fields |= {"platform": service.take("platform") if service.spec.get("platform") in _PLATFORMS else target.platform}
    for key in sorted(build):
        service.note("changed" if key in _ONLY_FOR_SPEED else "left out", f"`build.{key}` has no counterpart")
    stated = {name: value for name, value in fields.items() if value}
    return {"context": target.relative(context), **stated} if stated else target.relative(context)


def _arguments(service: Service, arguments: Data) -> Data:
    stated = {name: value for name, value in arguments.items() if value is not None}
    secret = [name for name, value in stated.items() if may_be_secret(f"{name}={value}")]
    if secret:
        service.note("left out", f"the build arguments {', '.join(secret)}, which look like secrets")
    return {name: value for name, value in stated.items() if name not in secret}


def convert_program(service: Service) -> None:
    """An empty entry point makes the command the program."""
    entrypoint, command = service.take("entrypoint"), list(service.take("command", ()))
    if entrypoint in ([], [""]):
        if not command:
            service.note("left out", "an empty `entrypoint` without a `command`: the image's entry point stays")
        entrypoint, command = command, []
    service.fields |= {"entrypoint": list(entrypoint or ()), "command": command}
    service.fields["working_directory"] = service.take("working_dir")


def convert_variables(service: Service) -> None:
    """Compose has read `env_file` into them."""
    variables = service.take("environment", {})
    if unset := [name for name, value in variables.items() if value is None]:
        service.note("changed", f"{', '.join(unset)}: no value here, so not set")
    if odd := [name for name in variables if not _VARIABLE.fullmatch(name)]:
        # What stands there is often a whole assignment, with its value.
        starts = ", ".join(f"`{re.split(r'[:= ]', name)[0]}…`" for name in odd)
        service.note("left out", f"variables whose names a document cannot have: {starts}")
    service.env.update({name: value for name, value in variables.items() if name not in (*unset, *odd)})


def report_references(service: Service) -> None:
    """A document has no escape for `$(NAME)`."""
    texts = (*service.env.values(), *service.words)
    names = {name for text in texts for name in re.findall(r"\$\(([\w.-]+)\)", text)} & service.env.keys()
    for name in sorted(names):
        service.note("left out", f"`$({name})` as plain text: here it stands for that variable's value")


def convert_rights(service: Service, target: Target) -> None:
    """Its user and capabilities. Docker adds a capability that is also dropped."""
    added, dropped = (_capabilities(service.take(key, ())) for key in ("cap_add", "cap_drop"))
    changes = {"add": added, "drop": [name for name in dropped if name not in added]}
    service.fields["capabilities"] = {verb: names for verb, names in changes.items() if names}
    service.fields["privileged"] = service.take("privileged")
    if user := service.take("user", "").strip(":"):
        numbers = numeric_user(service, user)
        if target.docker or None not in account_ids(numbers):
            service.fields["user"] = user if target.docker else numbers
        else:
            service.note("left out", f"`user: {user}`: a pod needs the number, which `id` shows in the image")


def _capabilities(names: Iterable[str]) -> list[str]:
    return list(dict.fromkeys(name.upper().removeprefix("CAP_") for name in names))


def convert_health(service: Service) -> None:
    """The probe gets as much time to pass as Docker gives the check, whose defaults are 30 s, 30 s and 3 retries."""
    check = service.take("healthcheck", {})
    kind, *words = check.get("test") or [""]
    if check.get("disable") or kind == "NONE" or not check:
        return
    if not words:
        service.note("changed", "`healthcheck` has no test, and the image's own is no probe")
        return
    interval, timeout = (seconds(check.get(key, "")) or 30 for key in ("interval", "timeout"))
    period, patience = (
        min(interval, _PERIOD),
        seconds(check.get("start_period", "")) + interval * check.get("retries", 3),
    )
    timing = {"period": period, "timeout": min(timeout, 600), "failures": min(math.ceil(patience / period) or 3, 100)}
    defaults = {"period": _PERIOD, "timeout": 1, "failures": 3}
    command = ["/bin/sh", "-c", *words] if kind == "CMD-SHELL" else words
    service.fields["probe"] = {"kind": "command", "command": command}
    service.fields["probe"] |= {name: value for name, value in timing.items() if value != defaults[name]}


def convert_limits(service: Service, target: Target) -> None:
    """Its replicas, resources, shared memory and time to stop."""
    deploy = dict(service.take("deploy", {}))
    service.replicas = int(deploy.pop("replicas", service.take("scale", 1)))
    if target.docker and service.replicas > 1:
        service.note("left out", f"all but one of {service.replicas} replicas: only a cluster has several")
    _resources(service, deploy.pop("resources", {}), target)
    if others := [f"`deploy.{key}`" for key, value in deploy.items() if value]:
        service.note("changed", f"not needed here: {', '.join(others)}")
    if size := int(service.take("shm_size", 0)):
        service.fields["shared_memory"] = memory(size)
    if period := service.take("stop_grace_period"):
        service.fields["grace_period"] = allowed = min(max(seconds(period), 1), MAX_GRACE_PERIOD)
        if allowed != seconds(period):
            service.note("changed", f"`stop_grace_period` is {allowed} s")


def _resources(service: Service, resources: Data, target: Target) -> None:
    upper, lower = resources.get("limits", {}), resources.get("reservations", {})
    limits = _amounts(upper.get("cpus", service.take("cpus")), upper.get("memory", service.take("mem_limit")))
    requests = _amounts(lower.get("cpus"), lower.get("memory", service.take("mem_reservation")))
    if not target.docker:
        # Kubernetes would reserve the whole limit, and Docker reserves nothing.
        requests = {name: _LEAST[name] for name in limits} | requests
    service.fields["resources"] = {name: each for name, each in (("requests", requests), ("limits", limits)) if each}
    if lower.get("devices") or lower.get("generic_resources"):
        service.note("left out", "devices in `deploy.resources`, such as graphics cards")
    if upper.get("pids"):
        service.note("less strict", "the number of processes is not limited")


def _amounts(cpus: float | str | None, size: str | None) -> Data:
    thousandths, amount = round(float(cpus or 0) * 1000), int(size or 0)
    return ({"cpu": f"{thousandths}m"} if thousandths > 0 else {}) | ({"memory": memory(amount)} if amount > 0 else {})
