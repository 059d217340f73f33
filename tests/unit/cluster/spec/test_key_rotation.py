"""Authorities and the encryption key are rotated in phases, each of which is complete whenever a run is killed."""

from __future__ import annotations

import time
from itertools import count
from pathlib import Path
from typing import Any

import pytest
import yaml

from core.cluster.spec import key_rotation
from core.cluster.spec import pki as pki_module
from core.cluster.spec.certificates import AUTHORITIES, create_authorities
from core.cluster.spec.key_rotation import Authority, EncryptionKey, RotatingKey, activate, begin, finish, phase_of
from core.cluster.spec.pki import Leaf, Pki
from core.simulator.certificates import is_trusted
from core.store.keys import write_private

SERVER = Leaf("apiserver", "ca", "kube-apiserver", uses=("server",), names=("10.0.0.1",))


@pytest.fixture
def pki(tmp_path: Path) -> Pki:
    pki = Pki(tmp_path / "keys")
    create_authorities(pki)
    pki.issue(SERVER)
    return pki


def authorities(pki: Pki) -> list[RotatingKey]:
    return [Authority(pki, name) for name in AUTHORITIES]


def accepted(pki: Pki, authority: bytes) -> bool:
    """Whether somebody who knows this authority accepts the API server's present certificate."""
    return is_trusted(pki.pair("apiserver").certificate, authority, time.time())


def test_the_order_in_the_file_is_the_state() -> None:
    assert [phase_of(generations) for generations in ([4], [1, 2], [2, 1])] == ["settled", "announced", "in use"]


def test_everybody_accepts_the_servers_certificate_in_every_phase(pki: Pki) -> None:
    keys, former = authorities(pki), pki.authority("ca")
    for change in (begin, activate, finish):
        previous = pki.authority("ca")
        change(keys)
        if not pki.is_current(SERVER):
            pki.issue(SERVER)
        # Machines that this phase has not reached yet, machines that it has, and pods that have never read anew.
        assert accepted(pki, previous)
        assert accepted(pki, pki.authority("ca"))
        assert accepted(pki, former)
    assert pki.authority("ca") not in former
    assert {key.phase for key in keys} == {"settled"}


def test_a_second_rotation_follows_the_first(pki: Pki) -> None:
    for generation in (2, 3):
        for change in (begin, activate, finish):
            change(authorities(pki))
        assert pki.generations("ca") == [generation]
    pki.issue(SERVER)
    assert accepted(pki, pki.authority("ca"))


class Killed(Exception):
    """The process ends before a file gets its name."""


def kill_at(monkeypatch: pytest.MonkeyPatch, number: int) -> None:
    """Let the write with this number fail."""
    writes = count()

    def write(path: Path, content: bytes) -> None:
        if next(writes) == number:
            raise Killed
        write_private(path, content)

    for module in (pki_module, key_rotation):
        monkeypatch.setattr(module, "write_private", write)


@pytest.mark.parametrize("number", range(20))
def test_a_rotation_killed_at_any_write_is_resumed(pki: Pki, monkeypatch: pytest.MonkeyPatch, number: int) -> None:
    former = pki.authority("ca")
    with monkeypatch.context() as patched:
        kill_at(patched, number)
        with pytest.raises(Killed):
            for change in (begin, activate, finish):
                change(authorities(pki))
    pki.issue(SERVER)
    assert accepted(pki, pki.authority("ca"))
    assert accepted(pki, former)
    for change in (begin, activate, finish):
        change(authorities(pki))
    assert [pki.generations(name) for name in AUTHORITIES] == [[2]] * 3


def test_the_encryption_key_is_rotated_in_three_steps(pki: Pki) -> None:
    key = EncryptionKey(pki)
    names = []
    for change in (begin, activate, finish):
        change([key])
        names.append([entry["name"] for entry in _keys(pki)])
    assert names == [["key-1", "key-2"], ["key-2", "key-1"], ["key-2"]]


def _keys(pki: Pki) -> list[dict[str, Any]]:
    provider = yaml.safe_load(pki.secret("encryption.yaml"))["resources"][0]["providers"][0]
    keys: list[dict[str, Any]] = provider["secretbox"]["keys"]
    assert len({key["secret"] for key in keys}) == len(keys)
    return keys
