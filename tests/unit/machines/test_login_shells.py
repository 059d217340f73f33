"""Commands run as root and return only their own output, whatever the login shell and its startup files print."""

from __future__ import annotations

import dataclasses
import shutil
from pathlib import Path

import pytest

from core.machines.ssh.connection import Connection
from core.machines.ssh.connections import Connections
from core.machines.ssh.errors import LoginRefused
from core.machines.state import File
from core.support.errors import Trouble
from tests.unit.machines.conftest import SshdMaker
from tests.unit.machines.temporary_user import PASSWORD, TemporaryUser

GREETING = "echo Welcome to prod-7; sh -c 'echo mind the gap >&2'; printf =="
AWKWARD = """printf '%s\\n' "it's" 'a\\\\b' "!x" 'ü'  # a comment
id -u; echo only this >&2"""
WITH_PASSWORD = "ALL = (ALL) ALL"
WITHOUT = "ALL = (ALL) NOPASSWD: ALL"

pytestmark = pytest.mark.skipif(shutil.which("sudo") is None, reason="needs Debian's sudo")


@pytest.mark.parametrize("shell", ["bash", "fish", "tcsh", "zsh"])
async def test_output_of_the_login_shell_is_ignored(new_sshd: SshdMaker, tmp_path: Path, shell: str) -> None:
    if shutil.which(shell) is None:
        pytest.skip(f"needs {shell}")
    machine = Connection(new_sshd(TemporaryUser(shell, greeting=GREETING), SHLVL="0").access())
    completed = await machine.run(AWKWARD)
    assert (completed.stdout, completed.stderr) == ("it's\na\\\\b\n!x\nü\n0\n", "only this\n")
    file = File(f"{tmp_path}/file", b"\x00\xff\n", 0o600)
    assert await machine.read(file.path) is None
    await machine.put(file)
    assert await machine.read(file.path) == file.content
    assert [line async for line in machine.stream("echo one; echo two >&2; echo three")] == ["one", "two", "three"]
    await machine.close()


async def test_only_sudo_gets_the_password(new_sshd: SshdMaker) -> None:
    access = new_sshd(TemporaryUser(rights=WITH_PASSWORD)).access()
    machine = Connection(dataclasses.replace(access, sudo_password=PASSWORD))
    completed = await machine.run("id -u; cat; tr '\\0' '\\n' </proc/$PPID/cmdline; env", stdin="input\n")
    assert completed.stdout.startswith("0\ninput\n")
    assert PASSWORD not in completed.stdout
    assert [line async for line in machine.stream("id -u")] == ["0"]
    assert PASSWORD not in repr(machine.access)
    await machine.close()


async def test_the_user_of_a_jump_host_needs_no_sudo(new_sshd: SshdMaker) -> None:
    jump = new_sshd(TemporaryUser(rights="", greeting=GREETING)).access("jump")
    inner = new_sshd(TemporaryUser(rights=WITH_PASSWORD, greeting=GREETING)).access("inner", jump)
    pool = Connections(lambda _: dataclasses.replace(inner, sudo_password=PASSWORD))
    machine = await pool.get("inner")
    assert (await machine.run("id -u; cat", stdin="input")).stdout == "0\ninput"
    assert [line async for line in machine.stream("id -u")] == ["0"]
    await pool.close()


async def test_an_unneeded_sudo_password_is_not_passed_to_the_command(new_sshd: SshdMaker) -> None:
    machine = Connection(dataclasses.replace(new_sshd(TemporaryUser()).access(), sudo_password=PASSWORD))
    assert (await machine.run("cat", stdin="input")).stdout == "input"
    await machine.close()


@pytest.mark.parametrize(
    ("rights", "password", "words"),
    [
        (
            WITH_PASSWORD,
            None,
            "a password is required – set `sudo_password` to where the password of visitor is stored",
        ),
        (WITH_PASSWORD, "guessed", "the password is wrong – correct the password that `sudo_password` refers to"),
        (
            "ALL = (ALL) /bin/true",
            PASSWORD,
            "not allowed to execute .* – allow visitor to run every command: `visitor ALL=",
        ),
        (
            "ALL = (daemon) ALL",
            PASSWORD,
            "not allowed to execute .* – allow visitor to run every command: `visitor ALL=",
        ),
        (f"{WITHOUT}\nDefaults requiretty", None, "must have a tty .* – add `Defaults:visitor !requiretty` to"),
        (f"{WITH_PASSWORD}\nDefaults requiretty", PASSWORD, "must have a tty .* – add `Defaults:visitor !requiretty`"),
        ("", PASSWORD, "visitor is not in the sudoers file. – allow visitor to run every command: `visitor ALL="),
    ],
)
async def test_a_refusal_by_sudo_is_reported_with_a_fix(
    new_sshd: SshdMaker, rights: str, password: str | None, words: str
) -> None:
    machine = Connection(dataclasses.replace(new_sshd(TemporaryUser(rights=rights)).access(), sudo_password=password))
    with pytest.raises(LoginRefused, match=f"visitor cannot become root with sudo: .*{words}"):
        await machine.run("true")
    await machine.close()


async def test_a_wrong_password_is_not_tried_with_every_command(new_sshd: SshdMaker) -> None:
    sshd = new_sshd(TemporaryUser(rights=WITH_PASSWORD))
    machine = Connection(dataclasses.replace(sshd.access(), sudo_password="guessed"))
    with pytest.raises(LoginRefused, match="the password is wrong"):
        await machine.run("true")
    sshd.stop()
    with pytest.raises(LoginRefused, match="the password is wrong"):
        await machine.run("true")
    await machine.close()


async def test_a_machine_without_sudo_is_named(new_sshd: SshdMaker) -> None:
    sshd = new_sshd(TemporaryUser(), PATH="/mnt")
    (sshd.folder / "home/env").symlink_to("/usr/bin/env")
    machine = Connection(sshd.access())
    with pytest.raises(LoginRefused, match="install sudo on the machine, or log in as root"):
        await machine.run("true")
    await machine.close()


async def test_a_machines_own_advice_is_shown(new_sshd: SshdMaker) -> None:
    sshd = new_sshd()
    # cloud-init writes this before root's keys (DISABLE_USER_OPTS in its cloudinit/ssh_util.py).
    advice = """no-port-forwarding,command="echo 'Please login as the user \\"ubuntu\\".';echo;sleep 0;exit 142" """
    (sshd.folder / "authorized_keys").write_text(advice + (sshd.folder / "login.pub").read_text())
    machine = Connection(sshd.access())
    with pytest.raises(LoginRefused, match=r'Please login as the user "ubuntu".* – set `user: ubuntu`'):
        await machine.run("true")
    with pytest.raises(LoginRefused, match='Please login as the user "ubuntu"'):
        assert [line async for line in machine.stream("true")] == []
    await machine.close()


async def test_unexpected_output_is_not_taken_for_a_files_content(new_sshd: SshdMaker, tmp_path: Path) -> None:
    (tmp_path / "base64").write_text("#!/bin/sh\necho 'Ym9v not strict'\n")
    (tmp_path / "base64").chmod(0o755)
    machine = Connection(new_sshd(PATH=f"{tmp_path}:/usr/bin:/bin").access())
    with pytest.raises(Trouble, match="/etc/hostname cannot be read: the machine returned `Ym9v not strict"):
        await machine.read("/etc/hostname")
    await machine.close()
