"""Rehearsals on a cluster of one machine, and then on a Docker host with the same applications."""

from __future__ import annotations

import json
import signal
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from subprocess import Popen
from typing import Any

import pytest

from tests.kubernetes.applications import catalogued, pod
from tests.kubernetes.inventory_machines import cut_power
from tests.kubernetes.lab import Lab, Wire, registry_running
from tests.kubernetes.probes import eventually
from tests.mirror import store
from tests.object_store import BUCKET, backups_field, store_running

pytestmark = [pytest.mark.long, pytest.mark.timeout(900)]

WIRE = Wire("encore-registry", "encorereg0", "encorereg1", "10.78.48.1", "10.78.48.2")
NAME, SUBNET, MACHINE = "encore", "10.148.0.0/24", "10.148.0.11"
PASSWORD = "a-canary-of-a-password"
WAITING = "^sleep 4711"
"""The process of a copy whose volume has the file `hold`."""

SERVE = (
    'echo "logging in with $LOGIN"; date >>/data/starts; date >>/shared/starts; [ ! -e /data/hold ] || sleep 4711; '
    '[ ! -e /data/broken ] && [ "$(cat /etc/motto)" = encore ] && exec httpd -f -p 8080 -h /data'
)
REMAINS = (
    "find /etc /run /srv /var/lib /sys/fs/cgroup -name '*rehearsal*' -not -path '*/gondolier-backup/*' 2>/dev/null; "
    "systemctl list-units --all --plain --no-legend '*rehearsal*'; "
    f"grep -ls rehearsal /proc/[0-9]*/mountinfo; pgrep -f '{WAITING}'; true"
)


CHART = """\
{apiVersion: v1, kind: Secret, metadata: {name: chart}, stringData: {key: a-canary-in-a-file}}
---
apiVersion: v1
kind: Pod
metadata: {name: chart}
spec:
  securityContext: {runAsUser: 1000}
  terminationGracePeriodSeconds: 0
  volumes:
  - {name: data, persistentVolumeClaim: {claimName: blog}}
  - {name: made, emptyDir: {}}
  - {name: key, secret: {secretName: chart}}
  initContainers:
  - {name: maker, image: "busybox:1.36", command: [touch, /made/config], volumeMounts: [{name: made, mountPath: /made}]}
  containers:
  - name: chart
    image: busybox:1.36
    command: [sh, -ec]
    args: ["cat /key/key; ls /made/config; date >>/made/starts; date >>/part/starts; exec httpd -f -p $(IP):80"]
    env: [{name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}]
    securityContext: {readOnlyRootFilesystem: true}
    ports: [{name: web, containerPort: 80}]
    readinessProbe: {tcpSocket: {port: web}, periodSeconds: 1}
    volumeMounts:
    - {name: data, mountPath: /part, subPath: part}
    - {name: made, mountPath: /made}
    - {name: key, mountPath: /key}
"""
"""A pod with what charts use, and documents cannot declare."""


def busybox(name: str, script: str, **fields: Any) -> dict[str, Any]:
    volumes = {"/data": {"kind": "claim", "claim": name, "size": "64Mi"}, **fields.pop("volumes", {})}
    return {"name": name, "image": "busybox:1.36", "command": ["sh", "-c", script], "volumes": volumes} | fields


def document(lab: Lab, *, cluster: bool) -> str:
    """`blog` needs a neighbour, for which the machine's SSH server stands; in a pod, `wiki` needs its sidecar."""
    files = busybox(
        "files",
        SERVE,
        env={"LOGIN": {"kind": "secret", "file": str(lab.home / "password")}},
        files={"/etc/motto": "encore"},
        volumes={"/shared": {"kind": "host-path", "path": "/srv/encore"}},
        probe={"kind": "http", "port": 8080, "path": "/starts", "period": 1},
    )
    blog = busybox("blog", f"date >>/data/starts; nc -w 2 {MACHINE} 22 </dev/null && exec sleep 9999")
    wiki = busybox(
        "wiki", "date >>/data/starts; nc 127.0.0.1 81 </dev/null && exec httpd -f -p 82", ports=[{"port": 82}]
    )
    sidecar = {"name": "cache", "image": "busybox:1.36", "command": ["sh", "-c", "sleep 1; exec httpd -f -p 81"]}
    database, owner = catalogued("postgresql", "postgresql"), {"name": "alpha", "registry": {"mirror": lab.registry}}
    components = [{"kind": "DockerStandaloneHost", **owner, "applications": [database, files, blog]}]
    if cluster:
        alone = {"workers": {"count": 0}, "gateways": {"count": 0}, "network": "flannel", "addons": {"metrics": False}}
        components = [{"kind": "KubernetesCluster", "version": store.kubernetes(), **owner, **alone}]
        components += [pod("sql", database), pod("files", files), pod("blog", blog)]
        components += [pod("wiki", wiki, sidecar | {"ports": [{"port": 81}]})]
    provider = {"kind": "nspawn", "subnet": SUBNET}
    return json.dumps({"environment": NAME, "provider": provider, "components": components})


