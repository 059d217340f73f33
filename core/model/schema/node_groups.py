"""The groups of a cluster's nodes: control plane, workers, further pools of workers, gateways."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Annotated, Any

from pydantic import AfterValidator, Field

from core.model.base import Boolean, Declared, Integer, invalid_value
from core.model.schema.container_port import PortNumber
from core.model.schema.labels import LabelValue, NodeLabelKey, is_reserved_node_label
from core.model.schema.machine_settings import Files, Modules, Packages, Sysctls, Units
from core.model.schema.name_patterns import MAX_MACHINES, NamePattern
from core.model.schema.scope import Protocol
from core.model.schema.strings import Address, DnsLabel, Line

POOL_LABEL = "gondolier.io/pool"
"""Label of a pool's nodes, with its name."""

_COUNT = "a whole number of at least 0"
_MAX = f"a whole number from 1 to {MAX_MACHINES}"
_FLAG = "true or false"
_TAINT = "key=value:EFFECT or key:EFFECT; EFFECT is one of NoSchedule, PreferNoSchedule, NoExecute"

_TAINT_FORM = re.compile(r"(?P<key>[^=:\s]+)(=(?P<value>[^=:\s]*))?:(?P<effect>NoSchedule|PreferNoSchedule|NoExecute)")


def _taint(text: str) -> str:
    match = _TAINT_FORM.fullmatch(text)
    if match is None or is_reserved_node_label(match["key"]):
        raise invalid_value(_TAINT)
    return text


def _control_planes(count: int) -> int:
    if count not in (1, 3, 5):
        raise invalid_value("1, 3 or 5: etcd survives a failure only with an odd number of at least 3")
    return count


Taint = Annotated[str, AfterValidator(_taint)]
"""A taint as `kubectl taint` takes it."""


def taint_object(text: str) -> dict[str, str]:
    """The taint as Kubernetes stores it."""
    match = _TAINT_FORM.fullmatch(text)
    assert match is not None
    return {name: value for name, value in match.groupdict().items() if value}


def pool_scheduling(pool: str, taints: Iterable[str]) -> dict[str, Any]:
    """The fields of a pod's spec that bring it to a pool with these taints."""
    parts = map(taint_object, taints)
    tolerations = [{"key": taint["key"], "operator": "Exists", "effect": taint["effect"]} for taint in parts]
    return {"nodeSelector": {POOL_LABEL: pool}} | ({"tolerations": tolerations} if tolerations else {})


class NodeGroup(Declared):
    """The fields that all node groups share."""

    floating_ip: Boolean = Field(True, description=_FLAG)
    """On OpenStack, whether each machine gets an address that is reachable from outside."""
    labels: dict[NodeLabelKey, LabelValue] = Field(default_factory=dict, description="a mapping of key to text")
    """Labels by which pods can select these nodes; those that you set with `kubectl` stay. Example: `disk=ssd,
    rack=a`."""
    taints: tuple[Taint, ...] | None = Field(None, description=f"a list of texts: {_TAINT}")
    """Keep pods off these nodes, beside those set with `kubectl`. Control planes and gateways also have one of their
    own, unless the list is `[]`. Example: `[gpu=true:NoSchedule]`."""
    flavor: Line | None = Field(None, description="the name of a flavor")
    """On OpenStack, the size of new machines. Example: `m1.medium`."""
    image: Line | None = Field(None, description="the name or id of an image")
    """The operating system of new machines on OpenStack. Example: `debian-12`."""
    availability_zone: Line | None = Field(None, description="the name of an availability zone")
    """On OpenStack, the zone in which the machines are created. Example: `az1`."""
    without: tuple[DnsLabel, ...] = Field((), description="a list of machine names that are not used")
    """Names that the group's machines must not have: list the node that is to leave when you lower the count. Example:
    `[kube-3]`."""
    packages: Packages = ()
    """Real packages for apt, which stay when they leave the list. `NAME=VERSION` installs that version, also an older
    one, and keeps it through `update-system`. Example: `[open-iscsi, nfs-common]`."""
    sysctls: Sysctls = Field(default_factory=dict)
    """Kernel settings, now and at each boot: whole numbers, or texts as the kernel prints them. Example:
    `vm.max_map_count=262144`."""
    modules: Modules = ()
    """Kernel modules to load, now and at each boot. Example: `[iscsi_tcp]`."""
    files: Files = ()
    """Files to put on the machines; one that leaves the list is removed, or gets its former content back."""
    units: Units = ()
    """Services, sockets, timers, paths, mounts, automounts and targets of systemd to enable and start; `.service` can
    be left out. Example: `[iscsid]`."""


