"""Login keys in files of all formats, with a passphrase, and in the SSH agent."""

from __future__ import annotations

import base64
import contextlib
import dataclasses
import os
import tempfile
from pathlib import Path

import asyncssh
import pytest
from asyncssh.sk_eddsa import _SKEd25519Key
from hypothesis import given
from hypothesis import strategies as st

from core.machines.ssh.access import Access
from core.machines.ssh.connection import Connection
from core.machines.ssh.errors import LoginRefused
from core.machines.ssh.login_keys import PassphraseNeeded, login_keys
from core.support.errors import Refusal
from tests.unit.machines.agent import Agent
from tests.unit.machines.sshd import Sshd
from tests.unit.machines.temporary_user import UID

PASSPHRASE = "Zwölf Boxkämpfer"

_WHOLE = [
    key.export_private_key(form)
    for key in (
        asyncssh.generate_private_key("ssh-ed25519"),
        asyncssh.generate_private_key("ecdsa-sha2-nistp256"),
        asyncssh.generate_private_key("ssh-rsa", key_size=1024),
    )
    for form in ("openssh", "pkcs8-pem")
]

pytestmark = pytest.mark.filterwarnings("ignore:Warning. bcrypt.kdf")
"""One round is too weak for a real key, but fast enough for tests."""


async def _logged_in(access: Access) -> bool:
    machine = Connection(access)
    try:
        return (await machine.run("echo in")).stdout == "in\n"
    finally:
        await machine.close()


async def _refused(access: Access) -> str:
    with pytest.raises(Refusal) as caught:
        await _logged_in(access)
    return str(caught.value)


def _locked(sshd: Sshd, form: str = "openssh") -> Path:
    """Encrypt the login key of an sshd with a passphrase."""
    key = asyncssh.read_private_key(sshd.folder / "login")
    key.write_private_key(sshd.folder / "locked", form, passphrase=PASSPHRASE, rounds=1)
    key.write_public_key(sshd.folder / "locked.pub")
    return sshd.folder / "locked"


@pytest.mark.parametrize("form", ["openssh", "pkcs8-pem"])
async def test_an_encrypted_key_is_used_with_its_passphrase(sshd: Sshd, form: str) -> None:
    access = dataclasses.replace(sshd.access(), login_key=_locked(sshd, form))
    assert await _logged_in(dataclasses.replace(access, passphrase=PASSPHRASE))
    assert "wrong passphrase for the login key" in await _refused(dataclasses.replace(access, passphrase="x"))
    assert PASSPHRASE not in repr(dataclasses.replace(access, passphrase=PASSPHRASE))


@pytest.mark.parametrize("form", ["openssh", "pkcs8-pem"])
async def test_a_locked_key_is_used_through_the_agent(sshd: Sshd, agent: Agent, form: str) -> None:
    access = dataclasses.replace(sshd.access(), login_key=_locked(sshd, form))
    with pytest.raises(
        PassphraseNeeded, match=r"locked has a passphrase – add it to the SSH agent with `ssh-add .*locked`"
    ):
        await _logged_in(access)
    agent.add(sshd.folder / "login")
    assert await _logged_in(access)


async def test_the_agents_keys_are_used_if_the_document_allows_it(sshd: Sshd, agent: Agent) -> None:
    access = dataclasses.replace(sshd.access(), login_key=None, agent=True)
    assert "the SSH agent has no keys – add yours with `ssh-add FILE`" in await _refused(access)
    agent.add(sshd.folder / "host")
    assert "does not accept any key of the SSH agent" in await _refused(access)
    agent.add(sshd.folder / "login")
    assert await _logged_in(access)


