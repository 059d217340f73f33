"""The fields with which a real sshd gives a root shell."""

from __future__ import annotations

import shutil
from contextlib import AsyncExitStack
from pathlib import Path

import pytest

from core.backend.init.destinations import trusted_contacts
from core.backend.init.jump_hosts import reach
from core.backend.init.logins import Fields, Logins
from core.backend.init.requested_machines import named_machines, with_labels
from core.backend.init.survey import SCRIPT, parse_survey
from core.environment.access import logins
from core.machines.ssh.connection import Connection
from core.machines.ssh.library import asyncssh
from core.support.errors import Refusal
from tests.unit.init.user import User
from tests.unit.machines.agent import Agent
from tests.unit.machines.conftest import SshdMaker
from tests.unit.machines.sshd import Sshd
from tests.unit.machines.temporary_user import NAME, PASSWORD, TemporaryUser

needs_sudo = pytest.mark.skipif(not shutil.which("sudo"), reason="needs sudo")


async def fields_of(destination: str, user: User | None = None, **request: object) -> Fields:
    interview = (user or User()).interview(destination, accept_new_host_keys=True, **request)
    async with AsyncExitStack() as stack:
        login = await Logins(interview, stack).open((await trusted_contacts(interview))[destination])
    return {name: value for name, value in login.fields.items() if name not in ("address", "port", "host_key")}


def at(sshd: Sshd, user: str = "root") -> str:
    return f"{user}@127.0.0.1:{sshd.port}"


async def test_the_usual_keys_are_tried(sshd: Sshd, dot_ssh: Path) -> None:
    with pytest.raises(Refusal, match="there is no SSH key"):
        await fields_of(at(sshd))
    shutil.copy(sshd.folder / "host", dot_ssh / "id_ed25519")
    with pytest.raises(Refusal, match=r"does not accept the login key .* ssh-copy-id"):
        await fields_of(at(sshd))
    shutil.copy(sshd.folder / "login", dot_ssh / "id_rsa")
    (dot_ssh / "config").write_text("Host other\nUser ada\nHost *\nServerAliveInterval 5\n")
    assert await fields_of(at(sshd)) == {"user": "root", "key_file": "~/.ssh/id_rsa"}


async def test_a_named_key_replaces_one_that_is_gone(sshd: Sshd, dot_ssh: Path) -> None:
    (dot_ssh / "config").write_text("IdentityFile ~/.ssh/gone\n")
    assert (await fields_of(at(sshd), key_file=str(sshd.folder / "login")))["key_file"].endswith("/login")


async def test_a_passphrase_is_asked_for_only_if_the_agent_cannot_help(
    sshd: Sshd, dot_ssh: Path, agent: Agent, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(logins, "_typed", typed := dict[str, str]())
    asyncssh.read_private_key(sshd.folder / "login").write_private_key(dot_ssh / "id_ed25519", "pkcs8-pem", "sesame")
    with pytest.raises(Refusal, match=r"has a passphrase.*ssh-add"):
        await fields_of(at(sshd))
    assert (await fields_of(at(sshd), User("wrong", "sesame")))["key_file"] == "~/.ssh/id_ed25519"
    typed.clear()
    agent.add(sshd.folder / "login")
    assert await fields_of(at(sshd), User("sesame")) == {"user": "root", "agent": True}


async def test_an_included_entry_leads_through_its_jump_host(new_sshd: SshdMaker, dot_ssh: Path) -> None:
    hosts = {"door": new_sshd(), "web-1": new_sshd()}
    entry = "Host {}\nHostName 127.0.0.1\nPort {sshd.port}\nUser root\nIdentityFile {sshd.folder}/login\n"
    entries = "".join(entry.format(name, sshd=sshd) for name, sshd in hosts.items())
    (dot_ssh / "work").write_text(f"{entries}ProxyJump door\n")
    (dot_ssh / "config").write_text("Include work\n")
    with pytest.raises(Refusal):
        await fields_of("web-1", user := User())
    assert "make sure that `ssh web-1` works" in user.seen
    (dot_ssh / "known_hosts").write_text(f"[127.0.0.1]:{hosts['door'].port} {hosts['door'].access().host_key}")
    assert await fields_of("web-1") == {"ssh_config": True}


async def test_jump_hosts_need_no_shell(new_sshd: SshdMaker, dot_ssh: Path) -> None:
    outer, inner, machine = new_sshd(), new_sshd(), new_sshd()
    key = Path(shutil.copy(outer.folder / "login", dot_ssh / "id_ed25519"))
    for jump_host in (outer, inner):
        (jump_host.folder / "authorized_keys").write_text(f'command="false" {(outer.folder / "login.pub").read_text()}')
    options = {"jump": f"{at(outer)},{at(inner)}", "key_file": str(machine.folder / "login")}
    interview = (user := User("yes", "yes", "yes")).interview(at(machine), **options)
    async with AsyncExitStack() as stack:
        logins = Logins(interview, stack)
        (contact,) = (await reach(interview, logins, with_labels(named_machines(interview)))).values()
        assert (await logins.open(contact)).fields["jump"] == "jump-2"
    jump_hosts = [
        (jump_host.fields["port"], jump_host.fields["key_file"], jump_host.fields.get("jump"))
        for jump_host in logins.jump_hosts.values()
    ]
    assert jump_hosts == [(outer.port, f"~/.ssh/{key.name}", None), (inner.port, f"~/.ssh/{key.name}", "jump-1")]
    assert len(user.asked) == 3


@needs_sudo
async def test_the_password_of_sudo_becomes_a_reference(new_sshd: SshdMaker, tmp_path: Path) -> None:
    sshd = new_sshd(TemporaryUser(rights="ALL = (ALL) ALL"))
    destination, key = at(sshd, NAME), str(sshd.folder / "login")
    with pytest.raises(Refusal, match="--sudo-password-file"):
        await fields_of(destination, key_file=key)
    with pytest.raises(Refusal, match=r"the password is wrong$"):
        await fields_of(destination, User("guess"), key_file=key)
    assert (await fields_of(destination, User(PASSWORD), key_file=key))["sudo_password"] == {"env": "SUDO_PASSWORD"}
    (file := tmp_path / "sudo").touch(0o600)
    file.write_text(PASSWORD, encoding="utf-8")
    fields = await fields_of(destination, key_file=key, sudo_password_file=str(file))
    assert fields["sudo_password"] == {"file": "~/sudo"}


@needs_sudo
async def test_the_user_that_a_cloud_image_advises_is_taken(new_sshd: SshdMaker) -> None:
    sshd = new_sshd(TemporaryUser())
    keys = sshd.folder / "authorized_keys"
    keys.write_text(f"""command="echo 'Please login as the user \\"{NAME}\\"'" {keys.read_text()}""")
    keys.chmod(0o600)
    assert (await fields_of(at(sshd), key_file=str(sshd.folder / "login")))["user"] == NAME


@pytest.mark.skipif(not shutil.which("ss"), reason="needs iproute2")
async def test_the_real_ss_shows_who_listens(sshd: Sshd) -> None:
    connection = Connection(sshd.access())
    try:
        assert parse_survey((await connection.run(SCRIPT)).stdout).listeners[f"{sshd.port}/tcp"] == "sshd"
    finally:
        await connection.close()
