"""The input of rules: an object's events and related objects, and helpers for building findings."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime

from core.api.live.diagnosis import ActionLink, Evidence
from core.api.objects import ClusterRef, Kind, Target
from core.kube.diagnosis.objects import Claim, ConfigMap, FullCondition, Node, Pod, StorageClass
from core.kube.diagnosis.phrases import one_line
from core.kube.rows import EventRow
from core.kube.rows.status_text import event_time
from core.kube.tables.events import event_count
from core.kube.tables.kinds import NODE, known_kind


@dataclass(frozen=True, slots=True)
class Facts:
    """The events and related objects of an object; what was not needed or could not be read is missing.

    `events` are newest first, by the uid of their object, because a pod may have the name of its predecessor.
    `controllers` are the objects with the templates of the pods, by the uid of the pod: their images and limits are
    changed there.
    `claims` and `classes` are None if they are unknown. `config_maps` are by namespace and name.
    """

    cluster: ClusterRef
    now: datetime
    events: Mapping[str, Sequence[EventRow]] = field(default_factory=dict)
    nodes: Mapping[str, Node] = field(default_factory=dict)
    claims: Mapping[str, Claim] | None = None
    classes: Sequence[StorageClass] | None = None
    controllers: Mapping[str, Target] = field(default_factory=dict)
    config_maps: Mapping[tuple[str, str], ConfigMap] = field(default_factory=dict)

    def event(self, uid: str, reasons: Collection[str], containing: str = "") -> EventRow | None:
        """The newest event about this object with one of these reasons, and with this text in its message."""
        matching = (
            event for event in self.events.get(uid, ()) if event.reason in reasons and containing in event.message
        )
        return next(matching, None)

    def target(self, kind: Kind, name: str, namespace: str = "", row: object = None) -> Target:
        """An object of this cluster."""
        return Target(self.cluster, kind, name, namespace if kind.namespaced else "", row=row)

    def change(self, pod: Pod, action: str, container: str = "") -> tuple[ActionLink, ...]:
        """An action on the object with the pod's template; empty if it is unknown."""
        controller = self.controllers.get(pod.metadata.uid)
        return () if controller is None else (ActionLink(action, replace(controller, container=container)),)

    def open_node(self, name: str) -> ActionLink:
        """A link to the diagnosis of a node."""
        return ActionLink("why", self.target(NODE, name, row=self.nodes.get(name)))


def event_evidence(event: EventRow | None, cluster: ClusterRef) -> tuple[Evidence, ...]:
    """An event as evidence, with a link to its object; empty if there is none."""
    if event is None:
        return ()
    involved, moment = event.involved_object, event_time(event)
    kind = known_kind(involved.built_in)
    link = None if kind is None else ActionLink("describe", Target(cluster, kind, involved.name, involved.namespace))
    text = f"{event.reason}: {one_line(event.message)}"
    return (Evidence("event", text, moment.timestamp() if moment else None, event_count(event), link),)


def condition_evidence(condition: FullCondition, link: ActionLink | None = None) -> Evidence:
    """A condition as evidence."""
    details = ", ".join(filter(None, (condition.reason, one_line(condition.message))))
    moment = condition.last_transition_time
    text = f"{condition.type} is {condition.status}{': ' + details if details else ''}"
    return Evidence("condition", text, moment.timestamp() if moment else None, link=link)


def condition_of(conditions: Sequence[FullCondition], kind: str) -> FullCondition | None:
    """The condition of this type, None if the object has none."""
    return next((condition for condition in conditions if condition.type == kind), None)
