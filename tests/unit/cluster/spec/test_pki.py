"""The cluster's certificates: signed by the right authority, kept private, and renewed only when needed."""

from __future__ import annotations

import stat
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.x509.oid import ExtendedKeyUsageOID

from core.cluster.spec.certificates import cluster_leaves, create_authorities, missing_authorities, stale_leaves
from core.cluster.spec.pki import Leaf, Pki

SERVER = Leaf("apiserver", "ca", "kube-apiserver", uses=("server",), names=("kube-1", "10.0.0.1", "::1"))


@pytest.fixture
def pki(tmp_path: Path) -> Pki:
    pki = Pki(tmp_path / "keys")
    create_authorities(pki)
    return pki


def test_authorities_are_missing_until_they_are_created(tmp_path: Path) -> None:
    pki = Pki(tmp_path)
    assert set(missing_authorities(pki)) == {"ca", "etcd-ca", "front-proxy-ca", "sa.key", "encryption.yaml"}
    create_authorities(pki)
    assert missing_authorities(pki) == []


def test_an_existing_authority_is_kept(pki: Pki) -> None:
    before = pki.authority("ca")
    create_authorities(pki)
    assert pki.authority("ca") == before


def test_a_certificate_has_all_its_names_and_addresses(pki: Pki) -> None:
    pki.issue(SERVER)
    certificate = x509.load_pem_x509_certificate(pki.pair("apiserver").certificate)
    names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    assert names.get_values_for_type(x509.DNSName) == ["kube-1"]
    assert [str(address) for address in names.get_values_for_type(x509.IPAddress)] == ["10.0.0.1", "::1"]
    uses = certificate.extensions.get_extension_for_class(x509.ExtendedKeyUsage).value
    assert list(uses) == [ExtendedKeyUsageOID.SERVER_AUTH]


def test_certificates_are_backdated_for_slow_clocks(pki: Pki) -> None:
    pki.issue(SERVER)
    certificate = x509.load_pem_x509_certificate(pki.pair("apiserver").certificate)
    assert (datetime.now(UTC) - certificate.not_valid_before_utc).total_seconds() >= 600


@pytest.mark.parametrize(
    "changed",
    [
        replace(SERVER, names=("kube-1", "10.0.0.2", "::1")),
        replace(SERVER, common_name="someone-else"),
        replace(SERVER, organization="system:masters"),
        replace(SERVER, authority="etcd-ca"),
    ],
)
def test_a_certificate_with_another_spec_is_not_current(pki: Pki, changed: Leaf) -> None:
    pki.issue(SERVER)
    assert pki.is_current(SERVER)
    assert not pki.is_current(changed)


def test_a_truncated_certificate_is_not_current(pki: Pki) -> None:
    pki.issue(SERVER)
    path = pki.directory / "apiserver.crt"
    path.write_bytes(path.read_bytes()[:100])
    assert not pki.is_current(SERVER)


def test_issued_cluster_certificates_are_current(pki: Pki) -> None:
    assert stale_leaves(pki, cluster_leaves()) == list(cluster_leaves())
    for leaf in cluster_leaves():
        pki.issue(leaf)
    assert stale_leaves(pki, cluster_leaves()) == []


def test_files_of_the_pki_are_private(pki: Pki) -> None:
    pki.issue(SERVER)
    modes = {path.name: stat.S_IMODE(path.stat().st_mode) for path in pki.directory.iterdir()}
    assert set(modes.values()) == {0o600}


def test_only_the_emergency_certificate_is_in_the_masters_group() -> None:
    assert [leaf.file for leaf in cluster_leaves() if leaf.organization == "system:masters"] == ["super-admin"]
