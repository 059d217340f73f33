"""The reference pages list every field, command, key and fault that the code has."""

from __future__ import annotations

import dataclasses
import re

import pytest
from pydantic import BaseModel

from core.actions import COMPONENT_ACTIONS
from core.api.status import (
    ComponentStatus,
    ConditionStatus,
    DeploymentStatus,
    EndpointStatus,
    EnvironmentStatus,
    InstanceStatus,
    MemberStatus,
    NodeStatus,
    UsageStatus,
)
from core.cli.main import main
from core.model.document import parse
from core.model.schema.api_server import Api, Oidc
from core.model.schema.cluster import Etcd, KubernetesCluster
from core.model.schema.container import Application, ApplicationPort
from core.model.schema.daemons import Daemons
from core.model.schema.declaration import Declaration
from core.model.schema.docker_host import DockerStandaloneHost
from core.model.schema.machine_settings import MachineFile
from core.model.schema.manifest import KubernetesManifest
from core.model.schema.node_groups import ControlPlane, Gateways, NodeGroup, Pool, Workers
from core.model.schema.pod import KubernetesPod
from core.model.schema.providers import InventoryMachine, Kubeconfig, Nspawn, OpenStack
from core.model.schema.registry import Registry
from core.model.schema.release import HelmRelease
from core.model.schema.versions import minor_of
from core.simulator.faults import KINDS
from tests.kubernetes.lab import document
from tests.manual.key_table import BEGIN, END, key_table
from tests.manual.pages import PAGES, ROOT, row_names, section

KEYS = PAGES["docs/reference/keys.md"]
DOCUMENT, CLI = "docs/reference/document.md", "docs/reference/cli.md"

_FIELDS: tuple[tuple[str, str, type[BaseModel]], ...] = (
    ("Environment", "", Declaration),
    ("KubernetesCluster", "", KubernetesCluster),
    ("KubernetesCluster", "workers.", Workers),
    ("KubernetesCluster", "pools[].", Pool),
    ("KubernetesCluster", "gateways.", Gateways),
    ("KubernetesCluster", "control_plane.", ControlPlane),
    ("KubernetesCluster", "registry.", Registry),
    ("KubernetesCluster", "etcd.", Etcd),
    ("KubernetesCluster", "api.", Api),
    ("KubernetesCluster", "api.oidc.", Oidc),
    ("KubernetesPod", "", KubernetesPod),
    ("Machine settings", "files[].", MachineFile),
    ("KubernetesManifest", "", KubernetesManifest),
    ("HelmRelease", "", HelmRelease),
    ("Application", "", Application),
    ("Application", "ports[].", ApplicationPort),
    ("nspawn", "", Nspawn),
    ("inventory", "", InventoryMachine),
    ("openstack", "", OpenStack),
    ("kubeconfig", "", Kubeconfig),
)
"""The section with a model's table (a provider has its own page), the prefix of its rows, and the model."""

_SHAPES: tuple[type, ...] = (
    EnvironmentStatus,
    ComponentStatus,
    ConditionStatus,
    NodeStatus,
    MemberStatus,
    InstanceStatus,
    EndpointStatus,
    DeploymentStatus,
    UsageStatus,
)
"""What `--json` prints; the page lists etcd by its members."""


def _reference(title: str) -> str:
    provider_page = f"docs/reference/providers/{title}.md"
    return section(provider_page if provider_page in PAGES else DOCUMENT, title)


def test_the_table_of_keys_is_the_consoles_own() -> None:
    assert KEYS.count(BEGIN) == KEYS.count(END) == 1
    between = KEYS.partition(BEGIN)[2].partition(END)[0]
    assert between.strip("\n") == key_table(), "python -m tests.manual.key_table prints the right one"


def test_the_first_document_is_the_one_that_the_real_tests_deploy() -> None:
    shown = parse((ROOT / "examples/first-cluster.yaml").read_text(encoding="utf-8"))
    deployed = parse(document("http://10.0.0.1:5000"))
    same = {"registry": shown.clusters()[0].registry, "version": minor_of(deployed.clusters()[0].version)}
    assert shown.provider == deployed.provider
    assert shown.pods() == deployed.pods()
    assert shown.clusters() == tuple(cluster.model_copy(update=same) for cluster in deployed.clusters())


@pytest.mark.parametrize(("title", "prefix", "model"), _FIELDS, ids=lambda part: getattr(part, "__name__", part))
def test_every_field_of_the_document_has_its_row(title: str, prefix: str, model: type[BaseModel]) -> None:
    rows = [row.removeprefix(prefix) for row in row_names(_reference(title)) if row.startswith(prefix)]
    documented = {re.split(r"[.\[]", row)[0] for row in rows}
    common = NodeGroup.model_fields.keys() if issubclass(model, NodeGroup) else set()
    assert documented == model.model_fields.keys() - common


def test_every_field_of_all_node_groups_is_named() -> None:
    assert NodeGroup.model_fields.keys() <= set(re.findall(r"`(\w+)`", _reference("Node groups")))


def test_every_daemon_has_its_example() -> None:
    page = PAGES["docs/guides/kubernetes-settings.md"]
    assert [name for name in Daemons.model_fields if f"      {name}: {{" not in page] == []


def test_every_field_of_a_docker_host_is_named() -> None:
    named = set(re.findall(r"`(\w+)`", _reference("DockerStandaloneHost")))
    assert DockerStandaloneHost.model_fields.keys() <= named


def test_every_command_has_its_line() -> None:
    assert set(re.findall(r"(?m)^- `([\w-]+)", PAGES[CLI].partition("## Shared options")[0])) == main.commands.keys()


def test_every_action_is_named() -> None:
    assert [action for action in COMPONENT_ACTIONS if f"`{action}`" not in section(CLI, "Actions")] == []


@pytest.mark.parametrize("shape", _SHAPES, ids=lambda shape: shape.__name__)
def test_every_field_of_the_json_is_named(shape: type) -> None:
    named = set(re.findall(r"`(?:\w+\.)*(\w+)(?:\[\])?`", section(CLI, "JSON")))
    assert {field.name for field in dataclasses.fields(shape)} - {"etcd"} <= named


def test_every_fault_has_its_row() -> None:
    assert row_names(_reference("simulated")) == list(KINDS)
