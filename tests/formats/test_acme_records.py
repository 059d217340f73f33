"""The ACME records of 0.4.0 are found under today's names; otherwise every certificate would be ordered again.

In the sample, lego 5.7.0 has ordered one certificate from Pebble; the private keys are left out.
"""

from __future__ import annotations

import json
from pathlib import Path

from cryptography import x509

from core.agent.certificates.records import certificate_name, decode
from core.cluster.daemons.acme import account_name
from core.model.schema.duties import Acme

SAMPLE = (Path(__file__).with_name("acme") / "acme.json").read_bytes()


def test_the_account_and_the_certificate_are_found() -> None:
    acme, records = Acme(email="ops@example.test", directory="https://authority.test/dir"), decode(SAMPLE)
    assert acme.email in records[account_name(acme)].file("account.json")
    record = records[certificate_name(acme.directory, "shop.example.test")]
    certificate = x509.load_pem_x509_certificate(record.file(".crt").encode())
    assert (record.account, record.ends) == (account_name(acme), certificate.not_valid_after_utc.timestamp())


def test_unknown_keys_are_ignored() -> None:
    later = {name: entry | {"profile": "shortlived"} for name, entry in json.loads(SAMPLE).items()}
    assert decode(json.dumps(later).encode()) == decode(SAMPLE)
