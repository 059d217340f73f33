"""Files from paths and secrets, the Secret with a plain name, and pools, in a pod and on a Docker host."""

from __future__ import annotations

import base64
import json
from pathlib import Path
from typing import Any

from core.api.local.attachments import read_attachments
from core.cluster.volumes.local import local_volumes
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, Part, application, document, host, pod
from tests.simulator.volumes.container_shell import in_container, in_pod

BIG: Part = {"name": "big", "count": 1, "taints": ["big=true:NoSchedule"]}
DOCUMENT = document(CLUSTER | {"pools": [BIG]}, host())
DATA = {"/data": {"kind": "claim", "claim": "data", "size": "1Gi"}}


def text(*pods: Part, box: tuple[Part, ...] = (), pool: Part = BIG) -> str:
    return document(CLUSTER | {"pools": [pool]}, *pods, host(*box))


async def save(lab: Applications, declared: str, folder: Path) -> None:
    attachments = await read_attachments(declared, folder / "lab.yaml")
    await lab.backend.documents.apply(declared, "lab.yaml", attachments=attachments)


async def deploy(lab: Applications) -> None:
    outcome = await lab.deploy()
    assert outcome.good, "\n".join([*lab.report.texts, outcome.message])
    assert await lab.plan() == []


async def in_both(lab: Applications, script: str) -> set[str]:
    return {await in_pod(lab, "id=web", script), await in_container(lab, "site", script)}


async def secret(lab: Applications, name: str) -> dict[str, bytes]:
    live = await lab.object("v1", "secrets", name) or {}
    return {key: base64.b64decode(value) for key, value in live.get("data", {}).items()}


async def places(lab: Applications) -> tuple[set[str], set[str]]:
    """The nodes of the replicas of pod db, and those of the volumes."""
    async with lab.cluster() as cluster:
        volumes = {volume.node for volume in await local_volumes(cluster)}
    return {instance.node for instance in (await lab.component("db")).instances}, volumes


async def test_files_arrive_and_their_changes_restart_the_application(lab: Applications, tmp_path: Path) -> None:
    source, key = tmp_path / "site.conf", tmp_path / "key"
    files = {"/etc/site.conf": {"source": "site.conf"}, "/run/secrets/key": {"secret": {"file": str(key)}}}
    site = application("site", files=files)
    declared, seen = text(pod("web", site), box=(site,)), list[str]()
    for setting, word in (("one", "first-canary"), ("two", "first-canary"), ("two", "second-canary")):
        source.write_text(f"$(MODE) {setting}\n")
        key.write_text(f"{word}\n\n")
        await save(lab, declared, tmp_path)
        plan = json.dumps(await lab.plan())
        await deploy(lab)
        assert "canary" not in plan + "".join(lab.report.texts)
        assert await in_both(lab, "cat /etc/site.conf") == {f"$(MODE) {setting}\n"}
        assert await in_both(lab, "cat /run/secrets/key") == {f"{word}\n\n"}
        assert not any("/run/secrets" in variables for variables in await in_both(lab, "env"))
        seen += [*await lab.uids("web"), (await lab.container("site"))["Id"]]
    assert len(set(seen)) == 6
    source.unlink()
    assert await lab.plan() == []


async def test_a_generated_password_is_in_a_secret_named_after_pod_and_application(lab: Applications) -> None:
    database = pod("db", application("postgres", env={"PASSWORD": {"kind": "generated"}}))
    await lab.deployed_as(text(database))
    password = (await lab.backend.applications.passwords("lab", "db"))["postgres/PASSWORD"]
    assert await secret(lab, "db-postgres") == {"PASSWORD": password.encode()}

    replicas = await lab.uids("db")
    own = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "db-postgres"}, "stringData": {"MINE": "yes"}}
    raw = {"kind": "KubernetesManifest", "name": "raw", "cluster": "alpha", "manifests": [own]}
    await lab.deployed_as(text(database, raw))
    assert (await secret(lab, "db-postgres"))["MINE"] == b"yes"
    assert await lab.uids("db") == replicas

    await lab.deployed_as(text())
    assert await secret(lab, "db-postgres") == {}


async def test_a_manifests_job_with_another_image_is_refused_in_one_line(lab: Applications) -> None:
    def migration(image: str) -> str:
        spec = {"template": {"spec": {"restartPolicy": "Never", "containers": [{"name": "job", "image": image}]}}}
        job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "migrate"}, "spec": spec}
        return text({"kind": "KubernetesManifest", "name": "raw", "cluster": "alpha", "manifests": [job]})

    await lab.deployed_as(migration("busybox:1.36"))
    await lab.backend.documents.apply(migration("busybox:1.37"), "lab.yaml")
    (trouble,) = [step["trouble"] for step in await lab.plan() if step["trouble"]]
    assert "jobs/migrate: spec.template: field is immutable – give each run's Job another name" in trouble


async def test_a_strangers_secret_of_that_name_stays_and_the_plan_says_so(lab: Applications) -> None:
    theirs = {"metadata": {"name": "old-site", "namespace": "default"}, "stringData": {"THEIRS": "yes"}}
    async with lab.cluster() as cluster:
        await cluster.apply({"apiVersion": "v1", "kind": "Secret"} | theirs)
    declared = text(pod("old", application("site", env={"PASSWORD": {"kind": "generated"}})))
    await lab.backend.documents.apply(declared, "lab.yaml")
    assert "the Secret old-site is somebody else's" in json.dumps(await lab.plan())
    await deploy(lab)
    assert await secret(lab, "old-site") == {"THEIRS": b"yes"}


async def test_a_pod_takes_its_data_into_a_pool_and_out_of_it(lab: Applications) -> None:
    def database(**fields: Any) -> Part:
        return pod("db", application("main", volumes=DATA), **fields)

    await lab.deployed_as(text(database()))
    await in_pod(lab, "id=db", "echo kept > /data/row")
    steps = (
        (text(database(pool="big")), "big-1"),
        (text(database(pool="huge"), pool=BIG | {"name": "huge"}), "huge-1"),
        (text(database(), pool=BIG | {"name": "huge"}), "kube-2"),
    )
    for declared, node in steps:
        await lab.backend.documents.apply(declared, "lab.yaml")
        assert "default/data" in json.dumps(await lab.plan())
        await deploy(lab)
        assert await places(lab) == ({node}, {node})
        assert await in_pod(lab, "id=db", "cat /data/row") == "kept\n"


async def test_after_a_bad_version_the_previous_one_runs_where_its_data_has_moved(lab: Applications) -> None:
    await lab.deployed_as(text(pod("db", application("main", volumes=DATA))))
    await in_pod(lab, "id=db", "echo kept > /data/row")
    mistyped = application("main", volumes=DATA, image="nginx:no-such")
    outcome = await lab.deploy(text(pod("db", mistyped, pool="big")))
    assert not outcome.good
    assert await in_pod(lab, "id=db", "cat /data/row") == "kept\n"
    assert await places(lab) == ({"big-1"}, {"big-1"})
    await lab.deployed_as(text(pod("db", application("main", volumes=DATA), pool="big")))
