"""Reading certificate files in all usual forms: only the certificates are used, nothing else in the file."""

from __future__ import annotations

import codecs
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.serialization import Encoding
from hypothesis import given
from hypothesis import strategies as some

from core.cluster.daemons.container_runtime import registry_files
from core.cluster.spec.trusted_authorities import read_authorities
from core.model.schema.cluster import KubernetesCluster
from core.support.errors import Refusal
from tests.unit.cluster.registry_certificates import PRIVATE_KEY, certificate

ONE, OTHER = certificate(), certificate(authority=False)


def read(folder: Path, content: bytes) -> bytes:
    file = folder / "ca.pem"
    file.write_bytes(content)
    return read_authorities(str(file))


@pytest.mark.parametrize(
    ("content", "expected"),
    [
        (ONE, ONE),
        (ONE + OTHER, ONE + OTHER),
        ("# Prüfstelle\n".encode("latin-1") + ONE, ONE),
        (ONE.replace(b"\n", b"\r\n"), ONE),
        (codecs.BOM_UTF8 + ONE, ONE),
        (ONE.decode().encode("utf-16"), ONE),
        (b"  " + ONE.replace(b"\n", b"\n  "), ONE),
        (certificate(-1) + ONE, None),
    ],
)
def test_certificates_are_read_in_any_encoding(content: bytes, expected: bytes | None, tmp_path: Path) -> None:
    assert read(tmp_path, content) == (expected or content)


def test_a_der_certificate_is_converted_to_pem(tmp_path: Path) -> None:
    pem = read(tmp_path, certificate(encoding=Encoding.DER))
    assert pem.startswith(b"-----BEGIN CERTIFICATE-----\n")
    assert read(tmp_path, pem) == pem


@pytest.mark.parametrize("content", [PRIVATE_KEY + ONE, ONE + PRIVATE_KEY, ONE + PRIVATE_KEY[:60]])
def test_private_keys_in_the_file_are_left_out(content: bytes, tmp_path: Path) -> None:
    assert read(tmp_path, content) == ONE


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        (b"", "the file is empty"),
        (b"<!doctype html><p>Please log in</p>", "the file is a web page"),
        (PRIVATE_KEY, "the file holds a private key"),
        (b"\x30\x82 something else", "the file is neither PEM nor DER"),
        (ONE[:200] + b"\n-----END CERTIFICATE-----\n", "damaged"),
        (certificate(-1), "expired on 20"),
        (certificate(-1) * 2, "all certificates have expired"),
    ],
)
def test_a_file_without_a_valid_certificate_is_refused(content: bytes, cause: str, tmp_path: Path) -> None:
    with pytest.raises(Refusal, match=rf"/ca\.pem: .*{cause}") as refusal:
        read(tmp_path, content)
    assert refusal.value.fix


@given(some.binary(max_size=80) | some.binary(max_size=40).map(lambda part: ONE[:300] + part + ONE[300:]))
def test_any_file_content_gives_certificates_or_a_refusal(
    tmp_path_factory: pytest.TempPathFactory, data: bytes
) -> None:
    try:
        pem = read(tmp_path_factory.getbasetemp(), data)
    except Refusal as refusal:
        assert refusal.fix
    else:
        assert pem == ONE


@pytest.mark.parametrize(
    ("registry", "trusted"),
    [
        ({"host": "registry.example.org:5000", "mirror": "https://registry.example.org:5000/v2/hub"}, True),
        ({"host": "registry.example.org", "mirror": "https://REGISTRY.example.org:443"}, True),
        ({"mirror": "https://mirror.example.org"}, True),
        ({"host": "registry.example.org", "mirror": "https://registry.example.org:5000"}, False),
        ({"host": "registry.example.org", "mirror": "http://registry.example.org"}, False),
        ({"host": "registry.example.org", "mirror": "https://mirror.example.org"}, False),
    ],
)
def test_a_mirror_on_the_registrys_host_gets_its_authority(
    registry: dict[str, str], trusted: bool, tmp_path: Path
) -> None:
    (tmp_path / "ca.pem").write_bytes(ONE)
    named = registry | {"ca": str(tmp_path / "ca.pem")}
    cluster = KubernetesCluster.model_validate({"name": "alpha", "version": "1.36", "registry": named})
    files = {file.path: file.content.decode() for file in registry_files(cluster)}
    host = registry.get("host", "mirror.example.org")
    authority = 'ca = "/etc/containerd/registry-ca.crt"'
    assert (authority in files["/etc/containerd/certs.d/_default/hosts.toml"]) is trusted
    assert authority in files[f"/etc/containerd/certs.d/{host}/hosts.toml"]
    assert files["/etc/containerd/registry-ca.crt"] == ONE.decode()
