"""Published Helm charts out of their projects' Go modules, and a repository and a registry on loopback for charts."""

from __future__ import annotations

import base64
import json
import os
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import bcrypt
import yaml

from core.cluster.spec.pki import Leaf, Pki
from tests.mirror import registry
from tests.ports import free_port

USER, PASSWORD = "robot", "tr0ub4dor: &3"

_PUBLISHED = {
    "metrics-server": ("sigs.k8s.io/metrics-server", "charts/metrics-server"),
    "local-path-provisioner": ("github.com/rancher/local-path-provisioner", "deploy/chart/local-path-provisioner"),
}
"""The module and the folder of each chart; modules/addons pins their versions and checksums."""


def published(name: str) -> Path:
    """The folder of a published chart."""
    module, folder = _PUBLISHED[name]
    command, pins = ["go", "mod", "download", "-json", module], Path(__file__).parent / "modules/addons"
    return Path(
        json.loads(subprocess.check_output(command, cwd=pins, env={**os.environ, "GOWORK": "off"}))["Dir"], folder
    )


def version_of(chart: Path) -> str:
    return str(yaml.safe_load((chart / "Chart.yaml").read_text())["version"])


class _Handler(SimpleHTTPRequestHandler):
    """Serves a folder; what is below /private needs the login."""

    def do_GET(self) -> None:
        expected = f"Basic {base64.b64encode(f'{USER}:{PASSWORD}'.encode()).decode()}"
        if self.path.startswith("/private/") and self.headers["Authorization"] != expected:
            self.send_error(401)
            return
        self.path = self.path.removeprefix("/private")
        super().do_GET()

    def log_message(self, *_: Any) -> None:
        pass


@contextmanager
def repository(folder: Path, *charts: Path) -> Iterator[str]:
    """The URL of a repository with these charts; with `/private` after it, it needs the login."""
    subprocess.run(["helm", "package", "--destination", folder, *charts], check=True, capture_output=True)
    subprocess.run(["helm", "repo", "index", folder], check=True)
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(_Handler, directory=str(folder))) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


@contextmanager
def oci_registry(folder: Path, *charts: Path) -> Iterator[str]:
    """The `oci://` URL of a registry with these charts; it needs the login, and the authority `folder`/ca.crt."""
    address, log = f"127.0.0.1:{free_port()}", folder / "registry.log"
    command = ["docker-registry", "serve", str(_registry_settings(folder, address))]
    with log.open("wb") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:
        try:
            registry.wait_until_up(process, address, None, log)
            _push(folder, address, charts)
            yield f"oci://{address}/charts"
        finally:
            registry.stop(process)


def _registry_settings(folder: Path, address: str) -> Path:
    folder.mkdir(parents=True)
    pki = Pki(folder)
    pki.make_authority("ca", "charts")
    pki.issue(Leaf("registry", "ca", "registry", uses=("server",), names=("127.0.0.1",)))
    (folder / "users").write_text(f"{USER}:{bcrypt.hashpw(PASSWORD.encode(), bcrypt.gensalt(4)).decode()}\n")
    tls = {"certificate": str(folder / "registry.crt"), "key": str(folder / "registry.key")}
    settings = {
        "version": 0.1,
        "storage": {"filesystem": {"rootdirectory": str(folder / "storage")}},
        "http": {"addr": address, "tls": tls},
        "auth": {"htpasswd": {"realm": "charts", "path": str(folder / "users")}},
    }
    (folder / "registry.json").write_text(json.dumps(settings))
    return folder / "registry.json"


def _push(folder: Path, address: str, charts: tuple[Path, ...]) -> None:
    helm = partial(
        subprocess.run, check=True, capture_output=True, env={**os.environ, "SSL_CERT_FILE": folder / "ca.crt"}
    )
    logins = f"--registry-config={folder / 'logins.json'}"
    helm(
        ["helm", "registry", "login", address, "--username", USER, "--password-stdin", logins], input=PASSWORD.encode()
    )
    helm(["helm", "package", "--destination", folder, *charts])
    for archive in folder.glob("*.tgz"):
        helm(["helm", "push", archive, f"oci://{address}/charts", logins])
