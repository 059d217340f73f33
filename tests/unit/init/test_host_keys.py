"""Destinations, and which host keys of a real sshd are trusted."""

from __future__ import annotations

import asyncio
import subprocess
from pathlib import Path

import pytest

from core.backend.init.destinations import trusted_contacts
from core.machines.ssh.config import configured_hosts
from core.machines.ssh.library import asyncssh
from core.model.destinations import Destination, destinations_problem, parse_destination, split_destinations
from core.support.errors import Refusal
from tests.unit.init.user import User
from tests.unit.machines.sshd import Sshd


def line(sshd: Sshd, key: str = "host", name: str = "") -> str:
    return f"{name or f'[127.0.0.1]:{sshd.port}'} {(sshd.folder / f'{key}.pub').read_text()}"


def fingerprint(sshd: Sshd) -> str:
    return subprocess.check_output(["ssh-keygen", "-lf", sshd.folder / "host.pub"], text=True).split()[1]


async def outcome(sshd: Sshd, *answers: str, **fields: object) -> str:
    user = User(*answers)
    try:
        await trusted_contacts(user.interview(f"root@127.0.0.1:{sshd.port}", **fields))
    except Refusal as refusal:
        return f"{user.seen}refused: {refusal}"
    return user.seen.strip()


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("web-1", Destination("web-1")),
        ("ssh://ada@203.0.113.7:2222", Destination("203.0.113.7", "ada", 2222)),
        ("ada@corp@web.example.org", Destination("web.example.org", "ada@corp")),
        ("root@2001:db8::7", Destination("2001:db8::7", "root")),
        ("[2001:db8::7]:22", Destination("2001:db8::7", None, 22)),
    ],
)
def test_destinations_are_read_as_by_ssh(text: str, expected: Destination) -> None:
    assert parse_destination(text) == expected


@pytest.mark.parametrize("text", ["", "root@", "@web", "web:0", "web:65536", "web:ssh", "-v", "a b", "http://web"])
def test_other_words_are_refused(text: str) -> None:
    with pytest.raises(Refusal):
        parse_destination(text)


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("ssh root@web -p 2022", "root@web:2022"),
        ("ssh -l ada -p2022 2001:db8::7", "ada@[2001:db8::7]:2022"),
        ("a,b, c d", "a b c d"),
        ("ssh a -p 1; ssh b", "a:1 b"),
        ("ssh://root@web:2222/", "ssh://root@web:2222/"),
        ("ssh", "ssh"),
    ],
)
def test_a_line_may_be_pasted(line: str, expected: str) -> None:
    assert split_destinations(line) == tuple(expected.split())


@pytest.mark.parametrize(
    ("line", "cause"),
    [("ssh -i key web", "--key-file"), ("a b -p 22", "one machine"), ("web -p x", "not an SSH"), ("-oA=b", "not -o")],
)
def test_a_wrong_line_gets_its_cause(line: str, cause: str) -> None:
    assert cause in destinations_problem(line)


async def test_a_fingerprint_may_be_pasted_in_any_form(sshd: Sshd) -> None:
    command = ["ssh-keygen", "-lf", str(sshd.folder / "host.pub")]
    whole = await asyncio.to_thread(subprocess.check_output, command, text=True)
    for text in (whole, fingerprint(sshd).removeprefix("SHA256:"), f"{fingerprint(sshd)}=", line(sshd)):
        assert (await outcome(sshd, fingerprints=[text])).endswith("the one that you gave"), text
    for text in (fingerprint(sshd)[:-1], "MD5:" + ":".join(["ab"] * 16), ""):
        assert "is no host key's fingerprint" in await outcome(sshd, fingerprints=[text])


