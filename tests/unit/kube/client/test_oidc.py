"""The `auth-provider` oidc, with an issuer whose refresh tokens work once."""

from __future__ import annotations

import asyncio
import json
import os
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from core.kube.client.api import Cluster
from core.kube.client.contexts import load_kubeconfig, read_contexts
from core.kube.client.kubeconfig_writing import read_provider, save_tokens
from core.kube.client.oidc import OidcLogin
from core.support.errors import Trouble, Unreachable
from tests.apiserver.issuer import Issuer, issuing
from tests.unit.kube.conftest import kubeconfig


@pytest.fixture
def issuer(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Issuer]:
    with issuing(tmp_path_factory.mktemp("issuer")) as started:
        yield started


@pytest.fixture
def file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr("core.kube.client.kubeconfig_writing._LOCK_SECONDS", 0.1)
    return tmp_path / "config"


def write(file: Path, user: dict[str, Any]) -> None:
    config = kubeconfig("https://127.0.0.1:1") | {"users": [{"name": "admin", "user": user}]}
    file.write_text(f"# Mine\n{yaml.safe_dump(config)}")


def login_of(*files: Path, clock: Any = time.time) -> OidcLogin:
    return OidcLogin(read_contexts(files).by_name["alpha"], clock)


async def test_a_valid_token_is_used_whatever_its_claims(issuer: Issuer, file: Path) -> None:
    for length in range(4):
        token = issuer.token(name="Иван Петров" + "?" * length)
        write(file, issuer.provider(id_token=token))
        assert (await login_of(file).credential()).token == token
    assert issuer.refreshes == []


async def test_new_tokens_replace_the_old_ones_and_nothing_else(issuer: Issuer, file: Path) -> None:
    write(file, issuer.provider())
    file.chmod(0o640)
    before, old = file.read_text(), read_provider(file, "admin")
    token = (await login_of(file).credential()).token
    assert file.read_text() == before.replace(old["id-token"], f'"{token}"').replace("refresh-0", '"refresh-1"')
    assert (file.stat().st_mode & 0o777, [*file.parent.iterdir()]) == (0o640, [file])


async def test_a_token_that_expires_in_an_open_client_is_refreshed(issuer: Issuer, file: Path) -> None:
    write(file, issuer.provider(id_token=issuer.token(sub="ivan", exp=int(time.time()) + 100)))
    later = 0
    login = login_of(file, clock=lambda: time.time() + later)
    first = await login.credential()
    later = 91
    assert (await login.credential()).token not in (first.token, "")
    assert len(issuer.refreshes) == 1


async def test_logins_at_the_same_time_spend_the_refresh_token_once(issuer: Issuer, file: Path) -> None:
    write(file, issuer.provider())
    credentials = await asyncio.gather(*(login_of(file).credential() for _ in range(5)))
    assert ({credential.token for credential in credentials}, len(issuer.refreshes)) == (
        {read_provider(file, "admin")["id-token"]},
        1,
    )


async def test_a_cancelled_request_loses_no_token(issuer: Issuer, file: Path) -> None:
    write(file, issuer.provider())
    spent, cancelled = threading.Event(), threading.Event()

    def delay(tokens: dict[str, str]) -> None:
        spent.set()
        cancelled.wait(60)

    issuer.amend = delay
    obtaining = asyncio.create_task(login_of(file).credential())
    while not (spent.is_set() or obtaining.done()):
        await asyncio.sleep(0.01)
    obtaining.cancel()
    await asyncio.gather(obtaining, return_exceptions=True)
    cancelled.set()
    while read_provider(file, "admin")["refresh-token"] != issuer.refresh_token:
        await asyncio.sleep(0.01)


async def test_the_tokens_go_to_the_file_with_the_user_through_its_link(issuer: Issuer, file: Path) -> None:
    contexts, link = file.with_name("contexts"), file.with_name("link")
    write(file, issuer.provider())
    contexts.write_text(text := json.dumps(kubeconfig("https://127.0.0.1:1") | {"users": []}))
    link.symlink_to(file)
    await login_of(contexts, link).credential()
    assert (link.is_symlink(), contexts.read_text()) == (True, text)
    assert read_provider(file, "admin")["refresh-token"] == "refresh-1"


async def test_nothing_is_spent_while_the_file_is_locked(issuer: Issuer, file: Path) -> None:
    write(file, issuer.provider())
    (lock := file.with_name("config.lock")).touch()
    login = login_of(file)
    with pytest.raises(Trouble, match=f"are not refreshed, .* if no kubectl is running, delete {lock}"):
        await login.credential()
    assert (issuer.refreshes, lock.exists()) == ([], True)
    lock.unlink()
    await login.credential()


