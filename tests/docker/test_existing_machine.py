"""A Docker host on an existing machine that has software of its own, in order."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from core.machines.packages import install
from core.machines.ssh.access import Access
from core.machines.ssh.connection import Connection
from core.support.errors import Refusal
from tests.docker.conftest import DockerLab
from tests.kubernetes.inventory_machines import Entry, machines

SITE = {"name": "site", "image": "nginx:1.29", "ports": [{"port": 80, "scope": "public", "published": 8080}]}

AS_DOCKER_CE = """
set -e; cd /tmp; export DEBIAN_FRONTEND=noninteractive
apt-get -q download docker.io
dpkg-deb --raw-extract docker.io_*.deb engine
sed -i 's/^Package:.*/Package: docker-ce/; s/^Conflicts:.*/Conflicts: docker.io/' engine/DEBIAN/control
dpkg-deb -Znone --build engine engine.deb
dpkg --remove docker.io
dpkg --force-confnew --install engine.deb
systemctl daemon-reload; systemctl restart docker.socket docker
"""
"""Gives Debian's engine the name and the conflict of Docker's own package."""


@pytest.fixture(scope="module")
def machine(lab: DockerLab, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Entry]:
    """The machine, declared as the Docker host of environment `kept`."""
    with machines("someone", tmp_path_factory.mktemp("someone"), "10.81.0.0/24", ["one"]) as entries:
        host = {"kind": "DockerStandaloneHost", "name": "box", "registry": {"mirror": lab.registry}}
        provider = {"kind": "inventory", "machines": [entries["one"]]}
        document = {"environment": "kept", "provider": provider, "components": [host | {"applications": [SITE]}]}
        (file := lab.home / "kept.yaml").write_text(json.dumps(document))
        lab.run("apply", str(file))
        yield entries["one"]


def test_destroy_needs_no_client_and_leaves_the_machines_own_daemons(lab: DockerLab, machine: Entry) -> None:
    lab.run("deploy", "kept")
    lab.shell(machine, "systemctl start haproxy; docker run -d --restart always --name mine busybox:1.36 sleep 10000")
    lab.shell(machine, "mv /usr/bin/docker /root/docker; systemctl stop docker.socket docker")
    assert "container site removed from box" in lab.run("destroy", "kept", "--yes")
    assert lab.shell(machine, "/root/docker ps --all --format '{{.Names}} {{.State}}'") == "mine running\n"
    assert "gondolier" not in lab.shell(machine, "/root/docker network ls")
    assert lab.shell(machine, "systemctl is-active containerd haproxy").split() == ["active"] * 2
    assert ":8080" not in lab.shell(machine, "ss -Hltn")
    lab.shell(machine, "test -e /etc/haproxy/haproxy.cfg && test ! -e /etc/gondolier/owner.json")


def test_dockers_own_package_is_used_unless_its_data_is_elsewhere(lab: DockerLab, machine: Entry) -> None:
    lab.shell(machine, AS_DOCKER_CE)
    lab.shell(machine, """cd /etc/docker; mv daemon.json before; echo '{"data-root": "/srv/docker"}' > daemon.json""")
    lab.run("apply", str(lab.home / "kept.yaml"))
    assert "daemon.json sets data-root" in lab.run("plan", "kept", code=4)
    lab.shell(machine, "mv /etc/docker/before /etc/docker/daemon.json")
    assert "docker.io" not in json.dumps(lab.plan("kept"))
    lab.run("deploy", "kept")
    assert set(lab.shell(machine, "docker ps --format '{{.Names}}'").split()) == {"site", "mine"}
    lab.run("destroy", "kept", "--yes")


async def test_an_installation_removes_no_package(lab: DockerLab, machine: Entry) -> None:
    login = Path(str(machine["key_file"]))
    connection = Connection(Access("one", str(machine["address"]), 22, "root", str(machine["host_key"]), login))
    with pytest.raises(Refusal, match=r"docker.io cannot be installed without removing docker-ce"):
        await install(connection, ["docker.io"], lambda text, level="info": None)
    await connection.close()
    assert lab.shell(machine, "dpkg-query -W -f '${db:Status-Status}' docker-ce") == "installed"
