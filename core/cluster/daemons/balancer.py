"""The local API load balancer of workers and gateways, in clusters with several control planes or a custom network.

Each of these machines has a small HAProxy on its loopback, separate from the gateway's. kubespray does the same
(roles/kubernetes/node/templates/loadbalancer/haproxy.cfg.j2), but takes up to 30 s to drop a dead server.
"""

from __future__ import annotations

from core.cluster.spec.blueprint import LOOPBACK, Blueprint, render, secret_file, unit_file
from core.cluster.spec.layout import Node
from core.kube.client.embedded_kubeconfig import API_PORT
from core.machines.state import DesiredState, Directory, File, Unit, combine

PACKAGES = ("haproxy", "procps")

_FOLDER = "/etc/gondolier/balancer"
_CONFIGURATION = f"{_FOLDER}/haproxy.cfg"
_UNIT = "gondolier-balancer.service"
_NO_BALANCER = DesiredState(absent=(_FOLDER,), units=(Unit(_UNIT, enabled=False, running=False),))


def balancer_state(blueprint: Blueprint, node: Node) -> DesiredState:
    """The balancer of one machine; its checks log in with the kubelet's certificate."""
    pair = blueprint.pair(f"kubelet-{node.name}")
    unit = unit_file(_UNIT, configuration=_CONFIGURATION)
    files = (
        File(_CONFIGURATION, _configuration(blueprint)),
        File(f"{_FOLDER}/ca.crt", blueprint.authority("ca")),
        secret_file(f"{_FOLDER}/client.pem", pair.certificate + pair.key),
    )
    # A gateway needs the package's own service for the ports that it publishes.
    stock_units = () if node.is_gateway else (Unit("haproxy.service", enabled=False, running=False),)
    return DesiredState(
        packages=PACKAGES,
        directories=(Directory(_FOLDER, 0o700),),
        files=(unit, *files),
        # A reload keeps the port open, and ends older connections after a few seconds.
        units=(*stock_units, Unit(_UNIT, reads=(unit.path, *(file.path for file in files)), reload=True)),
    )


def without_unneeded_balancer(blueprint: Blueprint, node: Node, state: DesiredState) -> DesiredState:
    """The machine's state, plus the removal of its API balancer if the cluster needs none."""
    unneeded = not node.is_control_plane and not blueprint.has_api_balancer
    return combine([state, _NO_BALANCER]) if unneeded else state


def _configuration(blueprint: Blueprint) -> bytes:
    servers = {node.name: blueprint.address(node) for node in blueprint.layout.control_planes}
    return render("balancer.cfg.j2", folder=_FOLDER, bind=LOOPBACK, port=API_PORT, servers=servers)
