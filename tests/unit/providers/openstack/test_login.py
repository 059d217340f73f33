"""A login uses the project from the document instead of the one in clouds.yaml."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml

from core.providers.openstack.client.login import CloudLogin
from core.support.errors import Refusal

# openstacksdk emits deprecation warnings about itself.
pytestmark = pytest.mark.filterwarnings("ignore::PendingDeprecationWarning")

USER = {"auth_url": "http://127.0.0.1:9/v3", "username": "ada", "password": "p"}


def login(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, auth: dict[str, str], **entry: Any) -> dict[str, Any]:
    """The login fields that Keystone would get for the project `other`."""
    clouds = tmp_path / "clouds.yaml"
    clouds.write_text(yaml.safe_dump({"clouds": {"mine": {"auth": auth, **entry}}}))
    monkeypatch.setenv("OS_CLIENT_CONFIG_FILE", str(clouds))
    connection: Any = CloudLogin("mine", project="other").connect()
    plugin = connection.config.get_auth()
    connection.close()
    return {
        name: value
        for name in ("project_id", "project_name", "project_domain_id", "project_domain_name")
        if (value := getattr(plugin, f"_{name}"))
    }


@pytest.mark.parametrize(
    ("auth", "expected"),
    [
        # As downloaded from the dashboard.
        (
            {"project_id": "1f", "project_name": "mine", "user_domain_name": "Staff"},
            {"project_name": "other", "project_domain_name": "Staff"},
        ),
        ({"tenant_id": "1f", "user_domain_id": "s"}, {"project_name": "other", "project_domain_id": "s"}),
        (
            {"project_name": "mine", "user_domain_name": "Staff", "project_domain_name": "Labs"},
            {"project_name": "other", "project_domain_name": "Labs"},
        ),
        ({"domain_name": "Staff"}, {"project_name": "other", "project_domain_name": "Staff"}),
    ],
    ids=["id and name", "tenant's id", "a domain of its own", "no project"],
)
def test_the_login_uses_the_documents_project(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, auth: dict[str, str], expected: dict[str, str]
) -> None:
    assert login(tmp_path, monkeypatch, USER | auth) == expected


def test_an_application_credential_is_for_its_own_project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    auth = {"auth_url": USER["auth_url"], "application_credential_id": "a", "application_credential_secret": "s"}
    with pytest.raises(Refusal, match="the cloud's login is an application credential") as refused:
        login(tmp_path, monkeypatch, auth, auth_type="v3applicationcredential")
    assert refused.value.where == "provider.project"
