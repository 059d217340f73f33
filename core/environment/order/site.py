"""A cluster or Docker host as the rules see it: its steps, and what was observed before the run."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property

from core.cluster.context import ClusterContext
from core.cluster.spec.layout import Layout, Node
from core.engine.step import Step
from core.environment.context import EnvironmentContext
from core.model.phases import Extent, Phase
from core.model.schema.components import Component
from core.model.schema.manifest import KubernetesManifest
from core.model.schema.pod import KubernetesPod
from core.model.schema.release import HelmRelease


@dataclass
class Site:
    """The `steps` of a cluster with its applications, or of a Docker host, and those of the whole environment.

    A kubeconfig's cluster has the environment's `name`.
    """

    context: EnvironmentContext
    name: str
    steps: dict[Phase, list[Step]] = field(default_factory=lambda: defaultdict(list))

    @property
    def cluster(self) -> ClusterContext:
        """Raises `KeyError` unless the site is a declared cluster."""
        return self.context.clusters[self.name]

    @cached_property
    def layout(self) -> Layout:
        """The nodes; there are none unless the site is a declared cluster."""
        return self.cluster.blueprint.layout if self.name in self.context.clusters else Layout(())

    @cached_property
    def nodes(self) -> Mapping[str, Node]:
        """The declared nodes and those that leave, by name."""
        return {node.name: node for node in (*self.layout.nodes, *self.layout.leaving)}

    @cached_property
    def first_control_plane(self) -> Node:
        return self.cluster.first_control_plane

    @cached_property
    def applications(self) -> Mapping[str, Component]:
        """The cluster's pods, manifests and releases by name, in the document's order."""
        sites = _sites_of_applications(self.context)
        return {part.name: part for part in self.context.environment.components if sites.get(part.name) == self.name}

    def has(self, phase: Phase) -> bool:
        return bool(self.steps.get(phase))

    def place_of(self, step: Step) -> str:
        """The name of a step's component, machine or application: "alpha", "alpha/kube-1", "web", "box/wiki"."""
        extent, is_on_host = step.phase.extent, step.component in self.context.hosts
        if extent is Extent.MACHINE or (extent is Extent.APPLICATION and is_on_host):
            return step.id.rpartition("/")[0]
        return "" if extent is Extent.ENVIRONMENT else step.component

    def subject_of(self, step: Step) -> Node | Component | Phase | None:
        """What a rule's filters are asked about: the step's node, its application, or else its phase."""
        if step.phase.extent is Extent.MACHINE:
            return self.nodes.get(step.target)
        return self.applications.get(step.component) if step.phase.extent is Extent.APPLICATION else step.phase


def sites_of(context: EnvironmentContext, steps: Sequence[Step]) -> list[Site]:
    """The sites that these steps belong to."""
    of_applications = _sites_of_applications(context)
    sites = {context.name: Site(context, context.name)}
    for step in (step for step in steps if step.phase.extent is not Extent.ENVIRONMENT):
        is_of_application = step.phase.extent is Extent.APPLICATION
        name = of_applications.get(step.component, step.component) if is_of_application else step.component
        sites.setdefault(name, Site(context, name)).steps[step.phase].append(step)
    _share(sites.values(), [step for step in steps if step.phase.extent is Extent.ENVIRONMENT])
    return list(sites.values())


def _share(sites: Iterable[Site], steps: Sequence[Step]) -> None:
    for site in sites:
        for step in steps:
            site.steps[step.phase].append(step)


def _sites_of_applications(context: EnvironmentContext) -> dict[str, str]:
    parts = context.environment.components
    in_clusters = (part for part in parts if isinstance(part, KubernetesPod | KubernetesManifest | HelmRelease))
    return {part.name: part.cluster or context.name for part in in_clusters}
