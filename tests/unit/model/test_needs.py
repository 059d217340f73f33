"""Every field of a document that takes text is known to name something of the deploying computer, or known not to."""

from __future__ import annotations

from collections.abc import Iterator

from pydantic import BaseModel

from core.model.needs import FIELDS
from core.model.schema.declaration import Declaration
from tests.unit.model.field_types import leaves

_SETTINGS = "packages sysctls modules units"
_GROUP = f"labels taints flavor image availability_zone without {_SETTINGS}"
HARMLESS = {
    "Declaration": "environment attachments backup_exemptions",
    "Nspawn": "subnet bridge memory",
    "InventoryMachine": "name user host_key jump node_address wireguard_address",
    "OpenStack": "region project network subnet router nameservers external_network access public_access user flavor "
    "image key_pair availability_zone spread_zones volume_type load_balancer_provider",
    "Bastion": "user host_key",
    "Kubeconfig": "namespace dns_domain",
    "KubernetesCluster": "name version node_pattern gateway_pattern dns_domain nameservers http_proxy no_proxy "
    "internal_networks "
    "pod_cidr service_cidr",
    "Workers": _GROUP,
    "Pool": f"{_GROUP} name pattern",
    "Gateways": f"{_GROUP} address",
    "GatewayPort": "protocol",
    "ControlPlane": f"{_GROUP} pattern",
    "Registry": "host mirror",
    "MirrorLogin": "username",
    "Credentials": "server username",
    "Api": "names admission",
    "Oidc": "issuer client_id username_claim username_prefix groups_claim groups_prefix",
    "Acme": "email directory",
    "Backups": "bucket region schedule rehearse",
    "Firewall": "ssh api cloud interfaces",
    "FirewallPort": "protocol sources",
    "Repair": "exempt",
    "ExternalAccount": "key_id",
    "DnsChallenge": "provider variables resolvers",
    "Daemons": "api_server controller_manager scheduler kubelet kube_proxy feature_gates",
    "Instance": "flavor image key_pair availability_zone",
    "KubernetesPod": "name cluster labels pool",
    "Application": "after name image build load catalogue parameters entrypoint command env volumes files user "
    "working_directory shared_memory",
    "ContainerFile": "content source mode owner",
    "Capabilities": "add drop",
    "Job": "name entrypoint command schedule",
    "ImageBuild": "context dockerfile target args",
    "SharedValue": "application component variable",
    "ConnectionValue": "application component protocol scheme",
    "ApplicationPort": "scope protocol host path redirect_from annotations",
    "HostPathVolume": "path",
    "ClaimVolume": "claim size storage_class owner",
    "Amounts": "cpu memory",
    "HttpProbe": "path",
    "CommandProbe": "command",
    "DockerStandaloneHost": f"name hostname http_proxy no_proxy container_cidr bridge_cidr {_SETTINGS}",
    "MachineFile": "path content source mode owner restarts",
    "KubernetesManifest": "name cluster files manifests namespace",
    "HelmRelease": "name cluster version release namespace values_files values",
}
"""Only machines and clusters use these, or their content comes with the document, or another field's grant covers them.

Add a field here only if a server never opens it, runs it or connects to it; otherwise to `core.model.needs.FIELDS`.
"""
_WITHOUT_TEXT = (int, float, bool, type(None), ...)


def fields_with_text(model: type[BaseModel]) -> Iterator[tuple[type[BaseModel], str]]:
    for name, field in model.model_fields.items():
        for leaf in leaves(field.annotation):
            if isinstance(leaf, type) and issubclass(leaf, BaseModel):
                yield from fields_with_text(leaf)
            elif leaf not in _WITHOUT_TEXT:
                yield model, name


def test_every_field_with_text_is_classified() -> None:
    others = {
        (model.__name__, name)
        for model, name in fields_with_text(Declaration)
        if not any((base, name) in FIELDS for base in model.__mro__)
    }
    assert others == {(model, name) for model, names in HARMLESS.items() for name in names.split()}


def test_every_need_is_of_a_field() -> None:
    assert [(model, name) for model, name in FIELDS if name not in model.model_fields] == []
