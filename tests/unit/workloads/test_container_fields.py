"""Files, users, capabilities and their like mean the same in a pod and on a Docker host, or are refused."""

from __future__ import annotations

import base64
import io
import json
import os
import subprocess
import tarfile
from pathlib import Path
from typing import Any

import pytest

from core.environment.checks.named_files import refuse_unreadable
from core.model.attachments.checking import Submission, checked_contents
from core.model.attachments.paths import Attachment
from core.model.document import DocumentError, dump, parse
from core.model.hiding import without_secrets
from core.model.needs import secret_names
from core.store.vault import Vault
from core.support.errors import Refusal
from core.workloads.docker.configuration import Placement, archive, container_configuration
from core.workloads.docker.labels import LISTENS, Owner
from core.workloads.jobs.runs import Launch
from core.workloads.pods.jobs.manifests import job_manifest
from core.workloads.pods.plan_summary import summarise_object
from core.workloads.pods.rendering import files_manifest, port_to_await, secret_manifest, workload_manifest
from core.workloads.tenant import Tenant
from core.workloads.variables import Resolver, Value, ValueSources

FIELDS = {
    "user": "33:44",
    "capabilities": {"add": ["cap_net_admin"], "drop": ["ALL"]},
    "working_directory": "/srv",
    "shared_memory": "256Mi",
    "grace_period": 90,
}
POOLS = [{"name": "big"}, {"name": "none", "count": 0}]


def text(in_pod: dict[str, Any], on_host: dict[str, Any] | None = None, **of_pod: Any) -> str:
    site = {"name": "site", "image": "nginx:1.29"}
    components = [
        {"kind": "KubernetesCluster", "name": "alpha", "version": "1.36", "pools": POOLS},
        {"kind": "KubernetesPod", "name": "web", "cluster": "alpha", "applications": [site | in_pod], **of_pod},
        {"kind": "DockerStandaloneHost", "name": "box", "applications": [site | (on_host or {})]},
    ]
    return json.dumps({"environment": "lab", "provider": {"kind": "simulated"}, "components": components})


def values_of(declared: str, keys: Path) -> dict[str, Value]:
    environment = parse(declared)
    (pod,) = environment.pods()
    return Resolver(ValueSources(environment, lambda _: (), Vault(keys)), pod, generate=True).of(pod.applications[0])


def test_a_pod_gets_the_fields_and_the_plan_shows_them() -> None:
    (pod,) = parse(text(FIELDS, pool="big")).pods()
    tenant = Tenant(pool_taints=(("alpha", "big", "gpu=yes:NoSchedule"), ("beta", "big", "other:NoSchedule")))
    manifest = workload_manifest(pod, {"site": {}}, tenant)
    assert manifest is not None
    spec = manifest["spec"]["template"]["spec"]
    assert spec["tolerations"] == [{"key": "gpu", "operator": "Exists", "effect": "NoSchedule"}]
    assert spec["volumes"][0]["emptyDir"] == {"medium": "Memory", "sizeLimit": "256Mi"}
    assert {line.strip() for line in summarise_object(manifest).splitlines()} >= {
        *("pool big", "90 s to stop", "user 33:44", "working directory /srv", "shared memory 256Mi"),
        *("add capability NET_ADMIN", "drop capability ALL"),
    }


def test_a_published_pod_has_its_whole_grace_period_after_the_gateways_delay() -> None:
    (pod,) = parse(text({"grace_period": 1, "ports": [{"port": 80, "scope": "public"}]})).pods()
    spec = (workload_manifest(pod, {"site": {}}) or {})["spec"]["template"]["spec"]
    assert (
        spec["terminationGracePeriodSeconds"] - spec["containers"][0]["lifecycle"]["preStop"]["sleep"]["seconds"] == 1
    )


def test_a_host_path_can_be_read_only_and_an_unchecked_port_is_not_awaited() -> None:
    fields: dict[str, Any] = {"volumes": {"/films": {"kind": "host-path", "path": "/srv/films", "read_only": True}}}
    fields["ports"] = [{"port": 9229, "check": False}, {"port": 80}]
    declared = parse(text(fields, fields))
    (pod,), (site,) = declared.pods(), declared.hosts()[0].applications
    (container,) = (workload_manifest(pod, {"site": {}}) or {})["spec"]["template"]["spec"]["containers"]
    body = container_configuration(Owner("lab", "box"), site, {}, Placement("172.29.240.10", {}))
    assert (container["volumeMounts"][0]["readOnly"], body["HostConfig"]["Binds"]) == (True, ["/srv/films:/films:ro"])
    assert (port_to_await(pod.applications[0]), body["Labels"][LISTENS]) == (80, "80")


