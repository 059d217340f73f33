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
from core.kube.diagnosis.images import PULLING, image_fault
from core.kube.diagnosis.objects import Container, ContainerStatus, Pod, Terminated, was_changed
from core.kube.diagnosis.phrases import one_line, repeated, since
from core.kube.tables.kinds import POD

_STARTING = frozenset({"", "ContainerCreating", "PodInitializing"})
_RECENTLY = 3600.0
"""Seconds for which the end of a container that runs again is still worth telling."""

_TRIED = 60.0
"""Seconds after which a container that was restarted several times counts as running."""

_MEANINGS = {
    126: "its command is not executable",
    127: "its command does not exist in the image",
    134: "it aborted itself",
    137: "it was killed from outside",
    139: "it accessed memory that is not its own",
    143: "it was asked to end",
}
"""What shells and signals say with an exit code: 128 and the number of the signal."""

_MISSING = re.compile(r'(configmap|secret) "([^"]+)" not found')
_KEY = re.compile(r"couldn't find key (\S+) in (ConfigMap|Secret) \S+?/(\S+)")
_KINDS = {"configmap": "ConfigMap", "secret": "Secret"}


@dataclass(frozen=True, slots=True)
class Held:
    """A container of a pod, with its status."""

    pod: Pod
    spec: Container
    status: ContainerStatus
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
        again = self.status.restart_count and self.status.state.terminated is None
        return self.link("previous-logs" if again else "instance-logs")

    def events(self, *reasons: str, words: str = "") -> tuple[Evidence, ...]:
        """The newest event with one of these reasons, as evidence."""
        return event_evidence(self.facts.event(self.pod.metadata.uid, reasons, words), self.facts.cluster)


def container_troubles(pod: Pod, facts: Facts) -> Iterator[Finding]:
    """What is wrong with the containers, in the order in which they start."""
    statuses = {found.name: found for found in (*pod.status.init_container_statuses, *pod.status.container_statuses)}
    for spec in (*pod.spec.init_containers, *pod.spec.containers):
        if (status := statuses.get(spec.name)) is not None:
            held = Held(pod, spec, status, facts)
            found = next((finding for rule in _RULES for finding in rule(held)), None)
            if found is not None:
                yield found


def cannot_pull(held: Held) -> Iterator[Finding]:
    """Its image cannot be pulled."""
    waiting = held.status.state.waiting
    if waiting is None or waiting.reason not in PULLING:
        return
    # While the kubelet pauses between two tries, older versions tell the cause only in the event of the last try.
    event = held.events("Failed", "InspectFailed", "ErrImageNeverPull", words=held.image)
    said = " ".join((waiting.reason, waiting.message, *(one.text for one in event)))
    cause, sentence = image_fault(held.image, said)
    evidence = event or (Evidence("container", f"{waiting.reason}: {one_line(waiting.message)}"),)
    remedies = held.facts.change(held.pod, "set-image", held.spec.name)
    yield _finding(
        held, cause, f"{held.name} cannot start: {sentence}", evidence, held.link("describe"), remedies=remedies
    )


def cannot_be_made(held: Held) -> Iterator[Finding]:
    """Something that it refers to is missing, or the runtime refuses it."""
    waiting = held.status.state.waiting
    if waiting is None or waiting.reason in (*_STARTING, *PULLING, "CrashLoopBackOff"):
        return
    message = one_line(waiting.message) or waiting.reason
    cause, why = _refusal(message)
    evidence = (Evidence("container", f"{waiting.reason}: {message}"),)
    yield _finding(
        held, cause, f"{held.name} cannot start: {why}", evidence, held.link("describe"), remedies=_edit(held)
    )


def _refusal(message: str) -> tuple[str, str]:
    if found := _MISSING.search(message):
        return "reference-missing", f"its {_KINDS[found[1]]} {found[2]} does not exist"
    if found := _KEY.search(message):
        return "key-missing", f"its {found[2]} {found[3]} has no key {found[1]}"
    if "runAsNonRoot" in message:
        return "root", "its image runs as root, which its security context forbids"
    return "container", message


def out_of_memory(held: Held) -> Iterator[Finding]:
    """It was killed because it used more memory than it may."""
    ended = _current_end(held)
    if ended is None or ended.reason != "OOMKilled":
        return
    limit = held.spec.resources.limits.get("memory", "")
    why = f"it used more than its limit of {limit}" if limit else "the node had no memory left"
    text = f"{held.name} was killed: {why}{_repeated(held, ended)}"
    yield _finding(held, "memory", text, _ending(held, ended), held.log, remedies=_edit(held))


def unhealthy(held: Held) -> Iterator[Finding]:
    """The kubelet restarts it because its liveness or startup probe fails."""
    ended = _current_end(held)
    # kubernetes/pkg/kubelet/prober/prober.go and kuberuntime/kuberuntime_manager.go.
    killed = held.facts.event(held.pod.metadata.uid, ("Killing",), f"{held.spec.name} failed ")
    if ended is None or killed is None:
        return
    probe = "startup" if "startup probe" in killed.message else "liveness"
    said = held.facts.event(held.pod.metadata.uid, ("Unhealthy",), f"{probe.capitalize()} probe")
    answer = "" if said is None else f": {one_line(said.message.partition(': ')[2])}"
    text = f"{held.name} is restarted because its {probe} probe fails{answer}{_repeated(held, ended)}"
    evidence = event_evidence(said, held.facts.cluster) + _ending(held, ended)
    yield _finding(held, "liveness", text, evidence, held.log, remedies=_edit(held))