@dataclass(frozen=True)
class Site:
    lab: Lab
    is_cluster: bool

    def shell(self, command: str) -> str:
        return self.lab.ssh(NAME, MACHINE, command).strip()

    def directory(self, volume: str) -> str:
        pattern = f"gondolier-volumes/*{volume}" if self.is_cluster else f"docker/volumes/*{volume}/_data"
        return self.shell(f"ls -d /var/lib/{pattern}")

    def production(self) -> str:
        """The applications' containers, and the traces of their starts."""
        containers = "crictl ps --quiet" if self.is_cluster else "docker inspect -f '{{.State.Pid}}' $(docker ps -aq)"
        return self.shell(f"{containers} | sort; cat {self.directory('files')}/starts /srv/encore/starts")

    def words(self, *words: str | Path) -> list[str]:
        return [*map(str, words), "--passphrase-file", str(self.lab.home / "password")]

    def backup(self, name: str, before: str = "true", after: str = "true") -> Path:
        """A backup of the volumes as they are between two commands."""
        self.shell(before)
        self.lab.run(*self.words("backup", NAME, file := self.lab.home / f"{name}.backup", "--volumes"))
        self.shell(after)
        return file

    def rehearse(self, backup: Path, code: int) -> dict[str, dict[str, Any]]:
        """The results by application. Production is untouched, and nothing is left."""
        before = self.production()
        printed = self.lab.run(*self.words("backups", backup, "--rehearse", "--json"), code=code)
        assert (self.production(), self.shell(REMAINS)) == (before, "")
        assert PASSWORD not in printed
        report, _ = json.JSONDecoder().raw_decode(printed)
        return {result["application"]: result for result in report["applications"]}

    def condition(self) -> dict[str, str]:
        conditions = self.lab.json("status", NAME)["conditions"]
        return next(dict(condition) for condition in conditions if condition["type"] == "BackupRehearsed")

    @contextmanager
    def waiting_copy(self, backup: Path) -> Iterator[Popen[str]]:
        """The command, while the copy of `files` waits."""
        with self.lab.start(*self.words("backups", backup, "--rehearse")) as command:
            try:
                eventually(lambda: bool(self.shell(f"pgrep -f '{WAITING}' || true")), "the copy waits", 120)
                yield command
            finally:
                command.kill()

    def is_cleaned_up(self, seconds: float = 60) -> None:
        eventually(lambda: not self.shell(REMAINS), "nothing of the rehearsal is left", seconds)


