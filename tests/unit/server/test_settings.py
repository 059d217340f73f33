"""Mistakes in a server's settings: how they are named, and what applies meanwhile."""

from __future__ import annotations

from pathlib import Path

import pytest

from core.model.parsing.toml_tree import read_toml
from core.server.settings_file import SettingsFile, applied_settings, read_server_settings
from core.support.errors import Refusal

VALID = '[server]\nadministrators = ["platform"]\n'
ROLE = '[[server.roles]]\ngroup = "a"\nenvironments = ["b"]\n'
JOB = '[[server.jobs]]\nname = "a"\nissuer = "https://b"\naudience = "c"\nenvironments = ["d"]\nrole = "view"\n'
OIDC = '[server.oidc]\nissuer = "https://a"\nclient_id = "b"\n'
GRANT = '[[server.grants]]\nenvironments = ["a"]\n'


def refusal_of(directory: Path, text: str) -> str:
    (file := directory / "config.toml").write_text(text)
    with pytest.raises(Refusal) as refused:
        read_server_settings(file)
    return str(refused.value).replace(str(file), "")


@pytest.mark.parametrize(
    ("text", "place", "advice"),
    [
        ("administrator = []", ":2: server.administrator: found the unknown field", "did you mean `administrators`?"),
        ('administrators = "platform"', ':2: server.administrators: found "platform"', 'such as ["platform"]'),
        ('[server.grants]\nenvironments = ["a"]', ":2: server.grants: found a mapping", "`[[server.grants]]`"),
        ('night = "3:00"', ':2: server.night: found "3:00"', 'a time such as "03:00"'),
        ("night = 03:00:00", ":2: server.night: found 03:00:00", 'such as "03:00"'),
        ('keep = "3"', ':2: server.keep: found "3"', "without quotes"),
        ('approval = ["prod, staging"]', ":2: server.approval[0]", "the name of one environment"),
        ('approval = ["a", "Prod"]', ':2: server.approval[1]: found "Prod"', "lower-case"),
        ('certificate = "/a"', ":1: server:", "both `certificate` and `key`"),
        (f'{GRANT}{GRANT}networks = ["192.0.2.0/33"]', ":6: server.grants[1].networks[0]", "192.0.2.0/24"),
        (f"{JOB}claims = {{repository_id = 4711}}", ":8: server.jobs[0].claims.repository_id", 'in quotes: "4711"'),
        (f"{JOB}claims = {{}}", ":8: server.jobs[0].claims", "at least one claim"),
        (ROLE, ":2: server.roles[0].role: found nothing", "one of view, operate"),
        (f'{ROLE}role = "chnage"', ':5: server.roles[0].role: found "chnage"', "did you mean `change`?"),
        (f'{ROLE}role = "own"\nactions = ["delpoy"]', ":6: server.roles[0].actions[0]", "did you mean `deploy`?"),
        (f'{ROLE}role = "view"\nactions = ["deploy"]', ":2: server.roles[0]:", "deploy needs the role change"),
        ('oidc = {issuer = "http://a", client_id = "b"}', ":2: server.oidc.issuer", "`https://`"),
        ('oidc = {issuer = "https://a", client_id = "b", scopes = ["email"]}', ":2: server.oidc.scopes", '"openid"'),
        (f'{ROLE}role = "view"\nperson = "b"', ":2: server.roles[0]:", "either `group` or `person`"),
        ("administrators = [{persn = 'a'}]", ":2: server.administrators[0].persn", "did you mean `person`?"),
        (f'{OIDC}redirect_uri = "http://127.0.0.1:*"', ":5: server.oidc.redirect_uri", "`http://localhost:8250/`"),
        (f'{OIDC}redirect_uri = "http://localhost.example.org"', ":5: server.oidc.redirect_uri", "`http://localhost`"),
        (f'{OIDC}id_claim = "preferred_username"', ":5: server.oidc.id_claim", "sub, oid or email"),
        ("[sever.oidc]", ":2: sever: found the unknown field", "did you mean `server`?"),
    ],
)
def test_a_mistake_is_named_with_its_place_and_what_is_allowed(
    tmp_path: Path, text: str, place: str, advice: str
) -> None:
    (message,) = refusal_of(tmp_path, f"[server]\n{text}").splitlines()
    assert message.startswith(place) and advice in message


