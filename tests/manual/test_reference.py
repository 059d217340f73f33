"""The reference pages list every field, command, key and fault that the code has."""

from __future__ import annotations

import dataclasses
import re

import pytest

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
from core.model.schema.daemons import Daemons
from core.model.schema.versions import minor_of
from core.simulator.faults import KINDS
from tests.kubernetes.lab import document
from tests.manual import field_tables
from tests.manual.key_table import BEGIN, END, key_table
from tests.manual.pages import PAGES, ROOT, row_names, section

KEYS = PAGES["docs/reference/keys.md"]
DOCUMENT, CLI = "docs/reference/document.md", "docs/reference/cli.md"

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


def test_the_tables_of_fields_are_those_of_the_schema() -> None:
    for page, text in field_tables.pages().items():
        assert PAGES[page] == text, "python -m tests.manual.field_tables writes the right ones"


def test_every_daemon_has_its_example() -> None:
    page = PAGES["docs/guides/kubernetes-settings.md"]
    assert [name for name in Daemons.model_fields if f"      {name}: {{" not in page] == []


def test_every_command_has_its_line() -> None:
    assert set(re.findall(r"(?m)^- `([\w-]+)", PAGES[CLI].partition("## Shared options")[0])) == main.commands.keys()


def test_every_action_is_named() -> None:
    assert [action for action in COMPONENT_ACTIONS if f"`{action}`" not in section(CLI, "Actions")] == []


@pytest.mark.parametrize("shape", _SHAPES, ids=lambda shape: shape.__name__)
def test_every_field_of_the_json_is_named(shape: type) -> None:
    named = set(re.findall(r"`(?:\w+\.)*(\w+)(?:\[\])?`", section(CLI, "JSON")))
    assert {field.name for field in dataclasses.fields(shape)} - {"etcd"} <= named


def test_every_fault_has_its_row() -> None:
    assert row_names(section("docs/reference/providers/simulated.md", "simulated")) == list(KINDS)
