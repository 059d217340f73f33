"""The README and the pages of docs/ say what the code says: documents, tables, the picture."""

from __future__ import annotations

import dataclasses
import re
from pathlib import Path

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
from core.model.schema.manifest import KubernetesManifest
from core.model.schema.node_groups import ControlPlane, Gateways, NodeGroup, Pool, Workers
from core.model.schema.pod import KubernetesPod
from core.model.schema.providers import InventoryMachine, Kubeconfig, Nspawn, OpenStack
from core.model.schema.registry import Registry
from core.simulator.faults import KINDS
from tests.kubernetes.lab import document
from tests.manual.key_table import BEGIN, END, key_table

ROOT = Path(__file__).parents[2]
README = (ROOT / "README.md").read_text(encoding="utf-8")
PAGES = {
    path: path.read_text(encoding="utf-8") for path in (ROOT / "CONTRIBUTING.md", *sorted(ROOT.glob("docs/**/*.md")))
}
MANUAL = "\n".join((README, *PAGES.values()))
KEYS = PAGES[ROOT / "docs/reference/keys.md"]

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
    ("KubernetesManifest", "", KubernetesManifest),
    ("Application", "", Application),
    ("Application", "ports[].", ApplicationPort),
    ("nspawn", "", Nspawn),
    ("inventory", "", InventoryMachine),
    ("openstack", "", OpenStack),
    ("kubeconfig", "", Kubeconfig),
)
"""The section with a model's table, what its rows begin with, and the model."""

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
"""What `--json` prints; etcd stands in the docs with its members."""


def section(title: str) -> str:
    """The text from a heading to the next."""
    found = re.search(rf"^#+ {re.escape(title)}\n(.*?)(?=^#|\Z)", _without_code(), re.MULTILINE | re.DOTALL)
    assert found, f"no page has a section {title}"
    return found[1]


def rows(title: str) -> list[str]:
    """The first cells of a section's tables, as far as they are code."""
    return re.findall(r"^\| `([^`]+)`", section(title), re.MULTILINE)


def blocks(kind: str) -> list[str]:
    """The code blocks of this kind."""
    return re.findall(rf"^```{kind}\n(.*?)^```$", README, re.MULTILINE | re.DOTALL)


def _without_code() -> str:
    return re.sub(r"^```.*?^```$", "", MANUAL, flags=re.MULTILINE | re.DOTALL)


def test_the_table_of_keys_is_the_consoles_own() -> None:
    assert KEYS.count(BEGIN) == KEYS.count(END) == 1
    between = KEYS.partition(BEGIN)[2].partition(END)[0]
    assert between.strip("\n") == key_table(), "python -m tests.manual.key_table prints the right one"


def test_the_first_document_is_the_one_that_the_real_tests_deploy() -> None:
    shown = parse(blocks("yaml")[0])
    deployed = parse(document("http://10.0.0.1:5000"))
    same = {"registry": shown.clusters()[0].registry}
    assert shown.provider == deployed.provider
    assert shown.pods() == deployed.pods()
    assert shown.clusters() == tuple(cluster.model_copy(update=same) for cluster in deployed.clusters())


@pytest.mark.parametrize(("title", "prefix", "model"), _FIELDS, ids=lambda each: getattr(each, "__name__", each))
def test_every_field_of_the_document_has_its_row(title: str, prefix: str, model: type[BaseModel]) -> None:
    said = {re.split(r"[.\[]", row.removeprefix(prefix))[0] for row in rows(title) if row.startswith(prefix)}
    common = NodeGroup.model_fields.keys() if issubclass(model, NodeGroup) else set()
    assert said == model.model_fields.keys() - common


def test_every_field_of_all_node_groups_is_named() -> None:
    assert NodeGroup.model_fields.keys() <= set(re.findall(r"`(\w+)`", section("Node groups")))


def test_every_daemon_has_its_example() -> None:
    page = (ROOT / "docs/guides/kubernetes-settings.md").read_text(encoding="utf-8")
    assert [name for name in Daemons.model_fields if f"      {name}: {{" not in page] == []


def test_every_field_of_a_docker_host_is_named() -> None:
    named = set(re.findall(r"`(\w+)`", section("DockerStandaloneHost")))
    assert DockerStandaloneHost.model_fields.keys() <= named


def test_every_command_and_every_action_has_its_place() -> None:
    words = {row.split()[0] for row in rows("Command line")}
    assert words == main.commands.keys()
    assert all(f"`{action}`" in section("Command line") for action in COMPONENT_ACTIONS)


@pytest.mark.parametrize("shape", _SHAPES, ids=lambda shape: shape.__name__)
def test_every_field_of_the_json_is_named(shape: type) -> None:
    named = set(re.findall(r"`(?:\w+\.)*(\w+)(?:\[\])?`", section("Command line")))
    assert {field.name for field in dataclasses.fields(shape)} - {"etcd"} <= named


def test_the_picture_is_there_and_fetches_nothing() -> None:
    (picture,) = re.findall(r"!\[[^]]*\]\(([^)]+)\)", README)
    text = (ROOT / picture).read_text(encoding="utf-8")
    assert text.startswith("<svg")
    assert "@import" not in text
    assert "url(http" not in text


def test_every_fault_has_its_row() -> None:
    assert [row.strip("`") for row in rows("simulated")] == list(KINDS)


def test_every_room_is_described_and_every_named_file_exists() -> None:
    page = PAGES[ROOT / "docs/architecture.md"]
    rooms = [path.name for path in (ROOT / "core").iterdir() if (path / "__init__.py").exists()]
    assert [room for room in rooms if f"`core/{room}`" not in page] == []
    named = re.findall(r"`((?:core|tui|tests|docs)/[\w./-]+)`", page + PAGES[ROOT / "CONTRIBUTING.md"])
    assert [path for path in named if "KIND" not in path and "NAME" not in path
            and not (ROOT / path).exists()] == []  # fmt: skip


@pytest.mark.parametrize("page", [ROOT / "README.md", *PAGES], ids=lambda page: str(page.relative_to(ROOT)))
def test_every_link_leads_somewhere(page: Path) -> None:
    for target, anchor in re.findall(r"\]\((?!\w+:)([^)#\s]*)(?:#([^)]+))?\)", page.read_text(encoding="utf-8")):
        found = (page.parent / target).resolve() if target else page
        assert found.exists(), target
        assert not anchor or anchor in _anchors(found), f"{target}#{anchor}"


def _anchors(page: Path) -> set[str]:
    titles = re.findall(r"^#+ (.+)$", page.read_text(encoding="utf-8"), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles}
