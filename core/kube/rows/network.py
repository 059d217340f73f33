"""Services, endpoint slices and ingresses."""

from __future__ import annotations

from core.kube.rows.common import Metadata, Part


class ServicePort(Part, frozen=True):
    """A port of a service; `target_port` is a number or a container port's name."""

    port: int
    name: str = ""
    protocol: str = "TCP"
    target_port: int | str = 0
    node_port: int = 0


class ServiceSpec(Part, frozen=True):
    """The specification of a service; the address of a headless service is "None"."""

    type: str = "ClusterIP"
    cluster_ip: str = ""
    ports: tuple[ServicePort, ...] = ()
    selector: dict[str, str] = {}
    external_ips: tuple[str, ...] = ()
    external_name: str = ""


class LoadBalancerIngress(Part, frozen=True):
    """The address or host name of a load balancer."""

    ip: str = ""
    hostname: str = ""


class LoadBalancer(Part, frozen=True):
    """The external addresses of a service or an ingress."""

    ingress: tuple[LoadBalancerIngress, ...] = ()


class LoadBalancerStatus(Part, frozen=True):
    """The status of a service or an ingress."""

    load_balancer: LoadBalancer = LoadBalancer()


class ServiceRow(Part, frozen=True):
    """A Service."""

    metadata: Metadata
    spec: ServiceSpec = ServiceSpec()
    status: LoadBalancerStatus = LoadBalancerStatus()


class EndpointPort(Part, frozen=True):
    """A port of an endpoint slice; None means all ports."""

    port: int | None = None
    name: str = ""
    protocol: str = "TCP"


class EndpointConditions(Part, frozen=True):
    """Whether an endpoint receives traffic; None counts as true."""

    ready: bool | None = None
    serving: bool | None = None
    terminating: bool | None = None


class Endpoint(Part, frozen=True):
    """A pod behind a service."""

    addresses: tuple[str, ...] = ()
    conditions: EndpointConditions = EndpointConditions()
    node_name: str = ""


class EndpointSliceRow(Part, frozen=True):
    """An EndpointSlice; endpoints and ports may be null in the API."""

    metadata: Metadata
    address_type: str = ""
    endpoints: tuple[Endpoint, ...] | None = None
    ports: tuple[EndpointPort, ...] | None = None


class BackendPort(Part, frozen=True):
    """A port of a service, by number or name."""

    number: int = 0
    name: str = ""


class BackendService(Part, frozen=True):
    """The service to which an ingress routes."""

    name: str
    port: BackendPort = BackendPort()


class Backend(Part, frozen=True):
    """The backend of an ingress; it may be something other than a `service`."""

    service: BackendService | None = None


class IngressPath(Part, frozen=True):
    """A path with its backend."""

    backend: Backend
    path: str = ""


class HttpRules(Part, frozen=True):
    """The paths of a host."""

    paths: tuple[IngressPath, ...] = ()


class IngressRule(Part, frozen=True):
    """A host with its paths, "" for all hosts."""

    host: str = ""
    http: HttpRules = HttpRules()


class IngressTls(Part, frozen=True):
    """Hosts, and the secret with their certificate."""

    hosts: tuple[str, ...] = ()
    secret_name: str = ""


class IngressSpec(Part, frozen=True):
    """The specification of an ingress."""

    ingress_class_name: str = ""
    default_backend: Backend | None = None
    rules: tuple[IngressRule, ...] = ()
    tls: tuple[IngressTls, ...] = ()


class IngressRow(Part, frozen=True):
    """An Ingress."""

    metadata: Metadata
    spec: IngressSpec = IngressSpec()
    status: LoadBalancerStatus = LoadBalancerStatus()

    @property
    def service_names(self) -> tuple[str, ...]:
        """The services that it routes to."""
        backends = [path.backend for rule in self.spec.rules for path in rule.http.paths]
        backends += [self.spec.default_backend] if self.spec.default_backend else []
        return tuple(dict.fromkeys(backend.service.name for backend in backends if backend.service is not None))