async def test_a_missing_agent_is_reported(sshd: Sshd, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("SUDO_USER", raising=False)
    access = dataclasses.replace(sshd.access(), login_key=None, agent=True)
    assert "$SSH_AUTH_SOCK is not set" in await _refused(access)
    monkeypatch.setenv("SSH_AUTH_SOCK", str(sshd.folder / "gone"))
    assert f"no SSH agent responds at {sshd.folder}/gone" in await _refused(access)


async def test_a_public_key_selects_one_of_many_agent_keys(sshd: Sshd, agent: Agent) -> None:
    for number in range(7):
        asyncssh.generate_private_key("ssh-ed25519").write_private_key(sshd.folder / f"other{number}")
        (sshd.folder / f"other{number}").chmod(0o600)
        agent.add(sshd.folder / f"other{number}")
    agent.add(sshd.folder / "login")
    access = dataclasses.replace(sshd.access(), login_key=None, agent=True)
    with pytest.raises(LoginRefused, match=r"Too many authentication failures.*public key of the right one"):
        await _logged_in(access)
    assert await _logged_in(dataclasses.replace(access, login_key=sshd.folder / "login.pub", agent=False))


async def test_a_certificate_next_to_the_key_is_used(sshd: Sshd) -> None:
    authority = asyncssh.generate_private_key("ssh-ed25519")
    login = asyncssh.read_public_key(sshd.folder / "login.pub")
    certificate = authority.generate_user_certificate(login, "me", principals=[sshd.access().user])
    certificate.write_certificate(sshd.folder / "login-cert.pub")
    public = authority.export_public_key().decode()
    (sshd.folder / "authorized_keys").write_text(f"cert-authority {public}", encoding="utf-8")
    assert await _logged_in(sshd.access())


async def test_a_key_saved_by_any_editor_logs_in(sshd: Sshd) -> None:
    text = (sshd.folder / "login").read_text(encoding="utf-8")
    for saved in (text.replace("\n", "\r\n").encode(), text.encode("utf-8-sig"), text.encode("utf-16")):
        (sshd.folder / "saved").write_bytes(saved)
        assert await _logged_in(dataclasses.replace(sshd.access(), login_key=sshd.folder / "saved"))


@pytest.mark.parametrize(
    ("name", "content", "words"),
    [
        ("empty", b"\n", "is an empty file – use a private key file"),
        ("key.ppk", b"PuTTY-User-Key-File-3: ssh-ed25519\n", "is in PuTTY's format – convert it with `puttygen "),
        ("folder", None, "cannot be read: Is a directory"),
        (
            "notes",
            b"my key is at home",
            "cannot be used: Invalid private key – use a private key in the format that ssh-keygen",
        ),
        ("half", b"-----BEGIN OPENSSH PRIVATE KEY-----\nb3Bl", "cannot be used: Missing PEM footer"),
    ],
)
async def test_an_invalid_key_file_is_reported_with_a_fix(
    sshd: Sshd, name: str, content: bytes | None, words: str
) -> None:
    path = sshd.folder / name
    path.mkdir() if content is None else path.write_bytes(content)
    assert f"the login key {path} {words}" in await _refused(dataclasses.replace(sshd.access(), login_key=path))


async def test_public_keys_and_certificates_are_not_accepted_as_private_keys(sshd: Sshd) -> None:
    public = asyncssh.read_public_key(sshd.folder / "login.pub")
    asyncssh.generate_private_key("ssh-ed25519").generate_user_certificate(public, "me").write_certificate(
        sshd.folder / "card"
    )
    access = sshd.access()
    message = await _refused(dataclasses.replace(access, login_key=sshd.folder / "login.pub"))
    assert "login.pub is a public key – use the private key" in message
    message = await _refused(dataclasses.replace(access, login_key=sshd.folder / "card"))
    assert "card is a certificate – use the private key that it belongs to" in message


async def test_a_key_on_a_token_is_refused_with_the_advice_to_use_the_agent(sshd: Sshd) -> None:
    path = sshd.folder / "token"
    path.write_bytes(_SKEd25519Key(bytes(range(32)), "ssh:", 1, b"handle").export_private_key())
    message = await _refused(dataclasses.replace(sshd.access(), login_key=path))
    assert f"token is on a security token – add it to the SSH agent with `ssh-add {path}`" in message


async def test_an_unreadable_key_is_reported_with_a_fix(sshd: Sshd) -> None:
    access = sshd.access()
    os.seteuid(UID)
    try:
        message = await _refused(access)
    finally:
        os.seteuid(0)
    assert "cannot be read: Permission denied – change its owner with `chown` and run `chmod 600 " in message


async def test_an_agent_variable_removed_by_sudo_is_reported(sshd: Sshd, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SUDO_USER", "ada")
    message = await _refused(dataclasses.replace(sshd.access(), login_key=None, agent=True))
    assert "sudo --preserve-env=SSH_AUTH_SOCK" in message


@given(st.data())
async def test_a_damaged_key_is_a_key_or_a_refusal(data: st.DataObject) -> None:
    whole = data.draw(st.sampled_from(_WHOLE))
    body = bytearray(base64.b64decode(b"".join(whole.splitlines()[1:-1])))
    for _ in range(data.draw(st.integers(1, 4))):
        start, end = sorted(data.draw(st.tuples(st.integers(0, len(body)), st.integers(0, len(body)))))
        body[start : min(end, start + 20)] = data.draw(st.binary(max_size=20))
    first, *_, last = whole.splitlines()
    with tempfile.NamedTemporaryFile() as file:
        file.write(b"\n".join((first, base64.b64encode(body), last, b"")))
        file.flush()
        with contextlib.suppress(Refusal):
            async with login_keys(Access("m1", "a", 22, "root", "", Path(file.name))) as keys:
                assert len(keys) == 1
