"""A cluster and a Docker host with Ubuntu 26.04's sudo and coreutils, and a sudo password. The tests run in order."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator

import pytest

from tests.consent import accepting
from tests.kubernetes.applications import pod
from tests.kubernetes.inventory_machines import Entry, machines
from tests.kubernetes.lab import Lab, document, public_url
from tests.kubernetes.package_repository import REPOSITORY
from tests.kubernetes.probes import curl, eventually
from tests.kubernetes.sudo_user import PASSWORD, add_ada
from tests.mirror.rust_tools import SYSTEM, VERSIONS

pytestmark = [
    pytest.mark.long,
    pytest.mark.skipif(not SYSTEM.root.is_dir(), reason="python -m tests.mirror.rust_tools"),
]

ROLES = {"one": "control-plane", "two": "gateway", "three": "docker-host"}
SETTING = "/etc/example/a.conf"

_SITE = {
    "name": "site",
    "image": "nginx:1.30",
    "ports": [{"port": 80, "scope": "public"}],
    "volumes": {"/data": {"kind": "claim", "claim": "data", "size": "1Mi"}},
}
_IN_VOLUME = "cd /proc/$(pgrep -o nginx)/root/data"


@pytest.fixture(scope="module")
def hosts(lab: Lab, tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, Entry]]:
    with machines("rust", tmp_path_factory.mktemp("rust"), "10.91.0.0/24", list(ROLES), image=SYSTEM.root) as entries:
        for entry in entries.values():
            lab.shell(entry, "apt-mark hold sudo coreutils")
            add_ada(lab, entry)
        yield entries


def declare(lab: Lab, hosts: dict[str, Entry], password: str) -> None:
    (secret := lab.home / "password").write_text(password, encoding="utf-8")
    login = {"user": "ada", "sudo_password": {"file": str(secret)}}
    provider = {"kind": "inventory", "machines": [{**hosts[name], **login, "roles": [ROLES[name]]} for name in hosts]}
    settings = {"files": [{"path": SETTING, "content": "a", "owner": "ada", "mode": "0640"}]}
    cluster, _ = json.loads(document(lab.registry, workers={"count": 0}, control_plane=settings))["components"]
    box = {"kind": "DockerStandaloneHost", "name": "box", "registry": {"mirror": lab.registry}, "applications": [_SITE]}
    declared = {"environment": "rust", "provider": provider, "components": [cluster, pod("web", _SITE), box]}
    (file := lab.home / "rust.yaml").write_text(json.dumps(declared))
    lab.run("apply", str(file))


def check_pages(lab: Lab) -> None:
    rows = lab.json("endpoints", "rust")
    urls = [public_url([row for row in rows if row["component"] == name]) for name in ("web", "box")]
    eventually(lambda: all("nginx" in curl(url) for url in urls), "both pages are served")


def test_a_wrong_password_is_named(lab: Lab, hosts: dict[str, Entry]) -> None:
    declare(lab, hosts, "wrong")
    assert "sudo_password" in lab.run("deploy", "rust", code=4)


def test_they_are_deployed(lab: Lab, hosts: dict[str, Entry]) -> None:
    declare(lab, hosts, PASSWORD)
    print(lab.run("deploy", "rust"))
    check_pages(lab)
    assert lab.shell(hosts["one"], f"stat -c '%U %a' {SETTING}") == "ada 640\n"
    assert lab.plan("rust") == []


def test_volumes_are_saved_and_restored(lab: Lab, hosts: dict[str, Entry]) -> None:
    backup = (str(lab.home / "rust.backup"), f"--passphrase-file={lab.home}/password")

    def in_volumes(command: str) -> list[str]:
        return [lab.shell(hosts[name], f"{_IN_VOLUME} && {command}") for name in ("one", "three")]

    saved = in_volumes("head -c 5000000 /dev/urandom >file && sha256sum file")
    print(lab.run("backup", "rust", *backup, "--volumes"))
    in_volumes("rm file")
    print(accepting(lab.run, "restore", *backup, "--yes"))
    check_pages(lab)
    assert in_volumes("sha256sum file") == saved


def test_their_systems_are_updated_with_a_reboot(lab: Lab, hosts: dict[str, Entry]) -> None:
    for entry in hosts.values():
        lab.shell(entry, f"sh -c {shlex.quote(REPOSITORY)} && systemctl start probe")
    print(report := "".join(lab.run("action", f"rust/{name}", "update-system") for name in ("alpha", "box")))
    assert report.count("is back with boot id") == len(hosts)
    assert {lab.shell(entry, "dpkg-query --show probe") for entry in hosts.values()} == {"probe\t2\n"}
    check_pages(lab)
    assert lab.plan("rust") == []


def test_they_are_released_with_the_same_tools(lab: Lab, hosts: dict[str, Entry]) -> None:
    print(lab.run("destroy", "rust", "--yes"))
    for entry in hosts.values():
        assert lab.shell(entry, "pgrep -l 'kube|etcd|nginx|haproxy' || true") == ""
        assert lab.shell(entry, f"ls -d /etc/kubernetes /etc/gondolier/owner.json {SETTING} || true") == ""
        assert f"sudo-rs {VERSIONS['sudo-rs']}" in lab.shell(entry, "sudo --version 2>&1")
        assert f"(uutils coreutils) {VERSIONS['coreutils']}" in lab.shell(entry, "install --version")
