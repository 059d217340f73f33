"""The rules of a rehearsal: who is tried, what a copy gets of production, and what counts as started."""

from __future__ import annotations

import base64
import json
import os
import socket
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path, PurePosixPath
from typing import Any

import pytest

from core.agent.rehearsals import copies, probes, spec
from core.agent.rehearsals.jobs import (
    Data,
    Obstacle,
    Question,
    Survey,
    Unsupported,
)
from core.agent.rehearsals.result import Rehearsal
from core.agent.rehearsals.survey import plan, pod_groups
from core.environment.backups.rehearsals.condition import condition_of

TABLES = Data("claim", "shop/tables", "/var/lib/gondolier-volumes/tables", 1)
PHOTOS = Data("host-path", "kube-1:/srv/photos", "/srv/photos", 1)
MOUNTS = spec.read_mounts(
    "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n"
    "2 1 8:2 / /srv/big\\040disk rw shared:1 - xfs /dev/sdb rw\n"
    "3 1 8:2 /tables/pgdata /var/lib/kubelet/pods/u/volume-subpaths/pv/db/0 rw - xfs /dev/sdb rw\n"
)
PRIVILEGED: dict[str, Any] = {
    "process": {"args": ["db"], "env": ["HOSTNAME=db-0"], "capabilities": {"bounding": ["CAP_SYS_ADMIN", "CAP_KILL"]}},
    "root": {"path": "rootfs"},
    "hooks": {"prestart": [{"path": "/usr/bin/dockerd"}]},
    "mounts": [
        {"destination": "/sys", "type": "sysfs", "source": "sysfs", "options": ["rw"]},
        {"destination": "/dev/shm", "type": "bind", "source": "/live/shm"},
        {"destination": "/data", "type": "bind", "source": "/live/data", "options": ["rbind", "rshared", "rw"]},
        {"destination": "/docker.sock", "source": "/live/docker.sock", "options": ["rbind"]},
        {"destination": "/cache", "type": "bind", "source": f"/live/volumes/{'a' * 64}/_data"},
    ],
    "linux": {
        "namespaces": [{"type": "network", "path": "/live/net"}, {"type": "ipc", "path": "/live/ipc"}],
        "devices": [{"path": "/live/sda"}],
        "cgroupsPath": "/live/pod",
        "resources": {"devices": [{"allow": True}], "memory": {"limit": 500}},
    },
}


def pod(name: str, *sources: dict[str, Any], state: str = "running", **fields: Any) -> dict[str, Any]:
    volumes = [source | {"name": f"v{at}"} for at, source in enumerate(sources)]
    containers = [{"name": name, "volumeMounts": volumes}, {"name": "sidecar"}]
    states = [
        {"name": each, "containerID": f"containerd://{each}-id", "state": {state: {}}} for each in (name, "sidecar")
    ]
    return {
        "metadata": {"name": f"{name}-0", "namespace": "shop"},
        "spec": {"containers": containers, "volumes": volumes, **fields},
        "status": {"podIP": "10.0.0.7", "containerStatuses": states},
    }


def claim(name: str) -> dict[str, Any]:
    return {"persistentVolumeClaim": {"claimName": name}}


def surveyed(*pods: dict[str, Any], saved: Data = TABLES) -> Survey:
    question = Question(100, "kube-1", (saved,), unsaved=("/srv/new",))
    return plan(question, pod_groups(pods, question), 200)


def test_a_pod_is_one_job_however_many_replicas_it_has() -> None:
    survey = surveyed(pod("db", claim("tables"), state="waiting"), pod("db", claim("tables")), pod("web"))
    ((job,), results) = survey.jobs, survey.results
    assert [(each.id, each.volumes) for each in job.containers] == [("db-id", (TABLES.name,)), ("sidecar-id", ())]
    assert (job.address, job.volumes, results) == ("10.0.0.7", (TABLES,), ())


def test_a_part_of_a_saved_host_path_counts() -> None:
    assert surveyed(pod("web", {"hostPath": {"path": "/srv/photos/2027"}}), saved=PHOTOS).jobs
    assert not surveyed(pod("web", {"hostPath": {"path": "/srv/photos-old"}}), saved=PHOTOS).jobs


