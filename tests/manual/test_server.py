"""The pages about the server agree with its settings, roles and metrics."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from pydantic import BaseModel

from core.actions import COMPONENT_ACTIONS
from core.actions.roles import ACTION_ROLES
from core.server.settings import Backup, CiJob, Grant, HeldRole, Oidc, ServerSettings, Webhook
from core.server.settings_file import read_server_settings
from tests.manual.pages import PAGES, ROOT, blocks, section, table_rows

PAGE = "docs/reference/server.md"


@pytest.mark.parametrize(
    ("title", "model"),
    [
        ("Settings", ServerSettings),
        ("Settings", Backup),
        ("Settings", Webhook),
        ("People", Oidc),
        ("People", HeldRole),
        ("Jobs", CiJob),
        ("Grants", Grant),
    ],
)
def test_every_setting_is_named(title: str, model: type[BaseModel]) -> None:
    assert model.model_fields.keys() <= set(re.findall(r"`(\w+)`", section(PAGE, title)))


def test_each_action_is_in_the_row_of_its_role() -> None:
    rows = table_rows(PAGES[PAGE], "Role")
    listed = {action: role.strip("`") for role, actions, _ in rows for action in re.findall(r"`([\w-]+)`", actions)}
    assert dict.fromkeys(COMPONENT_ACTIONS, "operate") | listed == ACTION_ROLES


def test_every_metric_is_named() -> None:
    names = re.findall(r'_gauge\("(\w+)"', (ROOT / "core/server/metrics.py").read_text())
    assert set(re.findall(r"`gondolier_(\w+)`", section(PAGE, "Metrics"))) == set(names)


def test_the_settings_of_the_guides_are_valid_together(tmp_path: Path) -> None:
    texts = [*blocks("docs/start/team.md", "toml"), *blocks("docs/guides/automation.md", "toml")]
    (file := tmp_path / "config.toml").write_text("\n".join(texts))
    settings = read_server_settings(file)
    assert settings.grants and settings.roles and settings.backup and len(settings.jobs) == 2
