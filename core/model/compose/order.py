"""`depends_on`, and the services that run once: these become jobs."""

from __future__ import annotations

from collections.abc import Sequence

from core.model.compose.lifetime import is_tool
from core.model.compose.names import mentions
from core.model.compose.project import INTERPRETERS, SHELL, Data, Service
from core.model.schema.container import COMMANDS

IDLE = ["-c", "trap exit TERM; while :; do sleep 3600 & wait; done"]
"""The arguments of a shell that only waits."""

_SAME_FOR_JOBS = ("image", "build", "user", "working_directory", "privileged", "capabilities")


def order_services(services: Sequence[Service]) -> list[Service]:
    """The services that remain applications, with their `after` and `jobs`."""
    by_key = {service.key: service for service in services}
    needs = {
        key: {other for other in service.take("depends_on", {}) if other in by_key} for key, service in by_key.items()
    }
    for service in [service for service in services if service.runs_once]:
        others = [other for other in by_key.values() if not other.runs_once]
        if owner := _owner(service, others, needs):
            _add_job(service, owner)
            _merge(needs, service.key, owner.key)
        elif _keep_for_job(service):
            continue
        else:
            _merge(needs, service.key, None)
        del by_key[service.key]
    for key, service in by_key.items():
        service.fields["after"] = sorted(by_key[other].name for other in needs[key])
    return list(by_key.values())


def _reached(needs: dict[str, set[str]], key: str) -> set[str]:
    reached, open_keys = set[str](), [key]
    while open_keys:
        new = needs[open_keys.pop()] - reached
        reached |= new
        open_keys += new
    return reached


def _owner(service: Service, others: Sequence[Service], needs: dict[str, set[str]]) -> Service | None:
    """An application that has all that the job needs, and can start right after it without a circle."""
    earlier = _reached(needs, service.key)
    earlier |= {other.key for other in others if other.is_database or mentions(service, other.name)}
    fitting = [other for other in others if other.key not in earlier and _has_all(other, service)]
    later = {key for key in needs if service.key in _reached(needs, key)}
    first = [other for other in fitting if not _reached(needs, other.key) & later]
    return min(first, key=lambda other: (other.key not in later, not other.fields["ports"]), default=None)


def _has_all(owner: Service, service: Service) -> bool:
    """A job cannot go back to the image's entry point, and a second one might run before the first."""
    own, other = service.fields, owner.fields
    has_program = own["entrypoint"] or (own["command"] and not other["entrypoint"])
    is_same = all((own.get(name) or None) == (other.get(name) or None) for name in _SAME_FOR_JOBS)
    parts = (own[name].items() <= other[name].items() for name in ("env", "volumes", "files"))
    return bool(has_program) and is_same and all(parts) and not other.get("jobs")


def _job(service: Service) -> Data:
    program = {name: service.fields[name] for name in ("entrypoint", "command") if service.fields[name]}
    return {
        "name": f"{service.name}-once" if service.name == COMMANDS else service.name,
        **program,
        "before_version": True,
    }


def _add_job(service: Service, owner: Service) -> None:
    owner.fields["jobs"] = service.fields["jobs"] = [_job(service)]
    service.note("changed", f"it is a job of {owner.name}, with all its variables, and runs before each new version")


def _keep_for_job(service: Service) -> bool:
    """Make it an application that only waits, with the job; that needs a shell, and the program that the job runs."""
    entrypoint, command = service.fields["entrypoint"], service.fields["command"]
    is_program = command and (SHELL.fullmatch(command[0]) or is_tool(command[0]) or INTERPRETERS.fullmatch(command[0]))
    if not (entrypoint or is_program):
        entrypoint, command = [*service.facts.entrypoint], command or [*service.facts.command]
        # An image that has told its command, and no entry point, has none.
        is_program = bool(service.facts.command)
    if not (entrypoint or is_program):
        service.note("left out", "the service, which runs once: with an `entrypoint`, it becomes a job")
        return False
    shell = command[0] if command and SHELL.fullmatch(command[0]) else "sh"
    idle = {"entrypoint": ["/bin/sh", *IDLE], "command": []} if entrypoint else {"command": [shell, *IDLE]}
    service.fields |= {"entrypoint": entrypoint, "command": command}
    service.fields |= {"jobs": [_job(service)], "ports": [], **idle}
    service.fields.pop("probe", None)
    service.note("changed", "it runs once, as the job of an application that only waits; a change runs it again")
    return True


def _merge(needs: dict[str, set[str]], key: str, heir: str | None) -> None:
    """Take a service out of the order: its heir needs what it needed, and is needed in its place."""
    own = needs.pop(key)
    for other, needed in needs.items():
        if key in needed or other == heir:
            needs[other] = needed - {key} | ({heir} if heir and other != heir else own)