@pytest.mark.parametrize(
    ("text", "advice"),
    [
        ('webhook = {url = "hooks.example.org/hunter2"}', "a URL such as `https://"),
        (f'{OIDC}client_secret = "hunter2"', "did you mean `client_secret_file`?"),
        (f'{OIDC}client_secret_file = "hunter2"', "an absolute path"),
        ('backup = {directory = "/a", passphrase_file = "hunter2"}', "an absolute path"),
    ],
)
def test_what_may_be_a_secret_is_not_repeated(tmp_path: Path, text: str, advice: str) -> None:
    message = refusal_of(tmp_path, f"[server]\n{text}")
    assert advice in message and "hunter2" not in message


def test_patterns_that_can_match_are_valid(tmp_path: Path) -> None:
    networks = 'networks = ["192.0.2.7", "2001:db8::/32", "*.Example.org"]'
    (file := tmp_path / "config.toml").write_text(f'[server]\napproval = ["*", "prod-[!x]?"]\n{GRANT}{networks}')
    assert len(read_server_settings(file).grants[0].networks) == 3


def test_lines_are_found_through_texts_and_lists_of_tables() -> None:
    text = "# [x]\na = '''\n[b]\n'''\n[[c]]\n[[c.d]]\n[[c]]\n  [[c.d]]\n'e.f' = [\n[1],\n]\n[c.g]\nh.i = 1\n"
    tree = read_toml(text.replace("\n", "\r\n").encode("utf-8-sig"))
    paths = [("a",), ("c", 0, "d", 0), ("c", 1), ("c", 1, "d", 0, "e.f", 0), ("c", 1, "g", "h", "i")]
    assert [tree.line(path) for path in paths] == [2, 6, 7, 9, 13]


@pytest.fixture
def file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path))
    (tmp_path / "server").mkdir()
    (file := tmp_path / "config.toml").write_text(VALID)
    return file


def served(file: Path) -> SettingsFile:
    settings = SettingsFile(file)
    settings.serve(file.parent)
    return settings


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (VALID.replace("server", "sever"), "did you mean `server`?"),
        ('approval = ["site"]\n[server]', "below the line `[server]`"),
        ('mirrors = "one"\n[server]', "mirrors must be a list"),
        ("[server", "cannot be read"),
        ('[server.webhook]\nurl = "https://a"\nsecret_file = "/nowhere/secret"', "No such file or directory"),
        (None, "No such file or directory"),
    ],
)
def test_the_server_and_its_tasks_keep_the_former_settings(file: Path, text: str | None, message: str) -> None:
    settings = served(file)
    former = settings.current
    file.unlink() if text is None else file.write_text(text)
    assert settings.current == former == read_server_settings(applied_settings())
    assert message in settings.problem

    file.write_text("[server]\nkeep = 3")
    assert (settings.current.keep, read_server_settings(applied_settings()).keep, settings.problem) == (3, 3, "")


def test_a_missing_file_does_not_prevent_the_start_and_is_awaited(file: Path) -> None:
    passphrase = file.with_name("passphrase")
    file.write_text(f'[server.backup]\ndirectory = "/a"\npassphrase_file = "{passphrase}"')
    settings = served(file)
    assert settings.current.backup and ":3: server.backup.passphrase_file" in settings.problem
    passphrase.touch()
    assert settings.current.backup and "the file is empty" in settings.problem
    passphrase.write_text("a passphrase")
    assert settings.current.backup and not settings.problem
