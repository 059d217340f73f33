"""A snapshot tells the keys that it needs: by its label or, if it is older than labels, by its values."""

from __future__ import annotations

import gzip
import io
import subprocess
from pathlib import Path

import pytest

from core.cluster.encryption.snapshot_keys import RequiredKeys, required_keys
from core.cluster.encryption.snapshot_label import SnapshotLabel, read_label
from core.cluster.spec.keyring import ENCRYPTION, Key, Keyring, configuration, new_key
from core.support.errors import Refusal

FIRST, SECOND, NAMESAKE = new_key(1), new_key(2), new_key(2)

LABELLED = (
    b'\x1f\x8b\x08\x10\x00\x00\x00\x00\x00\xffgondolier-snapshot {"environment":"lab","snapshot":"alpha.db.gz",'
    b'"keys":{"0123":"key-1"},"options":{"network":"calico"},"versions":{"etcd":"3.6.8"}}\x00\x03\x00' + bytes(8)
)
"""A label as it is stored; every later version has to read it."""


def labelled(*keys: Key) -> io.BytesIO:
    label = SnapshotLabel("lab", "alpha.db.gz", {key.fingerprint: key.name for key in keys})
    return io.BytesIO(label.encoded() + gzip.compress(b"etcd"))


def unlabelled(*values: tuple[bytes, bytes, bytes], at: int = 0) -> io.BytesIO:
    """A database with values of Secrets: name, revision as a varint, and the key's name."""
    form = b"/registry/secrets/default/%b\x10\x05\x18%b\x20\x01\x2a\x90\x02k8s:enc:secretbox:v1:%b:\xff\x00"
    return io.BytesIO(gzip.compress(bytes(at) + b"".join(form % value for value in values)))


def test_a_stored_label_is_read_and_gzip_ignores_it() -> None:
    content = LABELLED + gzip.compress(b"etcd")
    label = SnapshotLabel("lab", "alpha.db.gz", {"0123": "key-1"}, {"network": "calico"}, {"etcd": "3.6.8"})
    assert read_label(io.BytesIO(content)) == label
    assert subprocess.run(["gzip", "-dc"], input=content, capture_output=True, check=True).stdout == b"etcd"
    with pytest.raises(Refusal, match="label is damaged"):
        read_label(io.BytesIO(content[:50]))


def test_a_label_tells_a_key_from_its_namesake() -> None:
    assert required_keys(labelled(FIRST, SECOND), [FIRST, NAMESAKE, SECOND]) == RequiredKeys([FIRST, SECOND], [])
    assert required_keys(labelled(FIRST, SECOND), [FIRST, NAMESAKE]) == RequiredKeys([FIRST], ["key-2"])


def test_without_a_label_the_latest_values_name_the_keys() -> None:
    rewritten = (b"a", b"\x81\x01", b"key-2"), (b"a", b"\x7f", b"key-1")
    assert required_keys(unlabelled(*rewritten), [SECOND, NAMESAKE]) == RequiredKeys([SECOND, NAMESAKE], [], [])
    assert required_keys(unlabelled(*rewritten), [FIRST]) == RequiredKeys([], ["key-2"], [])
    assert required_keys(unlabelled(*rewritten, (b"b", b"\x09", b"key-1")), [SECOND]) == RequiredKeys(
        [SECOND], [], ["key-1"]
    )


def test_a_value_is_found_across_two_pieces() -> None:
    assert required_keys(unlabelled((b"a", b"\x09", b"key-1"), at=(1 << 20) - 30), []).missing == ["key-1"]


def test_a_key_leaves_the_keyring_only_when_it_is_forgotten(tmp_path: Path) -> None:
    (tmp_path / ENCRYPTION).write_bytes(configuration([SECOND]))
    keyring = Keyring(tmp_path)
    keyring.borrow([FIRST, NAMESAKE, SECOND])
    assert (keyring.active, keyring.borrowed, keyring.retired) == ([SECOND], [FIRST, NAMESAKE], [])
    keyring.configure([SECOND])
    assert (keyring.accepted, keyring.retired) == ([SECOND], [FIRST, NAMESAKE])
    keyring.forget_unless({NAMESAKE.fingerprint})
    assert keyring.known == [SECOND, NAMESAKE]


def test_a_damaged_configuration_is_not_quoted(tmp_path: Path) -> None:
    (tmp_path / ENCRYPTION).write_text(f"resources: [secret: {FIRST.secret}")
    with pytest.raises(Refusal, match="damaged") as refusal:
        Keyring(tmp_path).borrow([SECOND])
    assert FIRST.secret not in str(refusal.value)