@pytest.mark.parametrize(
    ("live", "problem", "skipped"),
    [
        (pod("db", claim("tables"), state="waiting"), "it is not running now", False),
        (pod("db", claim("tables"), claim("log")), "the backup does not have its volume shop/log", True),
        (pod("db", claim("tables"), {"hostPath": {"path": "/srv/new"}}), "does not have its volume /srv/new", True),
        (pod("db", claim("tables"), runtimeClassName="gvisor"), "the runtime class gvisor", True),
        (pod("dump", claim("tables"), restartPolicy="Never"), "no application uses it", True),
    ],
)
def test_what_cannot_be_tried_never_passes(live: dict[str, Any], problem: str, skipped: bool) -> None:
    survey = surveyed(live)
    assert (survey.jobs, [(problem in each.problem, each.skipped) for each in survey.results]) == (
        (),
        [(True, skipped)],
    )


def test_nothing_of_the_machine_reaches_the_copy_of_a_privileged_container() -> None:
    copy = spec.copy_spec(PRIVILEGED, "/copy/root", {"/data": "/copy/data"}, "/unit/copy", 1000)
    assert "/live" not in json.dumps(copy) and "hooks" not in copy
    assert copy["process"]["capabilities"] == {"bounding": ["CAP_KILL"]} and spec.is_privileged(PRIVILEGED)
    assert [(each["destination"], each["options"][-1]) for each in copy["mounts"]] == [
        *(("/sys", "ro"), ("/dev/shm", "nodev"), ("/data", "rw"))
    ]
    assert copy["linux"]["resources"] == {"devices": [{"allow": False, "access": "rwm"}], "memory": {"limit": 500}}
    assert "/proc/sys" in copy["linux"]["readonlyPaths"]
    assert spec.copy_spec(PRIVILEGED, "/", {}, "/", 300)["linux"]["resources"]["memory"] == {"limit": 300}
    assert [each["destination"] for each in spec.bound_paths(PRIVILEGED)] == ["/data", "/docker.sock"]


def test_a_sub_path_is_found_in_its_volume() -> None:
    part = "/var/lib/kubelet/pods/u/volume-subpaths/pv/db/0"
    assert spec.path_within(part, "/srv/big disk/tables", MOUNTS) == PurePosixPath("pgdata")
    assert spec.path_within(part, "/tables", MOUNTS) is None


@pytest.mark.parametrize(
    "layers", ["lowerdir=/s/2/fs:/s/1/fs", "lowerdir=2/fs:1/fs", "lowerdir+=2/fs,lowerdir+=/s/1/fs"]
)
def test_the_layers_of_the_image_are_without_that_of_the_live_container(layers: str) -> None:
    mounts = spec.read_mounts(f"9 1 0:9 / / rw - overlay overlay rw,{layers},upperdir=/s/3/fs,workdir=/s/3/work")
    assert spec.image_layers(mounts) == (PurePosixPath("/s"), ["2/fs", "1/fs"])
    with pytest.raises(Unsupported, match="stored with ext4"):
        spec.image_layers(MOUNTS)


def test_only_tokens_of_service_accounts_are_withheld() -> None:
    def token(subject: str) -> bytes:
        return b"e30.%b.c2ln\n" % base64.urlsafe_b64encode(json.dumps({"sub": subject}).encode()).rstrip(b"=")

    contents = (token("system:serviceaccount:shop:default"), token("licence"), b"www.shops.example")
    assert [spec.is_token(content) for content in contents] == [True, False, False]


def test_logs_have_no_secrets() -> None:
    variables = {"LOGIN": "hunter22", "API_TOKEN": "line-one\nline-two", "PGDATA": "/data"}
    log = "old\n" * 20 + "\x1b[2Jhunter22 in /data\n> line-two\npostgres://app:other-one@db\n"
    lines = spec.last_lines(log, spec.secret_values(variables, {"secrets": ["LOGIN"]})).splitlines()
    assert lines == [*["old"] * 7, " [2J*** in /data", "> ***", "postgres://app:***@db"]
    assert "/data" in spec.secret_values(variables, {"plain": ["LOGIN"]})