async def test_a_new_key_needs_consent(sshd: Sshd, dot_ssh: Path) -> None:
    assert "use --host-key FINGERPRINT" in await outcome(sshd)
    assert "not trusted, so there was no login" in await outcome(sshd, "no")
    assert (await outcome(sshd, "yes")).endswith(f"host key {fingerprint(sshd)} is new")
    assert (await outcome(sshd, accept_new_host_keys=True)).endswith("accepted without a check")
    assert (await outcome(sshd, fingerprints=[fingerprint(sshd)])).endswith("the one that you gave")
    assert "none of those that you gave" in await outcome(sshd, "yes", fingerprints=["SHA256:" + "x" * 43])
    assert list(dot_ssh.iterdir()) == []


async def test_hashed_lines_count_beside_malformed_ones(sshd: Sshd, dot_ssh: Path) -> None:
    (file := dot_ssh / "known_hosts").write_text(line(sshd))
    await asyncio.to_thread(subprocess.run, ["ssh-keygen", "-Hf", str(file)], check=True, capture_output=True)
    file.write_bytes(b"\xff\n@odd a b\n" + file.read_bytes())
    assert (await outcome(sshd)).endswith("is in known_hosts")


@pytest.mark.parametrize("algorithm", ["ecdsa-sha2-nistp256", "ssh-rsa"])
async def test_the_known_type_of_key_is_asked_for(sshd: Sshd, dot_ssh: Path, algorithm: str) -> None:
    key = asyncssh.generate_private_key(algorithm)
    (file := sshd.folder / "second").touch(0o600)
    key.write_private_key(file)
    key.write_public_key(f"{file}.pub")
    with (sshd.folder / "sshd_config").open("a") as settings:
        settings.write(f"HostKey {file}\n")
    sshd.stop()
    sshd.start()
    shown = await outcome(sshd, fingerprints=[key.get_fingerprint()])
    assert shown.endswith(f"{key.get_fingerprint()} is the one that you gave")
    assert "none of those that you gave" in await outcome(sshd, fingerprints=["x" * 43])
    (dot_ssh / "known_hosts").write_text(line(sshd, "second"))
    assert (await outcome(sshd)).endswith(f"{key.get_fingerprint()} is in known_hosts")


async def test_a_changed_key_is_not_a_new_one(sshd: Sshd, dot_ssh: Path) -> None:
    (dot_ssh / "known_hosts").write_text(line(sshd, "login"))
    assert "error: its host key has changed" in await outcome(sshd, "yes", accept_new_host_keys=True)
    (dot_ssh / "known_hosts").write_text(line(sshd, "login", "127.0.0.1"))
    assert (await outcome(sshd, "yes")).endswith("is new"), "port 22 may be another machine"


@pytest.mark.parametrize("name", ["*", "127.0.0.1", ""])
async def test_nothing_overrides_a_revocation(sshd: Sshd, dot_ssh: Path, name: str) -> None:
    (dot_ssh / "known_hosts").write_text(f"{line(sshd)}@revoked {line(sshd, name=name)}")
    assert "is revoked" in await outcome(sshd, "yes", fingerprints=[fingerprint(sshd)])


async def test_the_configuration_names_the_file_and_the_alias(sshd: Sshd, dot_ssh: Path) -> None:
    (dot_ssh / "config").write_text("UserKnownHostsFile ~/.ssh/work\nHostKeyAlias shop\n")
    (dot_ssh / "work").write_text(line(sshd, name="shop"))
    assert (await outcome(sshd)).endswith("is in known_hosts")


async def test_a_machine_that_is_off_is_named(sshd: Sshd) -> None:
    sshd.stop()
    assert f"port {sshd.port} refuses connections" in await outcome(sshd)


def test_hosts_are_listed_through_includes(dot_ssh: Path) -> None:
    (dot_ssh / "config").write_text("Include *.conf /absent\nHost a b* !c  # d\n  HostName e\n")
    (dot_ssh / "work.conf").write_text("host=f_1\nInclude ~/.ssh/config\n")
    assert configured_hosts() == ("f_1", "a")
