"""Finds the applications of a machine that use saved volumes: in the pods of its kubelet, or in its Docker engine."""

from __future__ import annotations

import time
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from core.agent.common.docker import APPLICATION, Docker
from core.agent.common.kubernetes import claims_of, open_api, pods_on
from core.agent.common.records import JSON
from core.agent.rehearsals.jobs import Container, Job, Obstacle, Question, Survey
from core.agent.rehearsals.result import Rehearsal

_TIMEOUT = 30
_DECLARED = ("startupProbe", "readinessProbe", "livenessProbe", "ports")


@dataclass(frozen=True)
class User:
    """A container, whose id is empty unless it runs. `lacking` are its volumes that the backup does not have."""

    container: Container
    lacking: tuple[str, ...] = ()


@dataclass(frozen=True)
class Group:
    """A pod, or one container of a Docker host. `unsupported` is why it cannot be rehearsed."""

    address: str
    users: tuple[User, ...]
    unsupported: str = ""


def survey(question: Question) -> Survey:
    """Raises `Obstacle` if the API server or the engine does not answer."""
    try:
        if question.applications is None:
            groups = pod_groups(pods_on(open_api(timeout=_TIMEOUT), question.machine), question)
        else:
            groups = docker_groups(Docker(timeout=_TIMEOUT).get("/containers/json"), question)
    except (OSError, ValueError) as error:
        raise Obstacle(f"the applications of {question.machine} cannot be listed: {error}") from error
    return plan(question, groups, time.time())


def plan(question: Question, groups: Sequence[Group], now: float) -> Survey:
    """A job for each group that can be tried, and a result for every other application and every unused volume."""
    jobs, results = [], []
    for group in _without_replicas(groups):
        refused = {user.container.name: reason for user in group.users if (reason := _refusal(group, user))}
        results += [
            Rehearsal(each.name, question.backup, now, *refused[each.name], each.volumes)
            for each in (user.container for user in group.users)
            if each.name in refused
        ]
        starting = tuple(each for user in group.users if (each := user.container).id and each.name not in refused)
        if names := {name for container in starting for name in container.volumes}:
            volumes = tuple(data for data in question.volumes if data.name in names)
            jobs.append(Job(question.backup, group.address, starting, volumes))
    used = {name for group in groups for user in group.users for name in user.container.volumes}
    unused = [data.name for data in question.volumes if data.name not in used]
    results += [Rehearsal(name, question.backup, now, "no application uses it", True, (name,)) for name in unused]
    return Survey(tuple(jobs), tuple(results))


def _without_replicas(groups: Iterable[Group]) -> Iterable[Group]:
    """One of the groups with the same applications and volumes: that in which most are running."""
    chosen = {}
    for group in sorted(groups, key=lambda group: sum(bool(user.container.id) for user in group.users)):
        chosen[tuple((user.container.name, user.container.volumes, user.lacking) for user in group.users)] = group
    return [chosen[key] for key in sorted(chosen)]


def _refusal(group: Group, user: User) -> tuple[str, bool] | None:
    """Why a container is not tried, and whether it is only skipped."""
    if user.lacking:
        return f"the backup does not have its volume {', '.join(user.lacking)}", True
    if user.container.volumes and group.unsupported:
        return group.unsupported, True
    if user.container.volumes and not user.container.id:
        return "it is not running now, and a rehearsal starts it as it runs in production", False
    return None


def pod_groups(pods: Iterable[JSON], question: Question) -> list[Group]:
    """The pods that are meant to keep running; those of Jobs are no applications."""
    lasting = (pod for pod in pods if pod["spec"].get("restartPolicy", "Always") == "Always")
    present = (pod for pod in lasting if pod["status"].get("phase") not in ("Succeeded", "Failed"))
    return [_pod_group(pod, question) for pod in present if "deletionTimestamp" not in pod["metadata"]]


def _pod_group(pod: JSON, question: Question) -> Group:
    spec, status = pod["spec"], pod["status"]
    states = (*status.get("initContainerStatuses", ()), *status.get("containerStatuses", ()))
    ids = {each["name"]: each["containerID"].partition("://")[2] for each in states if "running" in each["state"]}
    sidecars = [each for each in spec.get("initContainers", ()) if each.get("restartPolicy") == "Always"]
    users = tuple(
        _pod_user(pod, each, ids.get(each["name"], ""), question) for each in (*sidecars, *spec["containers"])
    )
    runtime = spec.get("runtimeClassName")
    return Group(status.get("podIP", ""), users, f"it needs the runtime class {runtime}" if runtime else "")


def _pod_user(pod: JSON, container: JSON, identity: str, question: Question) -> User:
    mounted = {mount["name"] for mount in container.get("volumeMounts", ())}
    sources = [source for source in pod["spec"].get("volumes", ()) if source["name"] in mounted]
    paths = [source["hostPath"]["path"] for source in sources if "hostPath" in source]
    declared = {key: container[key] for key in _DECLARED if key in container} | _secret_names(container)
    return _user(Container(container["name"], identity, (), declared), list(claims_of(pod, sources)), paths, question)


def _secret_names(container: JSON) -> JSON:
    """With a whole Secret as variables, only the `plain` ones are known."""
    variables = container.get("env", ())
    secrets = [each["name"] for each in variables if "secretKeyRef" in each.get("valueFrom", ())]
    if any("secretRef" in source for source in container.get("envFrom", ())):
        return {"plain": [each["name"] for each in variables if each["name"] not in secrets]}
    return {"secrets": secrets}


def docker_groups(rows: Iterable[JSON], question: Question) -> list[Group]:
    """The declared applications, with their containers among the rows of the engine's list."""
    running = {row["Labels"].get(APPLICATION): row for row in rows if row["State"] in ("running", "paused")}
    applications = question.applications or {}
    return [_docker_group(name, declared, running.get(name, {}), question) for name, declared in applications.items()]


def _docker_group(name: str, declared: JSON, row: JSON, question: Question) -> Group:
    networks = row.get("NetworkSettings", {}).get("Networks", {}).values()
    user = _user(Container(name, row.get("Id", ""), (), declared), declared["claims"], declared["paths"], question)
    return Group(next((each["IPAddress"] for each in networks if each["IPAddress"]), ""), (user,))


def _user(container: Container, claims: Sequence[str], paths: Sequence[str], question: Question) -> User:
    def is_used(directory: str) -> bool:
        return any(Path(path).is_relative_to(directory) for path in paths)

    names = [data.name for data in question.volumes if data.name in claims or is_used(data.directory)]
    lacking = (*sorted(set(claims) - set(names)), *filter(is_used, question.unsaved))
    return User(replace(container, volumes=tuple(names)), lacking)
