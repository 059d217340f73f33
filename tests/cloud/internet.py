"""What servers expect behind their router, on the external network: DNS, packages, and registries under their names."""

from __future__ import annotations

import shlex
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from core.cluster.spec.pki import Leaf, Pki
from tests.cloud.host import NAMESPACE, OPERATOR, Cloud
from tests.kubernetes.closed_network import ClosedNetwork
from tests.kubernetes.lab import Lab, publishers_address
from tests.mirror import publishers, registry
from tests.vms import image
from tests.vms.network import running

PACKAGES = f"http://{OPERATOR}:8000/"

_REGISTRIES = ("registry-1.docker.io", "registry.k8s.io", "quay.io")


def certify_registries(folder: Path) -> str:
    """Issue the registries' certificate; returns a script after which a machine trusts it."""
    pki = Pki(folder)
    pki.make_authority("ca", "registries")
    pki.issue(Leaf("registries", "ca", "registry", uses=("server",), names=_REGISTRIES))
    places = "/usr/local/share/ca-certificates/registries.crt >>/etc/ssl/certs/ca-certificates.crt"
    return f"echo {shlex.quote((folder / 'ca.crt').read_text())} | tee {places}"


@contextmanager
def internet(cloud: Cloud) -> Iterator[Lab]:
    """The services, and the command line of the tenant, who has no settings."""
    folder, network = cloud.folder, ClosedNetwork(NAMESPACE, OPERATOR)
    dns = ["dnsmasq", "--no-daemon", "--conf-file=/dev/null", f"--listen-address={OPERATOR}", "--bind-interfaces"]
    dns += ["--no-resolv", "--no-hosts", "--local=/#/", f"--host-record={','.join(_REGISTRIES)},{OPERATOR}"]
    web = [sys.executable, "-m", "http.server", "--bind", OPERATOR, "--directory", str(image.repository()), "8000"]
    tls = f"openssl-listen:443,bind={OPERATOR},fork,verify=0,cert={folder}/registries.crt,key={folder}/registries.key"
    with (
        registry.serving(f"{OPERATOR}:5000") as url,
        publishers.serving(publishers_address(url)),
        running(network, dns, folder / "dnsmasq.log"),
        running(network, web, folder / "packages.log"),
        running(network, ["socat", "-T60", f"{tls},backlog=64", f"tcp:{OPERATOR}:5000"], folder / "registries.log"),
    ):
        (home := folder / "home").mkdir()
        yield Lab(home, url, ("env", "-u", "XDG_CONFIG_HOME", f"HOME={folder}"))
