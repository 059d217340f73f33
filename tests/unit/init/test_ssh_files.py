"""Each ~/.ssh/config and known_hosts with which the real ssh logs in leads to the same user and port here."""

from __future__ import annotations

import asyncio
import shutil
import socket
import subprocess
from collections.abc import Mapping
from contextlib import AsyncExitStack
from pathlib import Path

import pytest

from core.backend.init.destinations import trusted_contacts
from core.backend.init.logins import Logins
from core.machines.ssh import openssh
from tests.unit.init.user import User
from tests.unit.machines.agent import Agent
from tests.unit.machines.conftest import SshdMaker
from tests.unit.machines.sshd import Sshd
from tests.unit.machines.temporary_user import NAME, TemporaryUser

pytestmark = pytest.mark.skipif(not shutil.which("ssh"), reason="needs ssh")

ENTRY = "Host my_web\nHostName 127.0.0.1\nPort {port}\nUser root\nIdentityFile {ssh}/key\n"
KNOWN = "[127.0.0.1]:{port} {key}\n"

CASES = {
    "equals, case and quotes": {"config": 'host="my_web"\n\thostname = 127.0.0.1\nPORT={port}\n' + ENTRY},
    "Windows' line ends": {"config": ENTRY.replace("\n", "\r\n"), "known_hosts": KNOWN.replace("\n", "\r\n")},
    "comments after values": {"config": ENTRY.replace("\n", " # Ada's\n")},
    "a comment that names the host": {"config": "Host old # before my_web\nPort 1\n" + ENTRY},
    "Latin-1": {"config": "# B\xfcro\n" + ENTRY, "known_hosts": KNOWN.replace("\n", " J\xfcrgen\n")},
    "UTF-8": {"known_hosts": KNOWN.replace("\n", " J\xc3\xbcrgen\n")},
    "a key that is absent": {"config": ENTRY + "Host *\nIdentityFile {ssh}/absent\n"},
    "an absent key among the only ones": {"config": ENTRY + "IdentitiesOnly yes\nIdentityFile {ssh}/absent\n"},
    "a public key": {"config": ENTRY + "IdentityFile {ssh}/other.pub\n", "other.pub": "{key}\n"},
    "includes in order": {
        "config": "Include {ssh}/*.conf",
        **{f"{number}.conf": ENTRY if number == 11 else "User nobody" for number in range(11, 40)},
    },
    "a proxy after equals": {"config": ENTRY + "ProxyCommand=none\n"},
    "a terminal": {"config": ENTRY + "RequestTTY force\n"},
    "times with units": {"config": ENTRY + "ServerAliveInterval 1m\nConnectTimeout 30s\n"},
    "tokens in known_hosts' path": {
        "config": ENTRY + "UserKnownHostsFile {ssh}/%h\n",
        "known_hosts": "",
        "127.0.0.1": KNOWN,
    },
    "capitals and tabs": {"config": ENTRY + "HostKeyAlias shop\n", "known_hosts": "other,Shop\t{key}"},
    "patterns": {"known_hosts": "[127.0.0.*]:{port},!other {key}"},
    "a hidden file among the included": {
        "config": "Include conf.d/*",
        "conf.d/web": ENTRY,
        "conf.d/.web.old": "Host my_web\nPort 1\n",
    },
    "a certificate that is absent": {"config": ENTRY + "CertificateFile ~/.ssh/gone-cert.pub\n"},
    "tokens in a key's path": {"config": ENTRY.replace("{ssh}/key", "${{HOME}}/.ssh/%k/../key"), "my_web/file": ""},
    "a condition with tokens": {"config": 'Match exec "test %n = other"\nPort 1\nMatch all\n' + ENTRY},
    "a path with a space": {"config": ENTRY + 'UserKnownHostsFile "{ssh}/a b"\n', "known_hosts": "", "a b": KNOWN},
}

KEYLESS = ENTRY.replace("IdentityFile {ssh}/key\n", "")
WITH_AGENT = {
    "the only key is absent": KEYLESS + "Host *\nIdentityFile ~/.ssh/absent\n",
    "a variable names the agent": KEYLESS + "IdentityAgent $MYSOCK\n",
    "a variable in braces": KEYLESS + "IdentityAgent ${{MYSOCK}}\n",
    "only the public half is there": KEYLESS + "IdentitiesOnly yes\nIdentityFile {ssh}/half\n",
}

JUMP_HOST = (
    "Host jump_host\nHostName 127.0.0.1\nPort {jump_host}\n"
    "Host *\nIdentityFile {ssh}/jump_host\nUserKnownHostsFile {ssh}/known_hosts\n"
)
TUNNEL = '#!/bin/sh\necho "a message" >&2\nexec ssh -F {ssh}/config -W "$1:$2" jump_host\n'
WAYS = {
    "a script below ~": "ProxyCommand ~/.ssh/tunnel %h %p",
    "a script below $HOME": "ProxyCommand $HOME/.ssh/tunnel %h %p",
    "a URL": "ProxyJump ssh://root@127.0.0.1:{jump_host}",
    "an IPv6 address": "ProxyJump root@[::1]:{jump_host}",
    "a name": "ProxyJump jump_host",
    "two hosts": "ProxyJump jump_host,127.0.0.1:{jump_host}",
}

