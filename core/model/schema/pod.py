"""The model of a pod, which contains applications in a cluster."""

from __future__ import annotations

from typing import Annotated, Literal

from pydantic import Discriminator, Field, Tag

from core.model.base import BaseComponent, Boolean, Declared, Integer
from core.model.schema.container import Application
from core.model.schema.labels import LabelValue, PodLabelKey
from core.model.schema.strings import DnsLabel

Workload = Literal["Deployment", "ReplicationController", "Pod"]

MAX_REPLICAS = 10000


class Autoscaled(Declared):
    """A number of replicas that keeps their average use of processors at `cpu` percent of what they request."""

    min: Integer = Field(2, ge=1, le=MAX_REPLICAS, description=f"a whole number from 1 to {MAX_REPLICAS}")
    """The fewest replicas."""
    max: Integer = Field(ge=1, le=MAX_REPLICAS, description=f"a whole number from 1 to {MAX_REPLICAS}")
    """The most replicas, at least `min`."""
    cpu: Integer = Field(
        70, ge=1, le=10000, description="a percentage of the requested processor time, from 1 to 10000"
    )
    """The target average CPU utilization, in percent of the applications' requests."""


Replicas = Annotated[
    Annotated[Integer, Field(ge=0, le=MAX_REPLICAS), Tag("<number>")] | Annotated[Autoscaled, Tag("<mapping>")],
    Discriminator(lambda value: "<mapping>" if isinstance(value, dict | Autoscaled) else "<number>"),
]


class KubernetesPod(BaseComponent):
    """Applications that share an address. The default of `replicas` is set late: see `with_default_replicas`."""

    IN_CLUSTER = True

    kind: Literal["KubernetesPod"] = Field("KubernetesPod", description="KubernetesPod")
    """Containers that run together in a cluster."""
    name: DnsLabel
    """The component's name, unique in the environment. Example: `web`."""
    cluster: DnsLabel = Field("", description="the name of a KubernetesCluster of this document")
    """The cluster that it runs in; omitted with the provider [kubeconfig](providers/kubeconfig.md), which is the
    cluster. Example: `alpha`."""
    labels: dict[PodLabelKey, LabelValue] = Field(default_factory=dict, description="a mapping of key to text")
    """Labels by which selectors find its replicas; `id`, `app.kubernetes.io/managed-by` and `gondolier.io/…` are set
    automatically. Example: `tier=web, team=shop`."""
    replicas: Replicas = Field(
        2, description=f"a whole number from 0 (a bare pod) to {MAX_REPLICAS}, or a mapping with min, max, cpu"
    )
    """How many copies run, or a range for [autoscaling](../guides/workloads.md#autoscaling); 0 creates one bare pod,
    which is neither scaled nor recreated elsewhere. Default: 2, or 1 with a [writable claim or host
    path](../guides/workloads.md#one-writer-for-a-volume). Example: `{min: 2, max: 6}`."""
    disruption_budget: Boolean = Field(True, description="true or false")
    """Whether a pod with two or more replicas gets a [disruption budget](../guides/workloads.md#placement)."""
    workload: Workload | None = Field(None, description="one of Deployment, ReplicationController, Pod")
    """The kind of object that runs the replicas. Default: `Deployment`, or `Pod` with 0 replicas."""
    pool: DnsLabel | None = Field(None, description="the name of a pool", exclude_if=lambda name: not name)
    """The pool, with a count above 0, on whose machines the replicas run despite its taints. Its claims' [local data
    moves](../guides/volumes.md) with it. Example: `gpu`."""
    applications: tuple[Application, ...] = Field((), description="a list of applications, each with name, image")
    """The [containers](#application) to run, with unique names; each port and protocol can be used once in a pod."""

    @property
    def min_replicas(self) -> int:
        return self.replicas.min if isinstance(self.replicas, Autoscaled) else self.replicas

    @property
    def max_replicas(self) -> int:
        return self.replicas.max if isinstance(self.replicas, Autoscaled) else self.replicas

    @property
    def claims(self) -> set[str]:
        """The names of its applications' claims."""
        return {claim for application in self.applications for claim in application.claims}

    @property
    def writable_claims(self) -> set[str]:
        """The names of the claims to which its applications may write."""
        return {claim for application in self.applications for claim in application.writable_claims}

    @property
    def exclusive_volumes(self) -> set[str]:
        """The titles of the volumes that allow only one replica at a time."""
        return {title for application in self.applications for title in application.exclusive_volumes}

    @property
    def has_writable_volumes(self) -> bool:
        return any(application.writable_volumes for application in self.applications)

    def with_default_replicas(self) -> KubernetesPod:
        """The pod with one replica if it writes to a claim or host path, and the document gives no number."""
        if "replicas" in self.model_fields_set or not self.has_writable_volumes:
            return self
        return self.model_copy(update={"replicas": 1})

    def clamp_replicas(self, present: int) -> int:
        """The allowed number of replicas that is nearest to the present one."""
        allowed = self.replicas
        return min(max(present, allowed.min), allowed.max) if isinstance(allowed, Autoscaled) else allowed

    @property
    def effective_workload(self) -> Workload:
        """The kind of Kubernetes object that is created for the pod."""
        if self.replicas == 0:
            return "Pod"
        return self.workload or "Deployment"

    @property
    def has_hosts(self) -> bool:
        """Whether one of its ports is published under a host name."""
        return any(port.host for application in self.applications for port in application.ports)
