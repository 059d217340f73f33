"""The agent's calls of the real lego, with Pebble and Knot, in a namespace from which nothing else can be reached."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest
from cryptography import x509

from core.agent.certificates import lego
from core.agent.certificates.records import certificate_name
from core.agent.certificates.schedule import CertificateStatus, limit_end
from core.agent.certificates.settings import AcmeSettings
from core.cluster.spec.pki import Leaf, Pki
from tests.kubernetes.authority import Authority, pebble_configuration
from tests.kubernetes.lab import Wire
from tests.kubernetes.probes import eventually
from tests.kubernetes.zone import TSIG, Zone, zone_running
from tests.mirror.build import programs_of
from tests.namespace import Namespace, namespace

pytestmark = pytest.mark.long

HERE, DIRECTORY, WILDCARD = "127.0.0.1", "https://127.0.0.1:14000/dir", "*.example.test"

INSIDE = """#!/bin/sh
PATH=/usr/sbin:/usr/bin:/sbin:/bin
exec {enter} unshare --mount sh -c 'mount --bind {folder}/resolv.conf /etc/resolv.conf && exec {lego} "$@"' lego "$@"
"""
"""lego in the namespace, with a resolver of its own as in the agent's unit."""

BUSY = """
import json, ssl, sys, time
from http.server import BaseHTTPRequestHandler, HTTPServer
class Authority(BaseHTTPRequestHandler):
    def answer(self, status, body, **headers):
        self.send_response(status)
        for name, value in {"Replay-Nonce": time.time_ns(), **headers}.items(): self.send_header(name, str(value))
        self.end_headers(); self.wfile.write(json.dumps(body).encode() * (self.command != "HEAD"))
    def do_GET(self):
        self.answer(200, {name: f"https://127.0.0.1:14000/{name}" for name in ("newNonce", "newAccount", "newOrder")})
    do_HEAD = do_GET
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        if self.path == "/newAccount": self.answer(201, {"status": "valid"}, Location="https://127.0.0.1:14000/1")
        else: self.answer(429, json.loads(sys.argv[2]), **{"Retry-After": 86400})
server, tls = HTTPServer(("127.0.0.1", 14000), Authority), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(sys.argv[1] + "/directory.crt", sys.argv[1] + "/directory.key")
server.socket = tls.wrap_socket(server.socket, server_side=True); server.serve_forever()
"""
"""An authority that refuses each order for a day; Pebble has no rate limits."""


@pytest.fixture
def space() -> Iterator[Namespace]:
    with namespace("lego") as isolated:
        yield isolated


@pytest.fixture
def client(space: Namespace, tmp_path: Path) -> lego.Lego:
    """The agent's lego, which runs in the namespace and trusts the directory's certificate in `tmp_path`."""
    (pki := Pki(tmp_path)).make_authority("ca", "directory-ca")
    pki.issue(Leaf("directory", "ca", "pebble", uses=("server",), names=(HERE,)))
    (credentials := tmp_path / "credentials").mkdir()
    (credentials / "directory.crt").write_bytes(pki.authority("ca"))
    (tmp_path / "resolv.conf").write_text(f"nameserver {HERE}\n")
    program = tmp_path / "lego"
    program.write_text(INSIDE.format(enter=" ".join(space.enter), folder=tmp_path, lego=programs_of("lego") / "lego"))
    program.chmod(0o755)
    settings = AcmeSettings("kube-1", "", "", str(program), DIRECTORY, "ops@example.test", "account")
    return lego.Lego(settings, credentials, tmp_path)


@pytest.fixture
def zone(space: Namespace, tmp_path: Path, client: lego.Lego) -> Iterator[Zone]:
    """Knot, and a Pebble that asks it."""
    configuration = pebble_configuration(Authority(tmp_path, wire=Wire(registry_address=HERE)))
    (file := tmp_path / "pebble.json").write_text(json.dumps({"pebble": configuration}))
    pebble = "env", "PEBBLE_VA_NOSLEEP=1", f"{programs_of('pebble')}/pebble", f"-config={file}", f"-dnsserver={HERE}:53"
    with zone_running(space, HERE) as running, space.running(*pebble):
        await_authority(space)
        yield running


def await_authority(space: Namespace) -> None:
    eventually(lambda: ":14000 " in space.run("ss", "-Hltn"), "the authority listens")


def by_dns(client: lego.Lego, variables: dict[str, str], **secrets: str) -> lego.Lego:
    (client.credentials / "dns.json").write_text(json.dumps(secrets))
    settings = replace(client.settings, dns_provider="dnsupdate", dns_variables=variables, dns_resolvers=[HERE])
    return replace(client, settings=settings)


def test_a_wildcard_is_proved_in_dns_and_leaves_no_record(client: lego.Lego, zone: Zone) -> None:
    client = by_dns(client, zone.variables, DNSUPDATE_TSIG_SECRET=TSIG)
    records, error = client.run(WILDCARD, {})
    assert error == ""
    certificate = x509.load_pem_x509_certificate(records[certificate_name(DIRECTORY, WILDCARD)].file(".crt").encode())
    names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    assert names.get_values_for_type(x509.DNSName) == [WILDCARD]
    assert "TXT" not in zone.records()
    assert client.run(WILDCARD, records) == ({}, "")


def test_a_wrong_key_is_the_providers_error(client: lego.Lego, zone: Zone) -> None:
    records, error = by_dns(client, zone.variables, DNSUPDATE_TSIG_SECRET="d3Jvbmc=").run(WILDCARD, {})
    assert list(records) == ["account"]
    assert "dnsupdate: failed to insert" in error


def test_a_secret_that_lego_quotes_is_in_no_error_and_no_log(
    client: lego.Lego, zone: Zone, capsys: pytest.CaptureFixture[str]
) -> None:
    variables = {name: value for name, value in zone.variables.items() if "ALGORITHM" not in name}
    _, error = by_dns(client, variables, DNSUPDATE_TSIG_ALGORITHM='canary"secret').run(WILDCARD, {})
    log = capsys.readouterr().out
    assert all("unsupported TSIG algorithm: [hidden]" in text and "canary" not in text for text in (error, log))


def refused_order(space: Namespace, client: lego.Lego, kind: str, detail: str) -> str:
    problem = json.dumps({"type": f"urn:ietf:params:acme:error:{kind}", "detail": detail, "status": 429})
    with space.running(sys.executable, "-c", BUSY, str(client.webroot), problem, stdout=subprocess.DEVNULL):
        await_authority(space)
        records, error = client.run("shop.example.test", {})
    assert list(records) == ["account"]
    return error


def test_a_rate_limit_is_reported_with_its_end(space: Namespace, client: lego.Lego) -> None:
    detail = "too many certificates (5) already issued, retry after 2033-05-18 03:33:20 UTC: see the documentation"
    error = refused_order(space, client, "rateLimited", detail)
    assert error.startswith("acme: error: 429") and error.endswith(detail)
    assert limit_end(CertificateStatus("account", error=error)) == 2e9


def test_an_order_without_an_end_has_what_lego_said_last(
    space: Namespace, client: lego.Lego, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(lego, "TIMEOUT", 20)
    error = refused_order(space, client, "serverInternal", "maintenance")
    assert error.startswith(f"no result from {DIRECTORY} within 20 s: ") and error.endswith("maintenance")
