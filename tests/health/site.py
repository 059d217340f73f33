"""The deployed lab, and the places where a test can run commands in it.

`python -m tests.health.site FOLDER` keeps one until it is interrupted, for tests with GONDOLIER_TEST_SITE=FOLDER.
"""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from datetime import UTC, datetime, timedelta
from functools import cached_property
from pathlib import Path
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from tests.health import documents
from tests.health.client import Database, Page, Visit, visit
from tests.health.documents import BACK, BRIDGE, EMPTY, FRONT, LOCKED, NAME, NETWORK, NO_LOOKUPS, PLAIN, SHOP, Part
from tests.kubernetes.fence import fence, services_fenced, unfence
from tests.kubernetes.lab import Lab, Wire, current_kubectl, registry_running

OPERATOR = "operator"
"""The place beside the machines: the home as the working directory, with kubectl."""

WIRE = Wire("lab-judged", "labjudged0", "labjudged1", "10.78.93.1", "10.78.93.2")
_IMAGES = ("pause", "coredns", "local-path", "traefik", "busybox", "nginx", "mariadb")
_CALICO = ("calico-node", "calico-cni", "calico-kube-controllers")
_SMALL_DISKS = ("kube-3", "box")


class Site(Lab):
    """The command line of the lab. Its host names do not resolve for it, as behind a firewall."""

    @property
    def environment(self) -> dict[str, str]:
        return super().environment | NO_LOOKUPS

    def declare(self, version: str = "1", *further: Part) -> str:
        """The path of the document."""
        bare = documents.machines(self.registry, WIRE.registry_address)
        (file := self.home / "site.yaml").write_text(
            json.dumps(documents.with_applications(bare, self.home, version, *further))
        )
        return str(file)

    def status(self) -> Any:
        """That of the program in GONDOLIER_TEST_PROGRAM, such as an earlier release, or else of this checkout."""
        program = os.environ.get("GONDOLIER_TEST_PROGRAM")
        words = [*([program] if program else [sys.executable, "-m", "core"]), "status", NAME, "--json"]
        completed = subprocess.run(words, env=self.environment, capture_output=True, text=True, timeout=90, check=False)
        assert completed.stdout, completed.stderr
        (self.home / "last-status.json").write_text(completed.stdout)
        return json.loads(completed.stdout)

    def execute(self, place: str, command: str) -> str:
        """Run a shell command as the operator, or on a machine."""
        if place != OPERATOR:
            return self.ssh(NAME, self.addresses[place], f"set -e; {command}")
        path = f"{current_kubectl().parent}:{os.environ['PATH']}"
        environ = os.environ | {"PATH": path, "KUBECONFIG": str(self.home / "kubeconfig")}
        completed = subprocess.run(
            ["sh", "-ec", command], cwd=self.home, env=environ, capture_output=True, text=True, timeout=180, check=False
        )
        assert completed.returncode == 0, f"{command}: {completed.stderr}"
        return completed.stdout

    @cached_property
    def addresses(self) -> dict[str, str]:
        records = (self.home / "nspawn" / NAME).glob("*/machine.json")
        return {record.parent.name: json.loads(record.read_text())["address"] for record in records}

    @cached_property
    def databases(self) -> dict[str, Database]:
        secrets = self.home / "keys" / NAME / "secrets"
        return {
            name: Database(self.addresses[machine], 3306, (secrets / part / name / "MARIADB_ROOT_PASSWORD").read_text())
            for machine, part, name in (("gateway-1", "sql", "sql"), ("box", "box", "store"))
        }

    @cached_property
    def pages(self) -> dict[str, list[Page]]:
        gateway = self.addresses["gateway-1"]
        secure = Page(gateway, 443, "page of web", host=SHOP, authority=str(self.home / "trusted.crt"))
        return {
            "web": [*_pages(gateway, 80, "web", "back", SHOP), secure],
            "plain": _pages(gateway, PLAIN, "plain", "back"),
            "front": _pages(gateway, FRONT, "front", "back"),
            "back": _pages(gateway, BACK, "back", "front"),
            "locked": [Page(gateway, 80, "locked", host=LOCKED, status=401)],
            "empty": [Page(gateway, 80, "empty", host=EMPTY, status=404)],
            "blog": _pages(self.addresses["box"], 80, "blog"),
        }

    def visit(self) -> Visit:
        return visit({**self.pages, **{name: [database] for name, database in self.databases.items()}})