def crashes(held: Held) -> Iterator[Finding]:
    """Its process ends though it should run."""
    ended = _current_end(held)
    if ended is None:
        return
    if ended.exit_code == 0 and held.pod.spec.restart_policy != "Always":
        return
    if ended.reason in ("StartError", "ContainerCannotRun"):
        cause, why = "command", f"cannot start: {_start_error(ended.message)}"
    elif ended.exit_code == 0:
        cause, why = "ends", "ends by itself, though it should keep running"
    else:
        meaning = _MEANINGS.get(ended.exit_code, "")
        cause, why = "crash", f"crashes with exit code {ended.exit_code}{f' ({meaning})' * bool(meaning)}"
    text = f"{held.name} {why}{_repeated(held, ended)}"
    remedies = (*_undo(held), *_edit(held))
    yield _finding(held, cause, text, _ending(held, ended), held.log, remedies=remedies)


def not_ready(held: Held) -> Iterator[Finding]:
    """It runs, but gets no traffic."""
    if held.status.state.running is None or held.status.ready:
        return
    said = held.facts.event(held.pod.metadata.uid, ("Unhealthy",))
    if said is None:
        text = f"{held.name} runs, but is not ready yet"
        yield _finding(held, "readiness", text, (), held.link("instance-logs"), health="busy")
        return
    probe, _, answer = said.message.partition(" probe ")
    answer = one_line(answer.partition(": ")[2])
    text = f"{held.name} runs, but is not ready: its {probe.lower()} probe fails{f' ({answer})' * bool(answer)}"
    evidence = event_evidence(said, held.facts.cluster)
    yield _finding(held, "readiness", text, evidence, held.link("instance-logs"), remedies=_edit(held), health="warn")


def ran_into_trouble(held: Held) -> Iterator[Finding]:
    """It runs again after a recent failure."""
    ended = held.status.last_state.terminated
    recent = ended is not None and since(ended.finished_at, held.facts.now) < _RECENTLY
    if ended is None or not recent or ended.exit_code == 0 or held.status.state.running is None:
        return
    limit = held.spec.resources.limits.get("memory", "no limit")
    why = f"it was out of memory ({limit})" if ended.reason == "OOMKilled" else f"exit code {ended.exit_code}"
    text = f"{held.name} runs again after a restart: {why}{_repeated(held, ended)}"
    yield _finding(held, "restarted", text, (), held.log, health="warn")


_RULES = (cannot_pull, cannot_be_made, out_of_memory, unhealthy, crashes, not_ready, ran_into_trouble)
"""From the cause to the symptom: the first finding counts."""


def _current_end(held: Held) -> Terminated | None:
    """How it ended, if it does not run now, or was only just started again after several failures."""
    running = held.status.state.running
    steady = running is not None and (
        held.status.restart_count < 2 or since(running.started_at, held.facts.now) > _TRIED
    )
    return None if steady or _done(held) else held.status.ended


def _done(held: Held) -> bool:
    """Whether it has done its work."""
    ended = held.status.state.terminated
    return ended is not None and ended.exit_code == 0 and held.status.state.waiting is None


def _repeated(held: Held, ended: Terminated) -> str:
    return repeated(max(held.status.restart_count, 1), ended.finished_at, held.facts.now)


def _ending(held: Held, ended: Terminated) -> tuple[Evidence, ...]:
    reason = f"{ended.reason}, " if ended.reason not in ("", "Error", "Completed") else ""
    moment = ended.finished_at.timestamp() if ended.finished_at else None
    text = f"container {held.spec.name} ended: {reason}exit code {ended.exit_code}"
    return (Evidence("container", text, moment, max(held.status.restart_count, 1), held.log),)


def _start_error(message: str) -> str:
    """The part of the runtime's message that names the command (opencontainers/runc, exec: "app": …)."""
    found = re.search(r'exec: "([^"]+)": (.+?)(?:: unknown)?$', one_line(message))
    if found is None:
        return one_line(message) or "the runtime refused it"
    if "not found" in found[2] or "no such file" in found[2]:
        return f"its command {found[1]} does not exist in the image"
    return f"its command {found[1]}: {found[2]}"


def _undo(held: Held) -> tuple[ActionLink, ...]:
    """Rolling back, if its controller has been changed since it was made."""
    return tuple(link for link in held.facts.change(held.pod, "undo") if was_changed(link.target.row))


def _edit(held: Held) -> tuple[ActionLink, ...]:
    return held.facts.change(held.pod, "edit")


def _finding(
    held: Held,
    cause: str,
    text: str,
    evidence: tuple[Evidence, ...],
    link: ActionLink,
    *,
    remedies: tuple[ActionLink, ...] = (),
    health: Health = "bad",
) -> Finding:
    return Finding(cause, text, health, evidence, link, remedies, held.spec.name)
