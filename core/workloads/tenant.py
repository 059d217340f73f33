"""An environment as a tenant of a cluster: its namespace, and the labels that identify its objects."""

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

RELEASES = "helm.releases"
"""Its value for the inventory of Helm releases, and for the namespaces that were created for them."""

ENVIRONMENT = "gondolier.io/environment"
"""Label of all objects of an environment in a shared cluster."""

SCOPE = "gondolier.io/scope"
"""Label of the objects that publish ports in a cluster without gateways."""

ALIAS = "name"
"""Its value for a Service that is only another name of an application's Service."""

PULL_SECRETS = "gondolier-registry-"
"""The name prefix of an environment's pull secret in a shared cluster."""

Labels = Mapping[str, str]
OwnershipCheck = Callable[[Labels], bool]
"""Whether an object with these labels may be changed."""


@dataclass(frozen=True, slots=True)
class Tenant:
    """The namespace of an environment's objects, and their ownership labels.

    A cluster that Gondolier created belongs to one environment, whose objects need no extra label. In a shared cluster,
    `environment` is the label value that separates them from the objects of other environments, and images whose names
    begin with one of `private_images` need its pull secret. `pool_taints` are cluster, pool and taint.
    """

    namespace: str = "default"
    environment: str = ""
    private_images: tuple[str, ...] = ()
    pool_taints: tuple[tuple[str, str, str], ...] = ()

    @classmethod
    def of(cls, namespace: str, labels: Labels) -> Tenant:
        """The tenant that an object's labels refer to."""
        return cls(namespace, labels.get(ENVIRONMENT, ""))

    @property
    def is_shared(self) -> bool:
        """Whether the cluster is shared with others."""
        return bool(self.environment)

    @property
    def pull_secret(self) -> str:
        """The name of its pull secret in a shared cluster; without the environment's id, so that charts can name it."""
        return f"{PULL_SECRETS}{self.environment.rpartition('.')[0]}"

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

    def owns(self, labels: Labels) -> bool:
        """Whether an object was created for this environment, for any component."""
        return labels.get(MANAGED_BY) == MANAGER and labels.get(ENVIRONMENT, "") == self.environment

    def owns_by_manifest(self, labels: Labels) -> bool:
        """Whether an object was created for any KubernetesManifest of this environment."""
        return self.owns(labels) and labels.get(MANIFEST, BY_HAND) != BY_HAND

    def owns_alias(self, labels: Labels) -> bool:
        """Whether a Service is the plain name of an application of this environment."""
        return self.owns(labels) and ID in labels and labels.get(SCOPE) == ALIAS and MANIFEST not in labels

    def owned_by(self, component: str) -> OwnershipCheck:
        """A check whether an object was created for this component."""
        return lambda labels: self.owns(labels) and labels.get(ID) == component

    def owned_by_manifest(self, component: str) -> OwnershipCheck:
        """A check whether an object was created for this KubernetesManifest."""
        return lambda labels: self.owned_by(component)(labels) and labels.get(MANIFEST) == component


SOLE_TENANT = Tenant()
"""The tenant of a cluster that belongs to a single environment."""
