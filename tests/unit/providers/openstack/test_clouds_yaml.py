"""Errors in clouds.yaml are reported clearly, and API versions that it sets for other tools are ignored."""

from __future__ import annotations

import json
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any
from unittest.mock import AsyncMock

import pytest
import yaml
from hypothesis import example, given
from hypothesis import strategies as st

from core.environment.access.logins import unlock_cloud
from core.model.schema.providers import OpenStack
from core.providers.openstack.client import missing_secrets
from core.providers.openstack.client.calls import Calls
from core.providers.openstack.client.clouds_yaml import first_file
from core.providers.openstack.client.configuration import read_cloud
from core.providers.openstack.client.login import CloudLogin
from core.support.errors import Refusal
from tests.recursion import collector_paused

# openstacksdk emits deprecation warnings about itself.
pytestmark = pytest.mark.filterwarnings("ignore::PendingDeprecationWarning")

AUTH = {"auth_url": "http://127.0.0.1:9/v3", "username": "ada", "password": "p", "user_domain_name": "Default"}


def text(auth: dict[str, Any] | None = None, **entry: Any) -> str:
    return yaml.safe_dump({"clouds": {"mine": {"auth": AUTH | (auth or {}), **entry}}}, allow_unicode=True)


@pytest.fixture
def clouds(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    file = tmp_path / "clouds.yaml"
    monkeypatch.setenv("OS_CLIENT_CONFIG_FILE", str(file))
    return file


async def refusal() -> Refusal:
    """The error message of a call to this cloud."""
    calls = Calls(CloudLogin("mine"))
    with pytest.raises(Refusal) as refused:
        await calls.query(lambda cloud: cloud.compute.servers())
    await calls.close()
    return refused.value


@pytest.mark.parametrize(
    ("content", "expected"),
    [
        ("clouds:\n  mine:\n\tauth: {}\n", "line 3 has a tab where a line begins – write"),
        (text().replace("password: p", 'password: "s3cret'), "line 5 has quotes that are not closed – write"),
        (text().replace("password: p", "password: @s3cret"), "line 5 has a character that"),
        (
            text(username="Jürgen").encode("cp1252"),
            "line 8 has text that is not valid UTF-8 (byte 150) – s",
        ),
        (text().replace("password: p", "password: |p"), "line 5 has text after a `|` or `>` – write"),
        (
            text().replace("password: p", "username: bob"),
            "line 7 has the duplicate field `username`, already in line 5 – write",
        ),
        ("export OS_USERNAME=ada", "it has no field `clouds` – take the clouds.yaml that the dashboard offers"),
        ("", "clouds.yaml has no such cloud – add it there"),
        ("clouds: {north: {}, south: {}}", "has no such cloud – choose one of north, south"),
        ("clouds:\n  mine:\n", "`mine` has no fields"),
        (text({"password": None}), "its login has no password – set OS_PASSWORD, or add `password` below `auth`"),
        (text(auth_type="v3password").replace("password: p\n", "colour: red\n"), "its login has no password"),
        (text(auth_type="v2password"), "its `auth_type` does not take `user_domain_name`"),
        (text(auth_type="none"), "its `auth_type` does not take `auth_url`"),
        (text({"auth_url": "keystone:5000"}), "`auth_url` keystone:5000 is not a valid URL"),
        (text(cacert="/nowhere").replace("http:", "https:"), "invalid path: /nowhere – correct `cacert`"),
        (text(regions=["a", {"nam": "b"}]), "Invalid region entry"),
        (text(compute_timeout="soon"), "openstacksdk failed: ValueError: could not convert"),
        (text(insecure=1), "openstacksdk failed: AttributeError"),
    ],
    ids=lambda value: None if isinstance(value, bytes) else value.split(" – ")[0][-30:] if "\n" not in value else "",
)
async def test_a_mistake_in_clouds_yaml_gives_an_error_message(
    clouds: Path, content: str | bytes, expected: str
) -> None:
    clouds.write_bytes(content if isinstance(content, bytes) else content.encode())
    message = str(await refusal())
    assert expected in message
    assert "s3cret" not in message


async def test_a_broken_file_is_not_skipped_for_the_next_one(
    clouds: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A cloud of the same name in another file is not used instead."""
    (tmp_path / "other.json").write_text(json.dumps(yaml.safe_load(text())))
    monkeypatch.setattr("openstack.config.loader.CONFIG_FILES", [str(tmp_path / "other.json")])
    clouds.write_text("clouds: [")
    assert (await refusal()).where == str(clouds)


FIELDS = "clouds:~  mine:~    auth:~      password: ~\n~  ~\t~- ~: ~&a ~*a~<<: ~0x~1e999~2026-13-45"
SIGNS = "[~{~}~'~\"~\\x~|~...~---~#~\0~ü~=~\ufeff"
TAGS = "!!int ~!!bool ~!!timestamp ~!!float ~!!binary ~!!set ~!!omap ~!!str ~!x "
PIECES = "~".join([FIELDS, SIGNS, TAGS]).split("~")


@given(st.binary(max_size=300) | st.lists(st.sampled_from(PIECES), max_size=60).map("".join).map(str.encode))
@example(b"[" * 50_000)
@example(b"clouds: &a {mine: *a}")
@example(b"clouds: {mine: {auth: {password: " + b"9" * 5_000 + b"}}}")
def test_any_file_is_read_or_refused_with_a_fix(content: bytes) -> None:
    with TemporaryDirectory() as directory, collector_paused():
        file = Path(directory) / "clouds.yaml"
        file.write_bytes(content)
        try:
            loaded = first_file([str(file)], "mine")
        except Refusal as refusal:
            assert refusal.fix
            assert refusal.where == str(file)
        else:
            assert loaded[1] is None or isinstance(loaded[1], dict)


def login() -> dict[str, Any]:
    """The login fields that Keystone would get."""
    connection: Any = CloudLogin("mine").connect()
    connection.close()
    auth: dict[str, Any] = connection.config.config["auth"]
    return auth


@pytest.mark.parametrize("ends", ["\n", "\r\n", "\r"], ids=["LF", "CRLF", "CR"])
@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_a_file_is_read_however_an_editor_saved_it(clouds: Path, encoding: str, ends: str) -> None:
    clouds.write_bytes(text({"username": "Jürgen 北"}).replace("\n", ends).encode(encoding))
    assert login()["username"] == "Jürgen 北"


@pytest.mark.parametrize("password", ["0123", "No", "22:22", "2026-01-31", "1e3", "12345678", "0x1F", "1_000", "yes"])
def test_login_fields_are_read_verbatim(clouds: Path, password: str) -> None:
    """YAML reads these values as numbers, dates and booleans."""
    clouds.write_text(text().replace("password: p", f"password: {password}"))
    assert login()["password"] == password


def test_what_is_merged_from_an_anchor_counts(clouds: Path) -> None:
    login_of_all = "all: &all {auth_url: http://127.0.0.1:9/v3, username: ada, password: 0123}\n"
    clouds.write_text(login_of_all + "clouds:\n  mine:\n    auth: {<<: *all, project_name: 007}\n")
    auth = login()
    assert (auth["username"], auth["password"], auth["project_name"]) == ("ada", "0123", "007")


@pytest.mark.parametrize(
    "entry",
    [
        {"compute_api_version": "2.1"},
        {"compute_api_version": 2.1},
        {"compute_default_microversion": "2.1"},
        {"compute_api_version": "2", "compute_default_microversion": "2.1"},
    ],
    ids=str,
)
def test_a_microversion_set_for_other_tools_is_ignored(clouds: Path, entry: dict[str, Any]) -> None:
    clouds.write_text(text(**entry))
    connection: Any = CloudLogin("mine").connect()
    version_request = connection.config._get_version_request("compute", None)
    connection.close()
    assert version_request.default_microversion is None
    assert version_request.version in (None, "2")


def sent_login() -> str:
    """The login that Keystone would get, as text."""
    plugin: Any = read_cloud("mine", None, None, 1).get_auth()
    return str(vars(plugin) | {"methods": [*map(vars, getattr(plugin, "auth_methods", ()))]})


CREDENTIAL = {
    "auth_type": "v3applicationcredential",
    "auth": {"auth_url": AUTH["auth_url"], "application_credential_id": "1f"},
}


@pytest.mark.parametrize(
    ("content", "variable", "question"),
    [
        (text({"password": None}), "OS_PASSWORD", "Password for cloud mine: "),
        (
            yaml.safe_dump({"clouds": {"mine": CREDENTIAL}}),
            "OS_APPLICATION_CREDENTIAL_SECRET",
            "Application credential secret for cloud mine: ",
        ),
    ],
    ids=["password", "application credential"],
)
async def test_a_missing_secret_comes_from_its_variable_or_is_asked_for_once(
    clouds: Path, monkeypatch: pytest.MonkeyPatch, content: str, variable: str, question: str
) -> None:
    monkeypatch.setattr(missing_secrets, "_typed", {})
    clouds.write_text(content)
    ask = AsyncMock(return_value="typed-secret")
    monkeypatch.setenv(variable, "exported-secret")
    await unlock_cloud(OpenStack(cloud="mine"), ask)
    assert "exported-secret" in sent_login() and not ask.called

    monkeypatch.delenv(variable)
    assert variable in str(await refusal())
    for _ in range(2):
        await unlock_cloud(OpenStack(cloud="mine"), ask)
    ask.assert_awaited_once_with(question)
    assert "typed-secret" in sent_login()


def test_the_password_of_the_file_is_not_replaced(clouds: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    clouds.write_text(text({"password": "written-secret"}))
    monkeypatch.setenv("OS_PASSWORD", "exported-secret")
    assert "written-secret" in sent_login() and "exported-secret" not in sent_login()