def _pages(address: str, port: int, name: str, peer: str = "", host: str = "") -> list[Page]:
    texts = {"/": name, "/large": name} | ({"/inner": peer} if peer else {})
    return [Page(address, port, f"page of {text}", path, host) for path, text in texts.items()]


def standing(home: Path) -> Site:
    return Site(home, f"http://{WIRE.registry_address}:5000")


@contextmanager
def site_running(home: Path) -> Iterator[Site]:
    """The lab, right after the `up` that has added its applications."""
    with ExitStack() as stack:
        stack.enter_context(services_fenced())
        stack.enter_context(registry_running(WIRE, _IMAGES + (_CALICO if NETWORK == "calico" else ())))
        site = standing(home)
        for machine in _SMALL_DISKS:
            stack.enter_context(_small_disk(home / f"{machine}.ext4", home / "nspawn" / NAME / machine))
        stack.callback(unfence, BRIDGE)
        stack.callback(site.run, "destroy", NAME, "--yes", code=None)
        _deploy_machines(site)
        _create_certificates(site)
        print(site.run("up", site.declare(), "--yes"))
        yield site


def _deploy_machines(site: Site) -> None:
    """Only this needs DNS and a way out, for Debian's packages."""
    site.configure()
    (file := site.home / "site.yaml").write_text(json.dumps(documents.machines(site.registry, WIRE.registry_address)))
    Lab(site.home, site.registry).run("up", str(file), "--yes", timeout=1200)
    fence(BRIDGE, WIRE.host_link)
    (site.home / "kubeconfig").touch(0o600)
    (site.home / "kubeconfig").write_text(site.run("kubeconfig", f"{NAME}/alpha"))


@contextmanager
def _small_disk(image: Path, folder: Path) -> Iterator[None]:
    """A sparse file system for a machine's files: `fallocate` fills it without taking this computer's space."""
    folder.mkdir(parents=True)
    with image.open("wb") as file:
        file.truncate(20 * 2**30)
    subprocess.run(["mkfs.ext4", "-q", "-m", "0", "-E", "lazy_journal_init=1", image], check=True)
    subprocess.run(["mount", "-o", "loop,noinit_itable", image, folder], check=True)
    try:
        yield
    finally:
        if folder.is_mount():
            subprocess.run(["umount", "--recursive", folder], check=True)
        image.unlink()


def _create_certificates(site: Site) -> None:
    """A valid and an expired certificate of the shop, which the client trusts alike; the valid one is served."""
    key, pem = ec.generate_private_key(ec.SECP256R1()), serialization.Encoding.PEM
    private = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    valid, expired = (_certificate(key, days).public_bytes(pem) for days in (80, -1))
    files = {"shop.key": private, "valid.crt": valid, "expired.crt": expired, "trusted.crt": valid + expired}
    for name, content in files.items():
        (site.home / name).write_bytes(content)
    site.execute(OPERATOR, f"kubectl create secret tls {SHOP} --cert valid.crt --key shop.key")


def _certificate(key: ec.EllipticCurvePrivateKey, days: int) -> x509.Certificate:
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, f"{SHOP} {days}")])
    end = datetime.now(UTC) + timedelta(days)
    builder = x509.CertificateBuilder(
        name, name, key.public_key(), x509.random_serial_number(), end - timedelta(90), end
    )
    return builder.add_extension(x509.SubjectAlternativeName([x509.DNSName(SHOP)]), False).sign(key, hashes.SHA256())


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    with site_running(Path(sys.argv[1]).resolve()) as running:
        print(f"deployed; {running.visit()}", flush=True)
        signal.pause()
