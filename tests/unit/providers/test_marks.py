"""The owner of a machine is determined from its mark."""

from __future__ import annotations

import base64
import subprocess
from dataclasses import replace
from pathlib import Path

import pytest

from core.machines.observed import HostFacts
from core.providers import ownership
from core.providers.marks import Mark, describe_owner, desired_mark, fingerprint, is_same_machine, read_mark
from tests.unit.providers.host_facts import host

AUTHORITY = b"-----BEGIN CERTIFICATE-----\nYXV0aG9yaXR5\n-----END CERTIFICATE-----\n"
OURS = Mark("0" * 12, "ada@desk:/home/ada", "site", "alpha", "kube-1", fingerprint(AUTHORITY))


def marked(**changes: object) -> HostFacts:
    """A machine with our mark, except for some fields."""
    return host(mark=replace(OURS, **changes).text)


@pytest.mark.parametrize(
    ("facts", "owner"),
    [
        (host(), ""),
        (marked(), ""),
        (marked(place="ada@laptop:/home/ada"), ""),
        (host(authority=AUTHORITY), ""),
        (host(authority=b"another"), "a cluster that carries no mark and whose keys are not in this home"),
        (host(hosts=True), "a Docker host that carries no mark and is not known to this home"),
        (host(mark=b"{"), "somebody whose mark cannot be read"),
        (marked(machine="kube-2"), "this cluster already, as kube-2"),
        (marked(authority="f" * 64), "an earlier cluster alpha of environment site, whose keys are gone"),
        (marked(authority="f" * 64, component="beta"), "cluster beta of environment site of this home"),
        (marked(authority="", component="box"), "Docker host box of environment site of this home"),
        (
            marked(home="1" * 12, place="bob@desk:/home/bob"),
            "cluster alpha of environment site, which is operated from bob@desk:/home/bob",
        ),
    ],
)
def test_the_owner_is_read_from_the_mark(facts: HostFacts, owner: str) -> None:
    assert describe_owner(OURS, facts, is_recorded=False) == owner


def test_a_docker_host_without_a_mark_is_ours_where_our_records_have_it() -> None:
    assert describe_owner(replace(OURS, authority=""), host(hosts=True), is_recorded=True) == ""


def test_a_moved_environment_belongs_to_the_later_home() -> None:
    later = replace(OURS, home="1" * 12, place="bob@desk:/home/bob", term=1)
    assert describe_owner(later, marked(), is_recorded=True) == ""
    taken_over = desired_mark(later, marked())
    assert taken_over == later
    assert "bob@desk" in describe_owner(OURS, host(mark=taken_over.text), is_recorded=True)
    # The first home takes the machine back by name. Its workloads stay, and the other home learns of it from the term.
    assert is_same_machine(OURS, host(mark=taken_over.text))
    back = desired_mark(OURS, host(mark=taken_over.text))
    assert back == replace(OURS, term=2)
    assert "ada@desk" in describe_owner(later, host(mark=back.text), is_recorded=True)


def test_unknown_keys_in_a_mark_are_ignored() -> None:
    assert read_mark(OURS.text.replace(b"{", b'{"colour": "blue",', 1)) == OURS


def test_a_mark_is_replaced_only_if_it_is_unchanged(tmp_path: Path) -> None:
    script = ownership._CHANGE.replace("/etc/gondolier", str(tmp_path / "etc"))
    file = tmp_path / "etc/owner.json"

    def changed(seen: bytes, desired: bytes) -> int:
        lines = b"".join(base64.b64encode(content) + b"\n" for content in (seen, desired))
        return subprocess.run(["sh", "-c", script], input=lines, check=False).returncode

    assert (changed(b"", b"first"), file.read_bytes()) == (0, b"first")
    assert (changed(b"", b"second"), file.read_bytes()) == (3, b"first")
    assert (changed(b"first", b"second"), file.read_bytes()) == (0, b"second")
    assert (changed(b"second", b""), file.exists()) == (0, False)
