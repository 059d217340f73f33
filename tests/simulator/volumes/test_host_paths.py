"""Declared host paths are data, in a cluster and on a Docker host. The tests build on each other."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.simulator.applications.documents import CLUSTER, Part, application, document, host, pod
from tests.simulator.volumes.operated import Operated, operated

pytestmark = pytest.mark.timeout(400)

PATHS = {"/uploads": "/srv/uploads", "/data": "/data", "/app.db": "/srv/app.db", "/certificates": "/etc/ssl"}
VOLUMES = {target: {"kind": "host-path", "path": path} for target, path in PATHS.items()}
UPLOADS = {"/uploads": VOLUMES["/uploads"]}
READ = "cat /uploads/f /data/f"


def declared(workers: Part, hostname: str = "dock") -> str:
    cluster = CLUSTER | {"network": "flannel", "workers": workers | {"max": 3}, "gateways": {"count": 0}}
    box = host(application("store", volumes=VOLUMES)) | {"hostname": hostname}
    parts = document(cluster, pod("files", application("main", volumes=UPLOADS)), box)
    return json.dumps(json.loads(parts) | {"protected": True, "backup_exemptions": [f"box/{hostname}:/srv/app.db"]})


def allow_all_paths(home: Operated) -> None:
    (home.path / "config.toml").write_text('host_paths = ["/"]\n')


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Operated]:
    with operated(tmp_path_factory.mktemp("site")) as home:
        allow_all_paths(home)
        home.deploy(declared({"count": 2}))
        home.on_machine("kube-3", "mkdir -p /srv/uploads; echo photo > /srv/uploads/f")
        home.in_container("store", "echo upload > /uploads/f; echo row > /data/f")
        home.on_machine("dock", "rm -rf /srv/app.db; echo table > /srv/app.db")
        yield home


@pytest.fixture(scope="module")
def file(tmp_path_factory: pytest.TempPathFactory) -> str:
    return str(tmp_path_factory.mktemp("shelf") / "lab.backup")


def losses(site: Operated, *words: str) -> list[str]:
    return sorted({loss["name"] for step in site.json(*words) for loss in step["losses"]})


def test_status_names_them_with_their_machines(site: Operated) -> None:
    assert site.saved() == dict.fromkeys(
        ["alpha/kube-3:/srv/uploads", "box//data", "box//srv/app.db", "box//srv/uploads"], False
    )
    impacts = {
        node["name"]: node["impact"]["data"] for name in ("alpha", "box") for node in site.component(name)["nodes"]
    }
    assert impacts == {
        "kube-1": [],
        "kube-2": [],
        "kube-3": ["host path /srv/uploads"],
        "dock": ["host path /data", "host path /srv/app.db", "host path /srv/uploads"],
    }


def test_a_backup_has_them_and_names_what_it_leaves_out(site: Operated, file: str) -> None:
    output = site.run("backup", "lab", file, "--volumes")
    assert "not in the backup: host path /etc/ssl of box: it belongs to the machine's system" in output
    assert "not in the backup: host path box/dock:/srv/app.db: it is a single file" in output
    assert [name for name, is_saved in site.saved().items() if not is_saved] == ["box//srv/app.db"]
    (row,) = site.json("backups", file, "--verify")
    assert (row["format"], row["volumes"], row["verified"]) == (3, 3, True)


def test_a_restore_replaces_their_contents(site: Operated, file: str) -> None:
    site.on_machine("kube-3", "echo later > /srv/uploads/f")
    site.in_container("store", "echo later > /data/f; echo new > /data/g")
    accepted = ["alpha", "box/dock:/data", "box/dock:/srv/uploads"]
    assert "--accept-loss box/dock:/data" in site.run("restore", file, "--yes", status=4)
    site.run("restore", file, "--yes", *(f"--accept-loss={name}" for name in accepted))
    assert site.on_machine("kube-3", "cat /srv/uploads/f") == "photo\n"
    assert site.in_container("store", READ) + site.on_machine("dock", "ls -A /data") == "upload\nrow\nf\n"


def test_new_machines_get_them(file: str, tmp_path: Path) -> None:
    with operated(tmp_path) as empty:
        allow_all_paths(empty)
        assert "host path /data starts empty" in empty.run("restore", file, "--yes", "--no-volumes", status=4)
        assert "host path /srv/app.db starts empty" in empty.run("restore", file, "--yes", status=4)
        empty.run("restore", file, "--yes", "--accept-loss", "box/dock:/srv/app.db")
        assert empty.on_machine("kube-3", "cat /srv/uploads/f") == "photo\n"
        assert empty.in_container("store", READ) == "upload\nrow\n"


def test_only_the_machine_with_data_is_a_loss_when_it_is_replaced_or_removed(site: Operated) -> None:
    lost = ["alpha/kube-3:/srv/uploads"]
    assert losses(site, "action", "lab/alpha/kube-3", "replace-node", "--plan") == lost
    assert losses(site, "action", "lab/alpha/kube-2", "replace-node", "--plan") == []
    assert losses(site, "action", "lab/alpha", "scale-workers-down", "--plan") == []
    assert f"--accept-loss {lost[0]}" in site.deploy(declared({"count": 1}), status=4)
    assert site.on_machine("kube-3", "cat /srv/uploads/f") == "photo\n"
    assert f"lost for good: {lost[0]}" in site.run("deploy", "lab", "--accept-loss", lost[0])
    assert site.json("plan", "lab") == []


def test_the_path_of_a_machine_that_has_left_goes_to_another(site: Operated, file: str) -> None:
    accepted = ["alpha", "box/dock:/data", "box/dock:/srv/uploads"]
    site.run("restore", file, "--yes", *(f"--accept-loss={name}" for name in accepted))
    assert site.in_pod("files", "cat /uploads/f") == "photo\n"


def test_a_machine_that_is_gone_loses_them(site: Operated) -> None:
    site.inject("machine-vanished", "kube-2")
    assert losses(site, "plan", "lab") == ["alpha/kube-2:/srv/uploads"]
    assert "lost for good: alpha/kube-2:" in site.run("deploy", "lab", "--accept-loss", "alpha/kube-2:/srv/uploads")
    assert site.json("plan", "lab") == []


def test_a_docker_host_loses_them_with_its_machine(site: Operated) -> None:
    lost = ["box/dock:/data", "box/dock:/srv/app.db", "box/dock:/srv/uploads"]
    whole = json.loads(declared({"count": 1}))
    site.apply(json.dumps(whole | {"components": whole["components"][:-1]}))
    assert losses(site, "plan", "lab") == ["box", *lost]
    site.apply(declared({"count": 1}, "second"))
    assert losses(site, "plan", "lab") == lost
    site.run("deploy", "lab", *(f"--accept-loss={name}" for name in lost))
    assert site.json("plan", "lab") == []
    site.inject("machine-vanished", "second")
    assert losses(site, "plan", "lab") == [name.replace("dock", "second") for name in lost]
