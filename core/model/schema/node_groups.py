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
    """The fields that all node groups share.

    `flavor`, `image` and `availability_zone` are options of clouds; the cluster's `instance` has their defaults.
    `without` are names that the group's machines must not have. `taints` are added to those that control planes and
    gateways have anyway, which only an empty list removes.
    """

    floating_ip: Boolean = Field(True, description=_FLAG)
    labels: dict[NodeLabelKey, LabelValue] = Field(default_factory=dict, description="a mapping of key to text")
    taints: tuple[Taint, ...] | None = Field(None, description=f"a list of texts: {_TAINT}")
    flavor: Line | None = Field(None, description="the name of a flavor")
    image: Line | None = Field(None, description="the name or id of an image")
    availability_zone: Line | None = Field(None, description="the name of an availability zone")
    without: tuple[DnsLabel, ...] = Field((), description="a list of machine names that are not used")
    packages: Packages = ()
    sysctls: Sysctls = Field(default_factory=dict)
    modules: Modules = ()
    files: Files = ()
    units: Units = ()


class ControlPlane(NodeGroup):
    """The machines that run the API server. `pattern` names all but the first."""

    count: Annotated[Integer, AfterValidator(_control_planes)] = Field(1, description="1, 3 or 5")
    pattern: NamePattern = "control-#"


class Workers(NodeGroup):
    """The number of workers and its maximum."""

    count: Integer = Field(2, ge=0, description=_COUNT)
    max: Integer = Field(
        default_factory=lambda fields: max(3, fields.get("count", 0)), ge=1, le=MAX_MACHINES, description=_MAX
    )


class GatewayPort(Declared):
    """A port that the gateways publish, and that firewalls open, for a Service that no pod of the document has."""

    port: PortNumber
    protocol: Protocol = Field(Protocol.TCP, description="one of TCP, UDP")


class Gateways(NodeGroup):
    """The number of gateways and its maximum, the `address` that they share, and what they serve."""

    count: Integer = Field(1, ge=0, description=_COUNT)
    max: Integer = Field(
        default_factory=lambda fields: max(2, fields.get("count", 0)), ge=1, le=MAX_MACHINES, description=_MAX
    )
    address: Address | None = Field(None, description="an unused IPv4 address in the gateways' network")
    load_balancers: Boolean = Field(True, description=_FLAG)
    open_ports: tuple[GatewayPort, ...] = Field((), description="a list of mappings with port, protocol")

    @property
    def open_port_names(self) -> tuple[str, ...]:
        """As the gateway agent takes them, such as "80/TCP"."""
        return tuple(f"{entry.port}/{entry.protocol}" for entry in self.open_ports)


class Pool(NodeGroup):
    """A further group of workers, which may be empty."""

    name: DnsLabel
    count: Integer = Field(1, ge=0, description=_COUNT)
    max: Integer = Field(
        default_factory=lambda fields: max(3, fields.get("count", 0)), ge=1, le=MAX_MACHINES, description=_MAX
    )
    pattern: NamePattern = Field(default_factory=lambda fields: f"{fields.get('name', 'pool')}-#")