def test_a_container_gets_the_fields() -> None:
    (site,) = parse(text({}, FIELDS)).hosts()[0].applications
    body = container_configuration(Owner("lab", "box"), site, {}, Placement("172.29.240.10", {}))
    assert (body["User"], body["WorkingDir"], body["StopTimeout"]) == ("33:44", "/srv", 90)
    host = body["HostConfig"]
    assert (host["CapAdd"], host["CapDrop"], host["ShmSize"]) == (["NET_ADMIN"], ["ALL"], 2**28)


def test_a_secret_file_arrives_byte_for_byte_with_its_mode(tmp_path: Path) -> None:
    content = b"\xff\x00key\r\n"
    (key := tmp_path / "key").write_bytes(content)
    declared = text({"files": {"/run/key": {"secret": {"file": str(key)}, "mode": "0400"}, "/etc/plain": "text"}})
    (pod,) = parse(declared).pods()
    values = values_of(declared, tmp_path / "keys")
    assert secret_names(parse(declared)) == [f"file:{key}"]
    (encoded,) = (secret_manifest(pod, pod.applications[0], values) or {})["data"].values()
    assert base64.b64decode(encoded) == content
    assert "file /run/key with mode 0400" in summarise_object(workload_manifest(pod, {"site": values}))
    with tarfile.open(fileobj=io.BytesIO(archive(pod.applications[0], values))) as packed:
        assert {member.name: member.mode for member in packed} == {"etc/plain": 0o644, "run/key": 0o400}
        assert (packed.extractfile("run/key") or io.BytesIO()).read() == content


def test_no_text_of_a_file_is_where_viewers_read() -> None:
    (pod,) = parse(text({"files": {"/etc/redis.conf": "user default on >made-up"}})).pods()
    stored = files_manifest(pod, pod.applications[0]) or {}
    (volume,) = (workload_manifest(pod, {"site": {}}) or {})["spec"]["template"]["spec"]["volumes"]
    assert (stored["kind"], volume["secret"]["secretName"]) == ("Secret", stored["metadata"]["name"])
    assert list(map(base64.b64decode, stored["data"].values())) == [b"user default on >made-up"]


def test_a_file_of_a_container_has_its_owner() -> None:
    files = {"/key": {"content": "a", "mode": "0600", "owner": "70:71"}, "/plain": "b"}
    (site,) = parse(text({}, {"files": files})).hosts()[0].applications
    with tarfile.open(fileobj=io.BytesIO(archive(site, {}))) as packed:
        assert {each.name: (each.uid, each.gid) for each in packed} == {"key": (70, 71), "plain": (0, 0)}


def test_a_pod_and_its_jobs_mount_a_copy_of_a_file_with_an_owner(tmp_path: Path) -> None:
    ids = (os.getuid() or 70, os.getgid())
    (pod,) = parse(text({"files": {"/key": {"content": "a", "mode": "0600", "owner": "{}:{}".format(*ids)}}})).pods()
    workload = workload_manifest(pod, {"site": {}}) or {}
    job = job_manifest(Tenant(), "web", Launch("site", "a", (), ("true",), 60, ""), workload, 1)
    spec = job["spec"]["template"]["spec"]
    (copier,), (mount,) = spec["initContainers"], spec["containers"][0]["volumeMounts"]
    for volume in spec["volumes"]:
        (folder := tmp_path / volume["name"]).mkdir()
        for item in volume.get("secret", {}).get("items", ()):
            # A kubelet links each key into a hidden folder.
            (folder / "..data").touch(item["mode"])
            (folder / item["path"]).symlink_to("..data")
    subprocess.run([word.replace("/gondolier-files", str(tmp_path)) for word in copier["command"]], check=True)
    copy = (tmp_path / mount["name"] / mount["subPath"]).lstat()
    assert (copy.st_uid, copy.st_gid, copy.st_mode) == (*ids, 0o100600)
    assert "file /key with an owner" in summarise_object(workload)


@pytest.mark.parametrize(("user", "entries"), [(None, {}), ("70", {"own": (70, 0o755), "tmp": (0, 0o777)})])
def test_a_container_with_a_user_can_write_where_a_pod_can(user: str | None, entries: dict[str, object]) -> None:
    claim = {"kind": "claim", "claim": "data"}
    volumes = {"/own": claim | {"owner": 70}, "/other": claim, "/tmp": {"kind": "temporary"}}
    (site,) = parse(text({}, {"user": user, "volumes": volumes})).hosts()[0].applications
    with tarfile.open(fileobj=io.BytesIO(archive(site, {}))) as packed:
        assert {member.name: (member.uid, member.mode) for member in packed} == entries


