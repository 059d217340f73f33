"""The definition of an action: where it is offered, what it needs, and why it may not be possible now."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal

from core.actions import guardrails
from core.api.objects import CONTEXT, Right, Rights, Target
from core.api.status import ComponentStatus, EnvironmentStatus
from core.model.schema.guardrails import Guardrails

Subject = Literal[
    "environment",
    "cluster",
    "workers",
    "pool",
    "gateways",
    "machine",
    "pod",
    "host",
    "container",
    "object",
    "node",
    "instance",
    "workload",
    "rollout",
    "scalable",
    "cronjob",
    "service",
    "secret",
    "flux",
    "application",
    "applicationset",
    "release",
]
"""What an action is offered on: first the parts of a document, then the categories of live objects.

A "pool" is one of the further pools of workers, a "machine" one of a cluster. A "container" runs an application on a
Docker "host". An "instance" is a Kubernetes Pod, a "workload" has pods, and a
"rollout" keeps revisions of its pods. "flux" is any object of Flux, an "application" and an "applicationset" are Argo
CD's, and a "release" is Helm's.
"""

Danger = Literal["none", "changes", "destroys"]


@dataclass(frozen=True, slots=True)
class Selection:
    """What an action applies to: an environment, one of its components, or live objects of its clusters.

    `rights` are the results of access reviews so far; `read_only` names the environments that may not be changed.
    `part` is an application of a Docker host, a pool or a machine of a cluster, or "" for the whole component;
    `guardrails` are those of the settings. `removed` is what the action would remove with each object, as far as known.
    """

    environment: EnvironmentStatus
    component: ComponentStatus | None = None
    objects: tuple[Target, ...] = ()
    rights: Rights = field(default_factory=Rights)
    read_only: frozenset[str] = frozenset()
    part: str = ""
    guardrails: Guardrails = field(default_factory=Guardrails)
    removed: Mapping[Target, Sequence[Target]] = field(default_factory=dict)

    @property
    def place(self) -> str:
        """The component, or "COMPONENT/PART"; empty if the action applies to the environment."""
        name = self.component.name if self.component else ""
        return f"{name}/{self.part}" if self.part else name


Guard = Callable[[Selection], str | None]


def always(selection: Selection) -> None:
    """The guard of actions that are always possible."""


@dataclass(frozen=True, slots=True)
class Need:
    """A right that an action needs on each of its objects; without `resource` it is the resource of the object."""

    verb: str
    subresource: str = ""
    resource: str = ""
    group: str = ""

    def of(self, target: Target) -> Right:
        """The right to review for this object, in the object's namespace."""
        resource, group = (self.resource, self.group) if self.resource else (target.kind.resource, target.kind.group)
        return Right(self.verb, resource, group, self.subresource, target.namespace)


@dataclass(frozen=True, slots=True)
class Ask:
    """A parameter that the user enters before the action; without a default it is required unless `optional`."""

    name: str
    title: str
    kind: Literal["text", "number", "flag", "choice"] = "text"
    default: Any = None
    choices: tuple[str, ...] = ()
    optional: bool = False
    help: str = ""


_KINDS: dict[Subject, str] = {
    "cluster": "KubernetesCluster",
    "workers": "KubernetesCluster",
    "pool": "KubernetesCluster",
    "gateways": "KubernetesCluster",
    "machine": "KubernetesCluster",
    "pod": "KubernetesPod",
    "host": "DockerStandaloneHost",
    "container": "DockerStandaloneHost",
}


@dataclass(frozen=True, slots=True)
class Action:
    """Something that the user can do; `guard` returns the reason why it is not possible now, or None.

    `subjects` are what it is offered on. `key` is its default key, if any. A `bulk` action accepts several objects at
    once. A `shows` action only opens a view in the front end and is not performed as an operation.
    """

    id: str
    title: str
    subjects: frozenset[Subject]
    danger: Danger
    guard: Guard = always
    key: str | None = None
    needs: tuple[Need, ...] = ()
    asks: tuple[Ask, ...] = ()
    bulk: bool = False
    shows: bool = False

    @property
    def kinds(self) -> frozenset[str]:
        """The kinds of component that it applies to."""
        return frozenset(_KINDS[subject] for subject in self.subjects if subject in _KINDS)

    def refusal(self, selection: Selection) -> str | None:
        """The first reason why it is not possible on this selection: read-only, guardrails, count, rights or state."""
        return (
            self._read_only(selection)
            or guardrails.refusal(self, selection)
            or self._too_many(selection)
            or self._not_allowed(selection)
            or self.guard(selection)
        )

    def command(self, selection: Selection) -> str:
        """The equivalent `gondolier` command for an environment or a component, "" for an action that only shows."""
        if self.shows:
            return ""
        name = selection.environment.environment
        if selection.component is None:
            return f"gondolier {self.id} {name}"
        return f"gondolier action {name}/{selection.place} {self.id}"

    def _read_only(self, selection: Selection) -> str | None:
        names = {selection.environment.environment, *(target.cluster.environment for target in selection.objects)}
        closed = sorted(names & selection.read_only)
        if self.danger == "none" or not closed:
            return None
        what = "context" if closed[0].startswith(CONTEXT) else "environment"
        return f"{what} {closed[0]} is read-only: switch that off first, with ctrl+r in the console"

    def _too_many(self, selection: Selection) -> str | None:
        if self.bulk or len(selection.objects) < 2:
            return None
        return f"{self.title}: one at a time, {len(selection.objects)} are marked"

    def _not_allowed(self, selection: Selection) -> str | None:
        for target in selection.objects:
            for need in self.needs:
                if reason := selection.rights.refusal(target.cluster, need.of(target)):
                    return reason
        return None