async def test_tokens_that_could_not_be_saved_are_saved_later(issuer: Issuer, file: Path) -> None:
    write(file, issuer.provider())
    lock = file.with_name("config.lock")
    issuer.amend = lambda tokens: lock.touch()
    login = login_of(file)
    with pytest.raises(Trouble, match="were refreshed, but are not saved yet"):
        await login.credential()
    lock.unlink()
    await login.credential()
    assert (read_provider(file, "admin")["refresh-token"], len(issuer.refreshes)) == ("refresh-1", 1)


async def test_a_refused_token_is_not_sent_again_and_again_but_a_new_one_is(issuer: Issuer, file: Path) -> None:
    write(file, issuer.provider(refresh_token="spent"))
    login = login_of(file)
    for _ in range(3):
        with pytest.raises(Trouble, match="invalid_grant: the token was used before – log in again"):
            await login.credential()
    assert len(issuer.refreshes) == 2, "once with each way to name the client"
    write(file, issuer.provider())
    assert (await login.credential()).token


async def test_a_refresh_token_is_saved_also_without_an_id_token(issuer: Issuer, file: Path) -> None:
    write(file, issuer.provider())
    issuer.amend = lambda tokens: tokens.pop("id_token")
    with pytest.raises(Trouble, match="sent no ID token"):
        await login_of(file).credential()
    assert read_provider(file, "admin")["refresh-token"] == "refresh-1"


@pytest.mark.parametrize(
    ("settings", "error", "reason"),
    [
        ({"refresh_token": ""}, Trouble, "no valid OIDC `id-token`, and no `refresh-token`"),
        ({"idp_issuer_url": "https://127.0.0.1:1"}, Unreachable, "does not answer: .*Connection refused"),
        ({"idp_issuer_url": "127.0.0.1:1"}, Trouble, "does not begin with https://"),
        ({"idp_certificate_authority": ""}, Trouble, "certificate is not accepted"),
        ({"idp_certificate_authority": "missing"}, Trouble, "`idp-certificate-authority` cannot be used"),
    ],
)
async def test_a_failed_refresh_says_why(
    issuer: Issuer, file: Path, settings: dict[str, str], error: type[Trouble], reason: str
) -> None:
    write(file, issuer.provider(**settings))
    before = file.read_bytes()
    with pytest.raises(error, match=reason):
        await login_of(file).credential()
    assert file.read_bytes() == before


async def test_another_program_gets_no_refresh_token(issuer: Issuer, file: Path) -> None:
    write(file, issuer.provider())
    async with Cluster(read_contexts([file]).by_name["alpha"]).kubeconfig_file() as (copy, _):
        ((field, name),) = load_kubeconfig(copy)["users"][0]["user"].items()
        assert (field, Path(name).read_text()) == ("tokenFile", read_provider(file, "admin")["id-token"])


_USER = "users:\n- name: größe # who\n  user:\n    auth-provider:\n      name: oidc\n      config:"


@pytest.mark.parametrize(
    ("text", "keeps_comment"),
    [
        (f"{_USER}\n        id-token: old\n        refresh-token: 'old' # mine\n", True),
        (f"{_USER}\n        id-token: >-\n          old\n        refresh-token: old", True),
        (f"{_USER}\n        id-token:\n        refresh-token: old\n", True),
        (f"{_USER}\n        refresh-token: old\n---\nother: document\n", True),
        (f"{_USER} {{client-id: ä😀, refresh-token: old}}\n", True),
        (f"shared: &shared {{client-id: a, refresh-token: old}}\n{_USER}\n        <<: *shared\n", True),
        (f"{_USER}\n        refresh-token: &same old\n        id-token: *same\n", False),
    ],
)
def test_tokens_are_saved_in_any_spelling(file: Path, text: str, keeps_comment: bool) -> None:
    file.write_text(text, encoding="utf-8")
    os.link(file, other_name := file.with_name("other"))
    expected, tokens = load_kubeconfig(file), {"id-token": "new.id", "refresh-token": "new: #1"}
    expected["users"][0]["user"]["auth-provider"]["config"] |= tokens
    save_tokens(file, "größe", tokens)
    assert load_kubeconfig(other_name) == expected
    assert ("# who" in file.read_text(encoding="utf-8")) == keeps_comment