def test_files_beyond_a_mebibyte_are_refused(tmp_path: Path) -> None:
    (key := tmp_path / "key").write_bytes(b"x" * (2**20 + 1))
    with pytest.raises(Refusal, match=r"secret files of \w+ have 1,048,577 bytes"):
        refuse_unreadable(parse(text({"files": {"/key": {"secret": {"file": str(key)}}}})))
    declared = text({"files": {"/big": {"source": "big"}, "/small": "x"}})
    sent = Submission(parse(declared), declared, "lab.yaml", {"big": Attachment((("", b"x" * 2**20),))})
    with pytest.raises(DocumentError, match="files with 1,048,577 bytes; allowed: at most 1 MiB together"):
        checked_contents(sent, lambda _: None, ())


def test_a_viewer_sees_no_password_in_a_files_content() -> None:
    files = {"/a.ini": {"content": "password = hunter2hunter2\n", "mode": "0600"}, "/b": {"secret": {"env": "B"}}}
    environment = parse(text({"files": files}))
    shown = dump(without_secrets(environment))
    assert "hunter2" not in shown
    assert parse(shown).pods()[0].applications[0].files["/b"] == environment.pods()[0].applications[0].files["/b"]


def test_a_document_keeps_the_fields_when_it_is_written() -> None:
    environment = parse(text(FIELDS | {"files": {"/a": {"source": "a", "mode": "0755"}}}, {"user": 0}, pool="big"))
    assert parse(dump(environment)) == environment


IN_VOLUME = {"files": {"/data/key": {"secret": {"env": "KEY"}}}, "volumes": {"/data": {"kind": "claim", "claim": "db"}}}


@pytest.mark.parametrize(
    ("declared", "message"),
    [
        (text({"user": "www-data"}), 'user: found "www-data"; allowed: numbers, such as 33:33'),
        (text({"user": 2**31}), "ids from 0 to 2147483647"),
        (text({"capabilities": {"add": ["NET_ADMN"]}}), "did you mean `NET_ADMIN`"),
        (text({"capabilities": {"add": ["KILL"], "drop": ["CAP_KILL"]}}), "KILL in only one of"),
        (text({"working_directory": "app"}), "an absolute path"),
        (text({"grace_period": "1m"}), "seconds, from 1 to 600"),
        (text({"shared_memory": "1Gi", "volumes": {"/dev/shm/": {"kind": "temporary"}}}), "one of the two"),
        (text({"files": {"/a": {"file": "./a"}}}), "unknown field `file`; allowed: one of content, source, secret"),
        (text({"files": {"/a": {"source": "a", "content": "b"}}}), "a file with one of"),
        (text({"files": {"/a": {"source": "a", "mode": 755}}}), "in quotes"),
        (text({"files": {"/a": {"secret": "hunter2"}}}), "secret: found a text (not shown)"),
        (text(IN_VOLUME, IN_VOLUME), "components[2].applications[0].files./data/key: found a secret in the volume"),
        (text({}, pool="bog"), "one of the pools of alpha: big, none – did you mean `big`"),
        (text({}, pool="none"), "whose count is 0"),
    ],
    ids=range(14),
)
def test_what_cannot_work_is_refused_with_the_cause(declared: str, message: str) -> None:
    with pytest.raises(DocumentError) as caught:
        parse(declared)
    (problem,) = caught.value.problems
    assert message in str(problem)


def test_docker_takes_a_users_name_and_both_take_root() -> None:
    (pod,) = parse(text({"user": "root"}, {"user": "www-data:adm"})).pods()
    assert "  user 0\n" in summarise_object(workload_manifest(pod, {"site": {}})) + "\n"


def test_a_viewer_sees_no_random_key_whatever_the_name_of_its_variable() -> None:
    env = {"ENCRYPTION_PRIMARY_KEY": "Qm4tX9vLc2Hs7Pe1Zr8Wd5Ky0Ba3Nf6J", "TABLE_PRIMARY_KEY": "customer"}
    shown = dump(without_secrets(parse(text({"env": env}))))
    assert [value in shown for value in env.values()] == [False, True]


def test_only_a_pod_looks_up_the_name_of_a_claims_owner() -> None:
    fields = {"volumes": {"/data": {"kind": "claim", "claim": "data", "owner": "keeper"}}}
    declared = parse(text(fields, fields))
    (first,) = (workload_manifest(declared.pods()[0], {"site": {}}) or {})["spec"]["template"]["spec"]["initContainers"]
    assert first["command"] == ["sh", "-c", "chown keeper /data"]
    with pytest.raises(Refusal, match="`owner` of /data is a name"):
        container_configuration(Owner("lab", "box"), declared.hosts()[0].applications[0], {}, Placement("", {}))
    for owner in ("a; reboot", -1):
        with pytest.raises(DocumentError, match="allowed: a user id"):
            parse(text({"volumes": {"/data": fields["volumes"]["/data"] | {"owner": owner}}}))