@pytest.fixture(scope="module", params=["cluster", "docker"])
def site(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    home, is_cluster = tmp_path_factory.mktemp("home"), request.param == "cluster"
    with registry_running(WIRE, ("pause", "coredns", "local-path", "busybox", "postgres")) as registry:
        (lab := Lab(home, registry)).configure()
        (home / "password").write_text(PASSWORD)
        (home / "encore.yaml").write_text(document(lab, cluster=is_cluster))
        try:
            lab.run("up", str(home / "encore.yaml"), "--yes")
            yield Site(lab, is_cluster)
        finally:
            lab.run("destroy", NAME, "--yes", code=None)


@pytest.fixture(scope="module")
def held(site: Site) -> Path:
    hold = f"{site.directory('files')}/hold"
    return site.backup("held", f"touch {hold}", f"rm {hold}")


def test_volumes_that_were_damaged_before_they_were_saved_fail(site: Site) -> None:
    control, broken = f"{site.directory('postgresql')}/pgdata/global/pg_control", f"{site.directory('files')}/broken"
    damage = f"cp {control} /root/control; head -c 8192 /dev/zero >{control}; touch {broken}"
    backup = site.backup("damaged", damage, f"cat /root/control >{control}; rm {broken}")
    assert "verified" in site.lab.run(*site.words("backups", backup, "--verify")).split()
    results = site.rehearse(backup, code=1)
    assert results["postgresql"]["result"] == results["files"]["result"] == "failed"
    assert "database files are incompatible with server" in results["postgresql"]["log"]
    assert results["files"]["log"] == "logging in with ***"
    assert "PostgreSQL did not start from the backup of " in site.condition()["message"]
    assert site.lab.json("status", NAME)["health"] == "degraded"


def test_a_database_that_begins_anew_has_not_started_from_the_backup(site: Site) -> None:
    data, files = site.directory("postgresql"), site.directory("files")
    away = f"mv {data}/pgdata {data}.away; echo stray >{data}/note; mv {files}/starts /root"
    backup = site.backup("hollow", away, f"mv {data}.away {data}/pgdata; mv /root/starts {files}")
    results = site.rehearse(backup, code=1)
    assert "it began with new data: the backup has nothing in pgdata" in results["postgresql"]["message"]
    assert "has data, but is empty in the backup" in results["files"]["message"]


def test_applications_start_from_a_sound_backup(site: Site) -> None:
    results = site.rehearse(site.backup("sound"), code=0)
    expected = {"postgresql": "started", "files": "started", "blog": "skipped"}
    expected |= {"wiki": "started"} if site.is_cluster else {}
    assert {name: result["result"] for name, result in results.items()} == expected
    assert "it tries to reach the network" in results["blog"]["message"]
    assert site.condition()["status"] == "True"
    assert "PostgreSQL started from the backup of " in site.condition()["message"]
    assert site.lab.plan(NAME) == []


@pytest.mark.parametrize("site", ["cluster"], indirect=True)
def test_a_pod_of_a_chart_gets_its_part_of_the_copy(site: Site) -> None:
    part, traces = f"{site.directory('blog')}/part", "kubectl exec chart -c chart -- cat /made/starts /part/starts"
    site.shell(f"kubectl apply -f - <<'END'\n{CHART}END\nkubectl wait --for=condition=Ready --timeout=2m pod/chart")
    before = site.shell(traces)
    assert site.rehearse(site.backup("chart"), code=0)["chart"]["result"] == "started"
    failed = site.rehearse(site.backup("locked", f"chmod 0 {part}", f"chmod 777 {part}"), code=1)["chart"]
    assert failed["log"].startswith("***/made/config") and "Permission denied" in failed["log"]
    assert site.shell(traces) == before
    site.shell("kubectl delete pod chart")


def test_a_copy_is_cut_off_and_ends_with_the_command(site: Site, held: Path) -> None:
    knock = f"nc -w 2 {MACHINE} 22 </dev/null && echo reached; find /var/run/secrets -follow -name token -type f; true"
    enter = f"nsenter -a -t $(pgrep -f '{{}}') /bin/sh -c '{knock}'"
    with site.waiting_copy(held) as command:
        live = {word.rpartition("/")[2] for word in site.shell(enter.format("^httpd -f -p 8080")).split()}
        assert live >= {"reached", *["token"] * site.is_cluster}
        assert site.shell(enter.format(WAITING)) == ""
        assert site.shell(f"cat /proc/$(pgrep -f '{WAITING}')/oom_score_adj") == "1000"
        assert site.shell(REMAINS)
        command.kill()
    site.is_cleaned_up()


def test_a_killed_program_leaves_nothing(site: Site, held: Path) -> None:
    with site.waiting_copy(held) as command:
        site.shell("kill -KILL $(systemctl show --property=MainPID --value gondolier-rehearsal)")
        assert "the rehearsal was ended on the machine" in command.communicate()[0]
        assert (command.returncode, site.shell(REMAINS)) == (1, "")


def test_a_silent_connection_leaves_nothing(site: Site, held: Path) -> None:
    with site.waiting_copy(held) as command:
        command.send_signal(signal.SIGSTOP)
        site.is_cleaned_up(100)


def test_no_copy_is_made_without_room(site: Site) -> None:
    """The volume's parent becomes a small disk, with the live volume mounted in it."""
    backup, parent = site.backup("large"), site.directory("postgresql").rpartition("/")[0]
    keep = f"mkdir -p /mnt/live && mount --bind --make-private {parent} /mnt/live"
    show = (
        f"for each in /mnt/live/*; do mkdir {parent}/${{each##*/}} && mount --bind $each {parent}/${{each##*/}}; done"
    )
    site.shell(f"{keep} && mount -t tmpfs -o size=32m small {parent} && {show}")
    try:
        results = site.rehearse(backup, code=1)
    finally:
        site.shell(f"umount --recursive {parent} /mnt/live")
    assert "has no room for a copy" in results["postgresql"]["message"]


def test_the_machine_rehearses_on_its_schedule(site: Site, tmp_path: Path) -> None:
    """The rehearsal before has failed."""

    def deploy(**fields: object) -> None:
        (tmp_path / "encore.yaml").write_text(json.dumps(declared | fields))
        site.lab.run("up", str(tmp_path / "encore.yaml"), "--yes")

    declared = json.loads((site.lab.home / "encore.yaml").read_text())
    with store_running(tmp_path / "store", WIRE.registry_address, WIRE.namespace) as bucket:
        deploy(backups=(backups := backups_field(bucket, f"s3://{BUCKET}/encore", tmp_path / "secrets", PASSWORD)))
        site.lab.run("backup", NAME)
        assert site.condition()["status"] == "False"
        deploy(backups=backups | {"rehearse": "* * * * *"})
        eventually(lambda: site.condition()["status"] == "True", "the machine has rehearsed", 400)
        assert "PostgreSQL started from the backup of " in site.condition()["message"]
        deploy()
    site.is_cleaned_up()


def test_a_power_failure_leaves_nothing_after_the_boot(site: Site, held: Path) -> None:
    with site.waiting_copy(held):
        (machine,) = site.lab.machines(NAME)
        cut_power(NAME, site.lab.home, SUBNET, machine)
    site.lab.run("deploy", NAME)
    assert site.shell(REMAINS) == ""
