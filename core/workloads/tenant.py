"""Where an environment's objects are in a cluster, and the labels by which they are known as its own."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass

from core.kube.client.paths import selector

ID = "id"
MANAGED_BY = "app.kubernetes.io/managed-by"
MANAGER = "gondolier"
APPLICATION = "gondolier.io/application"

MANIFEST = "gondolier.io/manifest"
"""Label of objects from a KubernetesManifest; its value is the component's name."""

BY_HAND = "by.hand"
"""The value of that label for objects created through the Python interface; no component can have this name."""

ENVIRONMENT = "gondolier.io/environment"
"""Label of all objects of an environment in a cluster that others use, too."""

SCOPE = "gondolier.io/scope"
"""Label of the objects that publish ports in a cluster without gateways."""

Labels = Mapping[str, str]
OwnershipCheck = Callable[[Labels], bool]
"""Whether an object with these labels may be changed."""


@dataclass(frozen=True, slots=True)
class Tenant:
    """The namespace of an environment's objects, and the labels that make them its own.

    A cluster that Gondolier created belongs to one environment, whose objects need no further label. In a cluster that
    others use, too, `environment` is the value of a label that distinguishes them from those of other environments.
    """

    namespace: str = "default"
    environment: str = ""

    @classmethod
    def of(cls, namespace: str, marks: Labels) -> Tenant:
        """The place that an object's labels name."""
        return cls(namespace, marks.get(ENVIRONMENT, ""))

    @property
    def is_shared(self) -> bool:
        """Whether others use the cluster, too."""
        return bool(self.environment)

    @property
    def pod_selector(self) -> str:
        """The label selector of all objects from KubernetesPods."""
        return f"{MANAGED_BY}={MANAGER},{ID},!{MANIFEST},{self._environment_selector}"

    @property
    def manifest_selector(self) -> str:
        """The label selector of all objects from KubernetesManifests."""
        return f"{MANAGED_BY}={MANAGER},{MANIFEST},{self._environment_selector}"

    @property
    def _environment_selector(self) -> str:
        return f"{ENVIRONMENT}={self.environment}" if self.environment else f"!{ENVIRONMENT}"

    def labels(self, component: str) -> dict[str, str]:
        """The labels of all objects of a component."""
        return self.replica_labels(component) | {MANAGED_BY: MANAGER}

    def replica_labels(self, pod: str) -> dict[str, str]:
        """The labels by which controllers and services find a pod's replicas."""
        return {ID: pod} | ({ENVIRONMENT: self.environment} if self.environment else {})

    def selector(self, component: str) -> str:
        """The label selector of a component's objects."""
        return selector(self.labels(component))

    def owns(self, marks: Labels) -> bool:
        """Whether an object was created for this environment, for any component."""
        return marks.get(MANAGED_BY) == MANAGER and marks.get(ENVIRONMENT, "") == self.environment

    def owns_by_manifest(self, marks: Labels) -> bool:
        """Whether an object was created for any KubernetesManifest of this environment."""
        return self.owns(marks) and marks.get(MANIFEST, BY_HAND) != BY_HAND

    def owned_by(self, component: str) -> OwnershipCheck:
        """A check whether an object was created for this component."""
        return lambda marks: self.owns(marks) and marks.get(ID) == component

    def owned_by_manifest(self, component: str) -> OwnershipCheck:
        """A check whether an object was created for this KubernetesManifest."""
        return lambda marks: self.owned_by(component)(marks) and marks.get(MANIFEST) == component


SOLE_TENANT = Tenant()
"""The place in a cluster that belongs to its environment."""