WHERE = "echo ${SUDO_USER:-$(id -un)}"


def write(dot_ssh: Path, sshd: Sshd, files: Mapping[str, str], **values: object) -> None:
    shutil.copy(sshd.folder / "login", dot_ssh / "key")
    for name, text in ({"config": ENTRY, "known_hosts": KNOWN} | dict(files)).items():
        (dot_ssh / name).parent.mkdir(exist_ok=True)
        content = text.format(port=sshd.port, ssh=dot_ssh, key=key_of(sshd), **values)
        (dot_ssh / name).write_bytes(content.encode("latin-1"))


def key_of(sshd: Sshd) -> str:
    return " ".join(sshd.access().host_key.split()[:2])


async def user_of_both(dot_ssh: Path) -> str:
    """The user that ssh and `init` have both logged in as."""
    # ssh ignores $HOME.
    (own := dot_ssh / "of-ssh").write_text(f"Include {dot_ssh}/config\nUserKnownHostsFile {dot_ssh}/known_hosts\n")
    command = ["ssh", "-nF", str(own), "-oBatchMode=yes", "my_web", WHERE]
    theirs = await asyncio.to_thread(subprocess.check_output, command, text=True)
    interview = User().interview("my_web")
    async with AsyncExitStack() as stack:
        login = await Logins(interview, stack).open((await trusted_contacts(interview))["my_web"])
        assert (await login.connection.run(WHERE)).stdout.strip() == theirs.strip()
    assert login.fields.keys() == {"address", "ssh_config", "host_key"}
    return theirs.strip()


@pytest.mark.parametrize("case", CASES)
async def test_what_ssh_reads(sshd: Sshd, dot_ssh: Path, case: str) -> None:
    write(dot_ssh, sshd, CASES[case])
    assert await user_of_both(dot_ssh) == "root"


@pytest.mark.skipif(not shutil.which("sudo"), reason="needs sudo")
async def test_the_final_pass_names_the_user(new_sshd: SshdMaker, dot_ssh: Path) -> None:
    config = ENTRY.replace("User root\n", "") + f"Match final host 127.0.0.1\nUser {NAME}\n"
    write(dot_ssh, new_sshd(TemporaryUser()), {"config": config})
    assert await user_of_both(dot_ssh) == NAME


@pytest.mark.parametrize("case", WITH_AGENT)
async def test_the_agent_has_the_key(
    sshd: Sshd, agent: Agent, dot_ssh: Path, monkeypatch: pytest.MonkeyPatch, case: str
) -> None:
    write(dot_ssh, sshd, {"config": WITH_AGENT[case], "half.pub": (sshd.folder / "login.pub").read_text()})
    agent.add(sshd.folder / "login")
    if "MYSOCK" in WITH_AGENT[case]:
        monkeypatch.setenv("MYSOCK", str(agent.socket))
        monkeypatch.delenv("SSH_AUTH_SOCK")
    assert await user_of_both(dot_ssh) == "root"


async def test_a_certificate_is_presented(sshd: Sshd, dot_ssh: Path) -> None:
    write(dot_ssh, sshd, {"config": ENTRY + "CertificateFile {ssh}/login-cert.pub\n"})
    public = shutil.copy(sshd.folder / "login.pub", dot_ssh)
    signing = ["ssh-keygen", "-qs", str(sshd.folder / "host"), "-I", "ada", "-n", "root", public]
    await asyncio.to_thread(subprocess.check_call, signing)
    (sshd.folder / "authorized_keys").write_text(f"cert-authority {key_of(sshd)}\n")
    assert await user_of_both(dot_ssh) == "root"


@pytest.mark.parametrize("case", WAYS)
async def test_the_way_leads_through_a_jump_host(new_sshd: SshdMaker, dot_ssh: Path, case: str) -> None:
    sshd, jump_host = new_sshd(), new_sshd()
    if "::1" in WAYS[case]:
        listen_on_ipv6(jump_host)
    shutil.copy(jump_host.folder / "login", dot_ssh / "jump_host")
    known = f"{KNOWN}[127.0.0.1]:{{jump_host}},[::1]:{{jump_host}} {key_of(jump_host)} B\xc3\xbcro\n"
    files = {"config": f"{ENTRY}{WAYS[case]}\n{JUMP_HOST}", "known_hosts": known, "tunnel": TUNNEL}
    write(dot_ssh, sshd, files, jump_host=jump_host.port)
    (dot_ssh / "tunnel").chmod(0o700)
    assert await user_of_both(dot_ssh) == "root"
    # Once for ssh, once for the host key, and once for the login.
    assert (jump_host.folder / "sshd.log").read_text().count("Accepted publickey") == 3 * (1 + ("," in WAYS[case]))


def listen_on_ipv6(sshd: Sshd) -> None:
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        pytest.skip("needs IPv6 on loopback")
    with (sshd.folder / "sshd_config").open("a") as settings:
        settings.write(f"ListenAddress [::1]:{sshd.port}\n")
    sshd.stop()
    sshd.start()


async def test_without_ssh_a_plain_entry_works(sshd: Sshd, dot_ssh: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    write(dot_ssh, sshd, {})
    monkeypatch.setattr(openssh, "is_installed", lambda: False)
    monkeypatch.delattr(openssh, "options_of")
    assert await user_of_both(dot_ssh) == "root"
