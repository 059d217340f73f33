"""`backups` takes only what restic and the machines' schedule understand as it is written."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from core.environment.backups.scheduled.repositories import generate_password, repository_of
from core.model.deliveries import deliveries
from core.model.document import parse
from core.model.environment import Environment
from core.model.needs import needs
from core.model.problem import DocumentError
from core.support.errors import NotFound

SECRETS = {"access_key_id": {"env": "ID"}, "secret_access_key": {"env": "KEY"}, "passphrase": {"env": "WORDS"}}


def document(provider: object = None, **fields: object) -> Environment:
    backups = {"bucket": "s3://vault/site", **SECRETS, **fields}
    return parse(json.dumps({"environment": "lab", "provider": provider or {"kind": "simulated"}, "backups": backups}))


@pytest.mark.parametrize(
    ("field", "value"),
    [
        *(("bucket", text) for text in ("vault", "s3://", "s3://id:key@vault", "s3://vault/../a", "s3://vault/a?b")),
        *(("bucket", text) for text in ("s3://vault//a", "s3://vault/a%20b", "s3://vault/.", "s3://vault/ä")),
        *(("endpoint", text) for text in ("s3.example.org", "https://a.example/vault", "https://u:p@a.example")),
        *(("endpoint", text) for text in ("https://a.example?b", "https://:9000", "ftp://a.example")),
        *((field, text) for field in ("schedule", "rehearse") for text in ("nightly", "0 24 * * *", "0 3 30 2 *")),
        ("region", "evil.example/"),
        ("passphrase", "in the document"),
    ],
)
def test_a_wrong_value_is_refused(field: str, value: str) -> None:
    with pytest.raises(DocumentError, match=f"backups.{field}"):
        document(**{field: value})


def test_the_passphrase_is_none_of_the_secrets_that_machines_get() -> None:
    with pytest.raises(DocumentError, match="a passphrase of its own"):
        document(passphrase={"env": "KEY"})


def test_a_kubeconfigs_cluster_has_no_machines_to_write_them() -> None:
    with pytest.raises(DocumentError, match="machines write them, and the provider kubeconfig has none"):
        document({"kind": "kubeconfig", "context": "theirs"})


@pytest.mark.parametrize(
    ("fields", "url"),
    [
        ({}, "https://s3.us-east-1.amazonaws.com"),
        ({"region": "eu-west-1"}, "https://s3.eu-west-1.amazonaws.com"),
        ({"endpoint": "http://s3.example.org:8333/", "bucket": "s3://vault/site/"}, "http://s3.example.org:8333"),
    ],
)
def test_grants_deliveries_and_restic_name_the_same_store(
    fields: dict[str, str], url: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    declared = document(**fields)
    assert [need.name for need in needs(declared) if need.kind == "host"] == [url.split("//")[1].partition(":")[0]]
    assert {(sent.secret, sent.recipient) for sent in deliveries(declared)} == {("env:ID", url), ("env:KEY", url)}
    monkeypatch.setenv("ID", "id")
    monkeypatch.setenv("KEY", "key")
    generate_password(tmp_path, "alpha")
    assert repository_of(declared, "alpha", tmp_path).url == f"s3:{url}/vault/site/lab.restic/alpha"


def test_a_password_is_generated_once_and_for_one_component(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ID", "id")
    monkeypatch.setenv("KEY", "key")
    with pytest.raises(NotFound, match="no scheduled backups yet"):
        repository_of(document(), "alpha", tmp_path)
    passwords = []
    for component in ("alpha", "box", "alpha"):
        generate_password(tmp_path, component)
        passwords.append(repository_of(document(), component, tmp_path).password)
    assert passwords[0] == passwords[2] != passwords[1]
