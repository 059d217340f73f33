"""A real Docker host's service saves the volumes of a container that keeps writing, and survives being killed."""

from __future__ import annotations

import json
import shutil
import tarfile
from collections.abc import Iterator

import pytest

from core.agent.backups.restic import Restic
from core.agent.backups.settings import FOLDER, REQUEST, SETTINGS, STATUS, decode_settings
from tests.kubernetes.lab import Lab, Wire, registry_running
from tests.kubernetes.probes import eventually
from tests.mirror.gate import DOCKER_IMAGES
from tests.object_store import BUCKET, ObjectStore, backups_field, needs_store, store_running

pytestmark = [pytest.mark.long, needs_store, pytest.mark.timeout(1200)]

WIRE = Wire("shadow-registry", "shadowreg0", "shadowreg1", "10.78.57.1", "10.78.57.2")
NAME, SUBNET, MACHINE = "shadow", "10.157.0.0/24", "10.157.0.11"
LOG = "/var/lib/docker/volumes/log/_data"
LOOP = "trap exit TERM; while :; do echo row >>/log/rows; echo row >>/tables/rows; echo >>/log/large; done"
WRITER = {
    "name": "writer",
    "image": "nginx:1.29",
    "command": ["sh", "-c", LOOP],
    "volumes": {f"/{name}": {"kind": "claim", "claim": name, "size": "1Gi"} for name in ("log", "tables")},
    "liveness": {"kind": "command", "command": ["sh", "-c", "true"], "period": 1, "failures": 30},
}
KILL_WHILE_FROZEN = f"""
main=$(systemctl show -p MainPID --value gondolier-backup); date +%s >{REQUEST}
until read -r group </run/gondolier-backup.frozen && grep -qsx -e FROZEN -e 'frozen 1' $group/freezer.state \
    $group/cgroup.events; do sleep 0.01; done 2>/dev/null
kill -9 $main; rm {REQUEST}; systemctl stop gondolier-backup
"""


def shell(lab: Lab, command: str) -> str:
    return lab.ssh(NAME, MACHINE, command)


def document(lab: Lab, store: ObjectStore) -> str:
    backups = backups_field(store, f"s3://{BUCKET}/{NAME}", lab.home / "secrets", "open sesame")
    host = {"kind": "DockerStandaloneHost", "name": "box", "registry": {"mirror": lab.registry}}
    provider, components = {"kind": "nspawn", "subnet": SUBNET}, [host | {"applications": [WRITER]}]
    return json.dumps({"environment": NAME, "provider": provider, "backups": backups, "components": components})


@pytest.fixture(scope="module")
def host(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    folder = tmp_path_factory.mktemp(NAME)
    with (
        registry_running(WIRE, DOCKER_IMAGES) as registry,
        store_running(folder / "store", WIRE.registry_address, WIRE.namespace) as store,
        pytest.MonkeyPatch.context() as patch,
    ):
        for name, value in store.variables.items():
            patch.setenv(name, value)
        (folder / "home").mkdir()
        (lab := Lab(folder / "home", registry)).configure()
        (folder / "host.yaml").write_text(document(lab, store))
        try:
            lab.run("up", str(folder / "host.yaml"), "--yes")
            yield lab
            print(shell(lab, f"journalctl -u gondolier-backup --no-pager; cat {STATUS}"))
        finally:
            lab.run("destroy", NAME, "--yes", code=None)
    shutil.rmtree(folder)


def test_the_first_backup_comes_by_itself(host: Lab) -> None:
    eventually(lambda: json.loads(shell(host, f"cat {STATUS}"))["saved"], "the first backup", 300)
    assert sorted(json.loads(shell(host, f"cat {STATUS}"))["volumes"]) == ["log", "tables"]


def test_a_service_that_is_killed_during_the_freeze_leaves_the_writer_running(host: Lab) -> None:
    shell(host, f"head -c 200M /dev/zero >>{LOG}/large")
    shell(host, KILL_WHILE_FROZEN)
    assert len(set(shell(host, f"stat -c %s {LOG}/rows; sleep 1; stat -c %s {LOG}/rows").split())) == 2
    assert shell(host, f"systemctl is-active gondolier-liveness; ls -A {FOLDER}/shadows") == "active\n"
    shell(host, "systemctl start gondolier-backup")


def test_both_volumes_are_of_one_moment(host: Lab) -> None:
    host.run("backup", NAME)
    restic, sizes = Restic(decode_settings(shell(host, f"cat {SETTINGS}")).repository), dict[str, int]()
    for volume in (part := restic.parts()[-1]).volumes:
        with restic.open_archive(part, volume) as content, tarfile.open(fileobj=content, mode="r|") as archive:
            (sizes[volume.name],) = [entry.size for entry in archive if entry.name == "./rows"]
    log, tables = sizes["log"], sizes["tables"]
    assert tables > 0
    assert log - tables in (0, len("row\n"))
    assert int(shell(host, f"du -sm {FOLDER}/shadows").split()[0]) < 5