class ControlPlane(NodeGroup):
    """The machines that run the API server. `pattern` names all but the first."""

    count: Annotated[Integer, AfterValidator(_control_planes)] = Field(1, description="1, 3 or 5")
    """How many machines [run the API](../guides/availability.md#several-control-planes): with 3, one may fail; with 5,
    two. Example: `3`."""
    pattern: NamePattern = "control-#"
    """The names of the control planes after the first, numbered from 2, in the format of `node_pattern`. Example:
    `control-#`."""


class Workers(NodeGroup):
    """The number of workers and its maximum."""

    count: Integer = Field(2, ge=0, description=_COUNT)
    """How many machines run your applications; with 0, [the control planes do](../guides/cluster-sizes.md). Example:
    `3`."""
    max: Integer = Field(
        default_factory=lambda fields: max(3, fields.get("count", 0)), ge=1, le=MAX_MACHINES, description=_MAX
    )
    """The count at which scaling up stops. Default: 3, or the count. Example: `5`."""


class GatewayPort(Declared):
    """A port that the gateways publish, and that firewalls open, for a Service that no pod of the document has."""

    port: PortNumber
    """The public port to open on the gateways. Example: `8443`."""
    protocol: Protocol = Field(Protocol.TCP, description="one of TCP, UDP")
    """The port's transport protocol."""


class Gateways(NodeGroup):
    """The number of gateways and its maximum, the `address` that they share, and what they serve."""

    count: Integer = Field(1, ge=0, description=_COUNT)
    """How many machines take traffic from outside; with 0, the control planes do. Example: `2`."""
    max: Integer = Field(
        default_factory=lambda fields: max(2, fields.get("count", 0)), ge=1, le=MAX_MACHINES, description=_MAX
    )
    """The count at which scaling up stops. Default: 2, or the count. Example: `5`."""
    address: Address | None = Field(None, description="an unused IPv4 address in the gateways' network")
    """[One address for all gateways](../guides/gateways.md#one-address-for-all-gateways), which moves if one fails; not
    on simulated machines. Example: `10.77.0.5`."""
    load_balancers: Boolean = Field(True, description=_FLAG)
    """Whether the gateways serve [Services of type `LoadBalancer`](../guides/gateways.md#load-balancers) that name no
    class."""
    open_ports: tuple[GatewayPort, ...] = Field((), description="a list of mappings with port, protocol")
    """Further public ports of the [gateways](../guides/gateways.md), for Services of manifests, charts and
    `kubectl`."""

    @property
    def open_port_names(self) -> tuple[str, ...]:
        """As the gateway agent takes them, such as "80/TCP"."""
        return tuple(f"{entry.port}/{entry.protocol}" for entry in self.open_ports)


class Pool(NodeGroup):
    """A further group of workers, which may be empty."""

    name: DnsLabel
    """The pool's name, after which its machines are named. Example: `gpu`."""
    count: Integer = Field(1, ge=0, description=_COUNT)
    """How many machines this group has. Example: `3`."""
    max: Integer = Field(
        default_factory=lambda fields: max(3, fields.get("count", 0)), ge=1, le=MAX_MACHINES, description=_MAX
    )
    """The count at which scaling up stops. Default: 3, or the count. Example: `5`."""
    pattern: NamePattern = Field(default_factory=lambda fields: f"{fields.get('name', 'pool')}-#")
    """The names of the pool's machines, in the format of `node_pattern`. Default: the name and `-#`. Example:
    `gpu-#`."""
