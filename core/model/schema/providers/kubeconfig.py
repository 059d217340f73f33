"""The provider `kubeconfig` in a document."""

from __future__ import annotations

from collections.abc import Iterator
from typing import ClassVar, Literal

from pydantic import Field

from core.model.base import Boolean
from core.model.contradiction import Contradiction
from core.model.schema.components import MODELS, Components
from core.model.schema.providers.base import ProviderModel
from core.model.schema.registry import LOGINS, login_contradictions
from core.model.schema.secret import Credentials
from core.model.schema.strings import DnsLabel, DnsName, FilePath, Line

_HOSTED = [model.__name__ for model in MODELS if model.IN_CLUSTER]
"""The kinds of components that need no machines."""

PublicService = Literal["LoadBalancer", "NodePort"]


class Kubeconfig(ProviderModel):
    """An existing cluster, identified by a kubeconfig context."""

    HAS_CLUSTER: ClassVar[bool] = True
    LIMITS_CLOUD_SCOPE: ClassVar[bool] = False

    kind: Literal["kubeconfig"] = Field("kubeconfig", description="kubeconfig")
    context: Line = Field(description="the name of a context in the kubeconfig")
    """The context in the kubeconfig: the cluster to deploy to, and your login to it. Example: `staging`."""
    kubeconfig: FilePath | None = Field(
        None, description="the path of a kubeconfig: absolute, or beginning with `~/`; by default, the one of kubectl"
    )
    """The file that has the context. Default: the files in `$KUBECONFIG`, or `~/.kube/config`. Example:
    `~/.kube/staging`."""
    namespace: DnsLabel | None = None
    """Where the environment's objects go; without it, the context's namespace. Default: the context's namespace, or
    `default`. Example: `shop`."""
    create_namespace: Boolean = Field(False, description="true or false")
    """Whether a missing namespace is created; it is then deleted with the environment, unless others have workloads or
    Services in it."""
    publish: PublicService = Field("LoadBalancer", description="one of LoadBalancer, NodePort")
    """The type of Service for public ports."""
    dns_domain: DnsName = "cluster.local"
    """The cluster's domain, which [applications' names](../../guides/names-and-routes.md#between-applications) need."""
    registry_logins: tuple[Credentials, ...] = Field((), description=LOGINS)
    """The [logins](../../guides/workloads.md#private-images) with which pods pull private images, each with `server`,
    `username` and `password`."""

    @property
    def namespace_of_pods(self) -> str:
        return self.namespace or ""

    def contradictions(self, components: Components) -> Iterator[Contradiction]:
        yield from login_contradictions(self.registry_logins, ("provider", "registry_logins"))
        for index, component in enumerate(components):
            if not component.IN_CLUSTER:
                allowed = (
                    f"one of {', '.join(_HOSTED)}: the cluster of the provider kubeconfig exists, and has no machines"
                )
                yield Contradiction(("components", index, "kind"), component.kind, allowed, (("provider", "kind"),))
