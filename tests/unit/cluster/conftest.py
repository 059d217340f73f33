"""The context of a cluster without real machines, for tests of plans and stored values."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any, NoReturn

import pytest

from core.cluster.context import ClusterContext
from core.cluster.spec.blueprint import Blueprint
from core.cluster.spec.layout import Layout, Node
from core.cluster.spec.pki import Pki
from core.machines.ssh.connections import Connections
from core.model.schema.cluster import KubernetesCluster
from core.providers.base import CloudMachine
from core.store.machines import MachineRecord
from core.store.store import Store

MakeContext = Callable[..., ClusterContext]


def _no_access(name: str) -> NoReturn:
    raise AssertionError(f"these tests do not connect to {name}")


@pytest.fixture
def store(tmp_path: Path) -> Iterator[Store]:
    with Store(tmp_path / "home") as opened:
        opened.environments.ensure("lab")
        yield opened


@pytest.fixture
def make_context(store: Store, tmp_path: Path) -> MakeContext:
    """Creates a context of cluster alpha; all machines run, except those in `lost`."""

    def make(
        nodes: Sequence[Node], leaving: Sequence[Node] = (), *, lost: Sequence[str] = (), cloud: Any = None
    ) -> ClusterContext:
        everyone = [*nodes, *leaving]
        blueprint = Blueprint(
            cluster=KubernetesCluster(name="alpha", version="1.36"),
            layout=Layout(tuple(nodes), tuple(leaving)),
            versions={},
            pki=Pki(tmp_path / "keys"),
            addresses={node.name: node.address for node in everyone if node.address},
        )

        def identity(node: Node) -> MachineRecord:
            record = store.machines.get("lab", node.name)
            host_key = (record.host_key if record else None) or "ssh-ed25519 AAAA"
            return MachineRecord(
                "lab", "alpha", node.name, node.role, node.index, address=node.address, host_key=host_key
            )

        return ClusterContext(
            environment="lab",
            component=blueprint.cluster.name,
            blueprint=blueprint,
            cloud=cloud,
            connections=Connections(_no_access),
            artifacts=None,
            store=store,
            api=None,
            identity=identity,
            check=lambda name, facts: "",
            ownership=None,
            machines={node.name: machine_of(node) for node in everyone if node.name not in lost},
        )

    return make


def machine_of(node: Node) -> CloudMachine:
    return CloudMachine(node.name, f"lab/{node.name}", "running", node.address)


def control_plane() -> Node:
    return Node("kube-1", "control-plane", 1, "10.0.0.11")


def worker(number: int) -> Node:
    return Node(f"kube-{number}", "worker", number - 1, f"10.0.0.{10 + number}")


def gateway() -> Node:
    return Node("gateway-1", "gateway", 1, "10.0.0.30")


def quiet(text: str, level: str = "info") -> None:
    pass
