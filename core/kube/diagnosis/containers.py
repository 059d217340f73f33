"""Why a container does not run, or does not stay running.

The reasons for waiting are those of the kubelet (kubernetes/pkg/kubelet/container/sync_result.go,
kuberuntime/kuberuntime_container.go), those of an end are containerd's (internal/cri/server/helpers.go).
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace

from core.api.live.diagnosis import ActionLink, Evidence, Finding
from core.api.tables import Health
from core.kube.diagnosis.facts import Facts, event_evidence
from core.kube.diagnosis.images import PULL_FAILURES, image_fault
from core.kube.diagnosis.objects import FullContainer, FullContainerStatus, FullTerminated, Pod, has_earlier_revision
from core.kube.diagnosis.phrases import one_line, repeated, seconds_since
from core.kube.tables.kinds import POD

_STARTING = frozenset({"", "ContainerCreating", "PodInitializing"})
_RECENT_SECONDS = 3600.0
"""Seconds for which the end of a container that runs again is still reported."""

_STABLE_SECONDS = 60.0
"""Seconds after which a container that was restarted several times counts as running."""

_MEANINGS = {
    126: "its command is not executable",
    127: "its command does not exist in the image",
    134: "it aborted itself",
    137: "it was killed from outside",
    139: "it had a segmentation fault",
    143: "it was asked to terminate",
}
"""The usual meanings of exit codes; a signal gives 128 plus its number."""

_MISSING = re.compile(r'(configmap|secret) "([^"]+)" not found')
_KEY = re.compile(r"couldn't find key (\S+) in (ConfigMap|Secret) \S+?/(\S+)")
_KINDS = {"configmap": "ConfigMap", "secret": "Secret"}


@dataclass(frozen=True, slots=True)
class PodContainer:
    """A container of a pod, with its status."""

    pod: Pod
    spec: FullContainer
    status: FullContainerStatus
    facts: Facts

    @property
    def name(self) -> str:
        """The pod, and the container where the pod has several."""
        spec = self.pod.spec
        several = len(spec.containers) + len(spec.init_containers) > 1
        return f"{self.pod.metadata.name} ({self.spec.name})" if several else self.pod.metadata.name

    @property
    def image(self) -> str:
        return self.spec.image or self.status.image

    def link(self, action: str) -> ActionLink:
        """An action on this container."""
        metadata = self.pod.metadata
        target = self.facts.target(POD, metadata.name, metadata.namespace, self.pod)
        return ActionLink(action, replace(target, container=self.spec.name))

    @property
    def log(self) -> ActionLink:
        """The log of the run that ended last; it is the current one until the next run begins.

        kubernetes/pkg/kubelet/kubelet_pods.go, `validateContainerLogStatus`.
        """
        has_restarted = self.status.restart_count and self.status.state.terminated is None
        return self.link("previous-logs" if has_restarted else "instance-logs")

    def events(self, *reasons: str, containing: str = "") -> tuple[Evidence, ...]:
        """The newest event with one of these reasons, as evidence."""
        return event_evidence(self.facts.event(self.pod.metadata.uid, reasons, containing), self.facts.cluster)


def diagnose_containers(pod: Pod, facts: Facts) -> Iterator[Finding]:
    """What is wrong with the containers, in the order in which they start."""
    statuses = {entry.name: entry for entry in (*pod.status.init_container_statuses, *pod.status.container_statuses)}
    for spec in (*pod.spec.init_containers, *pod.spec.containers):
        if (status := statuses.get(spec.name)) is not None:
            container = PodContainer(pod, spec, status, facts)
            first = next((finding for rule in _RULES for finding in rule(container)), None)
            if first is not None:
                yield first


def cannot_pull(container: PodContainer) -> Iterator[Finding]:
    """Its image cannot be pulled."""
    waiting = container.status.state.waiting
    if waiting is None or waiting.reason not in PULL_FAILURES:
        return
    # While the kubelet backs off, older versions report the cause only in the last event.
    event = container.events("Failed", "InspectFailed", "ErrImageNeverPull", containing=container.image)
    messages = " ".join((waiting.reason, waiting.message, *(entry.text for entry in event)))
    cause, sentence = image_fault(container.image, messages)
    evidence = event or (Evidence("container", f"{waiting.reason}: {one_line(waiting.message)}"),)
    remedies = container.facts.change(container.pod, "set-image", container.spec.name)
    yield _finding(
        container,
        cause,
        f"{container.name} cannot start: {sentence}",
        evidence,
        container.link("describe"),
        remedies=remedies,
    )


def cannot_create(container: PodContainer) -> Iterator[Finding]:
    """Something that it refers to is missing, or the runtime refuses it."""
    waiting = container.status.state.waiting
    if waiting is None or waiting.reason in (*_STARTING, *PULL_FAILURES, "CrashLoopBackOff"):
        return
    message = one_line(waiting.message) or waiting.reason
    cause, why = _creation_error(message)
    evidence = (Evidence("container", f"{waiting.reason}: {message}"),)
    yield _finding(
        container,
        cause,
        f"{container.name} cannot start: {why}",
        evidence,
        container.link("describe"),
        remedies=_edit(container),
    )


def _creation_error(message: str) -> tuple[str, str]:
    if match := _MISSING.search(message):
        return "reference-missing", f"its {_KINDS[match[1]]} {match[2]} does not exist"
    if match := _KEY.search(message):
        return "key-missing", f"its {match[2]} {match[3]} has no key {match[1]}"
    if "runAsNonRoot" in message:
        return "root", "its image runs as root, which its security context forbids"
    return "container", message


def out_of_memory(container: PodContainer) -> Iterator[Finding]:
    """It was killed because it used more memory than it may."""
    ended = _current_termination(container)
    if ended is None or ended.reason != "OOMKilled":
        return
    limit = container.spec.resources.limits.get("memory", "")
    why = f"it used more than its limit of {limit}" if limit else "the node had no memory left"
    text = f"{container.name} was killed: {why}{_repeated(container, ended)}"
    yield _finding(
        container, "memory", text, _termination_evidence(container, ended), container.log, remedies=_edit(container)
    )


def unhealthy(container: PodContainer) -> Iterator[Finding]:
    """The kubelet restarts it because its liveness or startup probe fails."""
    ended = _current_termination(container)
    # kubernetes/pkg/kubelet/prober/prober.go and kuberuntime/kuberuntime_manager.go.
    killed = container.facts.event(container.pod.metadata.uid, ("Killing",), f"{container.spec.name} failed ")
    if ended is None or killed is None:
        return
    probe = "startup" if "startup probe" in killed.message else "liveness"
    probe_event = container.facts.event(container.pod.metadata.uid, ("Unhealthy",), f"{probe.capitalize()} probe")
    output = "" if probe_event is None else f": {one_line(probe_event.message.partition(': ')[2])}"
    text = f"{container.name} is restarted because its {probe} probe fails{output}{_repeated(container, ended)}"
    evidence = event_evidence(probe_event, container.facts.cluster) + _termination_evidence(container, ended)
    yield _finding(container, "liveness", text, evidence, container.log, remedies=_edit(container))


def crashes(container: PodContainer) -> Iterator[Finding]:
    """Its process ends though it should run."""
    ended = _current_termination(container)
    if ended is None:
        return
    if ended.exit_code == 0 and container.pod.spec.restart_policy != "Always":
        return
    if ended.reason in ("StartError", "ContainerCannotRun"):
        cause, why = "command", f"cannot start: {_start_error(ended.message)}"
    elif ended.exit_code == 0:
        cause, why = "ends", "exits although it should keep running"
    else:
        meaning = _MEANINGS.get(ended.exit_code, "")
        cause, why = "crash", f"crashes with exit code {ended.exit_code}{f' ({meaning})' * bool(meaning)}"
    text = f"{container.name} {why}{_repeated(container, ended)}"
    remedies = (*_undo(container), *_edit(container))
    yield _finding(container, cause, text, _termination_evidence(container, ended), container.log, remedies=remedies)


def not_ready(container: PodContainer) -> Iterator[Finding]:
    """It runs, but gets no traffic."""
    if container.status.state.running is None or container.status.ready:
        return
    probe_event = container.facts.event(container.pod.metadata.uid, ("Unhealthy",))
    if probe_event is None:
        text = f"{container.name} runs, but is not ready yet"
        yield _finding(container, "readiness", text, (), container.link("instance-logs"), health="busy")
        return
    probe, _, output = probe_event.message.partition(" probe ")
    output = one_line(output.partition(": ")[2])
    text = f"{container.name} runs, but is not ready: its {probe.lower()} probe fails{f' ({output})' * bool(output)}"
    evidence = event_evidence(probe_event, container.facts.cluster)
    yield _finding(
        container,
        "readiness",
        text,
        evidence,
        container.link("instance-logs"),
        remedies=_edit(container),
        health="warn",
    )


def recently_restarted(container: PodContainer) -> Iterator[Finding]:
    """It runs again after a recent failure."""
    ended = container.status.last_state.terminated
    recent = ended is not None and seconds_since(ended.finished_at, container.facts.now) < _RECENT_SECONDS
    if ended is None or not recent or ended.exit_code == 0 or container.status.state.running is None:
        return
    limit = container.spec.resources.limits.get("memory", "no limit")
    why = f"it was out of memory ({limit})" if ended.reason == "OOMKilled" else f"exit code {ended.exit_code}"
    text = f"{container.name} runs again after a restart: {why}{_repeated(container, ended)}"
    yield _finding(container, "restarted", text, (), container.log, health="warn")


_RULES = (cannot_pull, cannot_create, out_of_memory, unhealthy, crashes, not_ready, recently_restarted)
"""From the cause to the symptom: the first finding counts."""


def _current_termination(container: PodContainer) -> FullTerminated | None:
    """Its last termination, if it is not running or has only just restarted after several failures."""
    running = container.status.state.running
    steady = running is not None and (
        container.status.restart_count < 2 or seconds_since(running.started_at, container.facts.now) > _STABLE_SECONDS
    )
    return None if steady or _has_completed(container) else container.status.ended


def _has_completed(container: PodContainer) -> bool:
    """Whether it has completed."""
    ended = container.status.state.terminated
    return ended is not None and ended.exit_code == 0 and container.status.state.waiting is None


def _repeated(container: PodContainer, ended: FullTerminated) -> str:
    return repeated(max(container.status.restart_count, 1), ended.finished_at, container.facts.now)


def _termination_evidence(container: PodContainer, ended: FullTerminated) -> tuple[Evidence, ...]:
    reason = f"{ended.reason}, " if ended.reason not in ("", "Error", "Completed") else ""
    moment = ended.finished_at.timestamp() if ended.finished_at else None
    text = f"container {container.spec.name} ended: {reason}exit code {ended.exit_code}"
    return (Evidence("container", text, moment, max(container.status.restart_count, 1), container.log),)


def _start_error(message: str) -> str:
    """The part of the runtime's message that names the command (opencontainers/runc, exec: "app": …)."""
    match = re.search(r'exec: "([^"]+)": (.+?)(?:: unknown)?$', one_line(message))
    if match is None:
        return one_line(message) or "the runtime refused it"
    if "not found" in match[2] or "no such file" in match[2]:
        return f"its command {match[1]} does not exist in the image"
    return f"its command {match[1]}: {match[2]}"


def _undo(container: PodContainer) -> tuple[ActionLink, ...]:
    """Rolling back, if its controller has been changed since it was created."""
    return tuple(
        link for link in container.facts.change(container.pod, "undo") if has_earlier_revision(link.target.row)
    )


def _edit(container: PodContainer) -> tuple[ActionLink, ...]:
    return container.facts.change(container.pod, "edit")


def _finding(
    container: PodContainer,
    cause: str,
    text: str,
    evidence: tuple[Evidence, ...],
    link: ActionLink,
    *,
    remedies: tuple[ActionLink, ...] = (),
    health: Health = "bad",
) -> Finding:
    return Finding(cause, text, health, evidence, link, remedies, container.spec.name)