class _Page(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(302 if (self.path, self.headers["Host"]) == ("/well", "shop") else 503)
        self.end_headers()


@pytest.fixture
def port() -> Iterator[int]:
    with HTTPServer(("127.0.0.1", 0), _Page) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield server.server_port
        server.shutdown()


def test_probes_are_asked_as_by_a_kubelet(port: int) -> None:
    def failure(**declared: Any) -> str:
        return probes.failure(declared, "127.0.0.1", {"USER": "app"}, lambda command, _: " ".join(command))

    ports = [{"name": "web", "containerPort": port}]
    well = {"httpGet": {"port": "web", "path": "well", "httpHeaders": [{"name": "Host", "value": "shop"}]}}
    command = {"exec": {"command": ["$(USER)", "$$(USER)", "$(OTHER)"]}}
    assert failure(readinessProbe=well, livenessProbe=command, ports=ports) == ""
    assert failure(startupProbe=well, readinessProbe={"httpGet": {"port": port}}, ports=ports).endswith("status 503")
    assert failure(livenessProbe=command) == "its probe fails: app $(USER) $(OTHER)"
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        silent = {"containerPort": closed.getsockname()[1]}
        assert failure(ports=[silent]).startswith("nothing listens on port ")
        assert failure(ports=[silent, *ports]) == failure(ports=[silent | {"protocol": "UDP"}]) == ""
    slow = {"startupProbe": {"periodSeconds": 10, "failureThreshold": 30}}
    assert probes.patience(slow, 5 * 10**9) == pytest.approx(300 + 60 + 300)


def fill(folder: Path, count: int) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    for number in range(count):
        (folder / str(number)).write_text("row")


def test_a_new_database_is_told_from_a_new_log(tmp_path: Path) -> None:
    copy, live = tmp_path / "copy", tmp_path / "live"
    for folder in (copy / "uploads", live / "uploads", live / "db/tables", live / "logs"):
        fill(folder, 20)
    before = copies.filled_folders(copy)
    fill(copy / "logs", 2)
    fill(copy / "scratch", 20)
    assert copies.created_anew(copy, before, live) is None
    fill(copy / "db/tables", 20)
    assert copies.created_anew(copy, before, live) == Path("db")


def test_copies_on_one_disk_share_its_room(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("os.statvfs", lambda _: os.statvfs_result((1, 1, 1000, 600, 500, 0, 0, 0, 0, 255)))
    copies.require_room({tmp_path: 300, tmp_path.parent: 0})
    with pytest.raises(Obstacle, match="has no room"):
        copies.require_room({tmp_path: 200, tmp_path.parent: 101})


def test_no_name_of_a_directory_widens_what_a_boot_removes() -> None:
    assert copies.boot_rules([Path("/srv/a *%h\n/.x")]).splitlines()[0] == "R! /srv/a???h?/.x"


def test_the_condition_names_applications_and_backups() -> None:
    day, three = 86400, 3 * 3600
    started = [Rehearsal("postgresql", day + three, 0), Rehearsal("wiki", three, 0)]
    skipped, failed = Rehearsal("blog", day, 0, "no network", True), Rehearsal("mail", day, 0, "it ended")
    (well,), (unwell,) = (condition_of([*started, *more], 2 * day - 1) for more in ([skipped], [skipped, failed]))
    assert (well.status, well.message.split("; ")) == (
        "True",
        [
            "PostgreSQL started from the backup of 03:00 UTC",
            "wiki started from the backup of 1970-01-01 03:00 UTC",
            "not rehearsed: blog",
        ],
    )
    assert (unwell.status, unwell.message) == ("False", "mail did not start from the backup of 00:00 UTC: it ended")
    assert condition_of([skipped], day) == ()
    twins = [Rehearsal("db", three, 0, volumes=("shop/a",)), Rehearsal("db", three, 0, "it ended", volumes=("shop/b",))]
    assert condition_of(twins, 0)[0].message.startswith("db (shop/b) did not start")
    assert condition_of(started * 3, 0)[0].message == "6 applications started from the backup of 03:00 UTC"
