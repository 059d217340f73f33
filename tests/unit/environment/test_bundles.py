"""What an environment needs in its bundle."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from core.cluster.encryption.snapshot_keys import RequiredKeys
from core.cluster.encryption.snapshot_label import SnapshotLabel
from core.environment.bundles.downloads import adopt_bundled_busybox, refuse_unfit_bundle, required_downloads
from core.environment.bundles.writing import image_sources
from core.environment.context import EnvironmentContext
from core.environment.restore.checks import RestoreTarget
from core.environment.restore.undoing_upgrades import rolled_back
from core.machines.artifacts import version_table
from core.machines.bundle.archive import Index, image_member, program_member, write_bundle
from core.model.document import DocumentError, dump, parse
from core.model.schema.image_names import full_name
from core.model.schema.registry import Registry
from core.store.store import Store
from core.support.errors import Refusal

DIGEST = "sha256:" + "a" * 64
HEAD = "environment: lab\nprovider: {kind: nspawn}\n"
CLUSTER = 'components:\n  - {kind: KubernetesCluster, name: a, version: "1.36", network: flannel}\n'
POD = "  - {kind: KubernetesPod, name: web, cluster: a, applications: [{name: site, %s}]}\n"
HOST = "  - {kind: DockerStandaloneHost, name: box, applications: [{name: site, image: '%s'}]}\n"
JOB = """\
  - kind: KubernetesManifest
    name: raw
    cluster: a
    manifests:
      - apiVersion: batch/v1
        kind: CronJob
        metadata: {name: nightly}
        spec: {jobTemplate: {spec: {template: {spec: {initContainers: [{name: a, %s}]}}}}}
      - {apiVersion: v1, kind: ConfigMap, metadata: {name: page}, data: {image: logo.png}}
"""


@pytest.fixture
def store(tmp_path: Path) -> Iterator[Store]:
    with Store(tmp_path / "home") as opened:
        yield opened


def opened(store: Store, text: str) -> EnvironmentContext:
    context = EnvironmentContext(store, parse(text))
    context.load_components()
    return context


def test_all_images_of_a_document_and_no_others(store: Store) -> None:
    text = HEAD + CLUSTER + POD % "catalogue: redis" + JOB % "image: 'team/job:2'" + HOST % "nginx"
    needs = required_downloads(opened(store, text), ("quay.io/chart/web:1",))
    assert {image.rpartition(":")[0] for engine, image in needs.images if engine == "containerd"} == {
        *("registry.k8s.io/pause", "registry.k8s.io/coredns/coredns", "registry.k8s.io/metrics-server/metrics-server"),
        *("docker.io/rancher/local-path-provisioner", "docker.io/library/busybox"),
        *("docker.io/library/redis", "docker.io/team/job", "quay.io/chart/web"),
    }
    assert ("docker", "docker.io/library/nginx:latest") in needs.images
    assert {"flannel", "calicoctl"} & {name for name, _ in needs.artifacts} == {"flannel"}
    assert {"docker.io", "haproxy", "keepalived"} <= needs.packages


@pytest.mark.parametrize(
    ("part", "reason"),
    [
        (POD % "image: nginx", "would pull nginx at every start"),
        (JOB % "image: 'job:2', imagePullPolicy: Always", "would pull job:2 at every start"),
        (HOST % f"nginx@{DIGEST}", "Docker cannot load"),
    ],
)
def test_an_image_that_would_be_pulled_all_the_same_is_refused(store: Store, part: str, reason: str) -> None:
    with pytest.raises(Refusal, match=reason):
        required_downloads(opened(store, HEAD + CLUSTER + part), ())


async def test_a_bundle_that_lacks_something_is_refused(store: Store, tmp_path: Path) -> None:
    with (tmp_path / "empty").open("wb") as stream:
        write_bundle(stream, Index("amd64"), {})
    with pytest.raises(Refusal, match=r"lacks the image registry\.k8s\.io/pause:.* and \d+ more"):
        await refuse_unfit_bundle(opened(store, f"{HEAD}bundle: {tmp_path}/empty\n{CLUSTER}"))


def test_a_roll_back_needs_the_former_programs_and_not_the_present_ones(store: Store) -> None:
    context, former = opened(store, HEAD + CLUSTER), version_table().versions("1.35")
    present = required_downloads(context, ()).artifacts
    target = RestoreTarget(
        "a", "a.db.gz", SnapshotLabel("lab", "a.db.gz", {}, versions=dict(former)), RequiredKeys((), ())
    )
    assert required_downloads(rolled_back(context, [target]), ()) == required_downloads(
        opened(store, HEAD + CLUSTER.replace("36", "35")), ()
    )
    assert required_downloads(context, ()).artifacts == present


def test_the_field_is_for_real_machines() -> None:
    text = f"{HEAD}bundle: ~/lab.bundle\n{CLUSTER}"
    assert parse(dump(parse(text))).bundle == "~/lab.bundle"
    with pytest.raises(DocumentError, match="no bundle: the provider simulated has no real machines"):
        parse(text.replace("nspawn", "simulated"))


def test_a_login_goes_only_to_its_own_server(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SECRET", "s")
    password = {"password": {"env": "SECRET"}}
    registry = Registry.model_validate(
        {
            "mirror": "https://harbor/v2/hub",
            "mirror_login": {"username": "robot", **password},
            "credentials": {"server": "corp.example.org", "username": "ada", **password},
        }
    )
    assert [source.login for source in image_sources("docker.io/library/nginx:1", registry)] == ["robot:s", ""]
    assert [source.login for source in image_sources("corp.example.org/site:1", registry)] == ["robot:s", "ada:s"]


def test_a_digest_takes_the_place_of_the_tag() -> None:
    assert full_name(f"host:5000/site:1@{DIGEST}") == f"host:5000/site@{DIGEST}"


async def test_a_bundle_of_an_earlier_release_serves_with_its_busybox_and_flannel(store: Store, tmp_path: Path) -> None:
    file, content = tmp_path / "lab.bundle", tmp_path / "content"
    content.touch()
    needs = required_downloads(opened(store, HEAD + CLUSTER), ())
    members = [image_member(engine, image.replace("busybox:1.37", "busybox:1.36")) for engine, image in needs.images]
    members += [program_member(version_table().release(*artifact, "amd64").bare.path) for artifact in needs.artifacts]
    with file.open("wb") as stream:
        write_bundle(stream, Index("amd64"), dict.fromkeys(members, content))
    context = opened(store, f"{HEAD}bundle: {file}\n{CLUSTER}")
    context.artifacts.cache = tmp_path / "cache"
    with pytest.raises(Refusal, match=r"lacks the image docker.io/library/busybox:1.37 –"):
        await refuse_unfit_bundle(context)
    adopt_bundled_busybox(context)
    await refuse_unfit_bundle(context)


def test_the_declared_packages_of_all_groups(store: Store) -> None:
    cluster = CLUSTER.replace("network:", "pools: [{name: later, count: 0, packages: [open-iscsi]}], network:")
    host = (HOST % "nginx").replace("applications:", "packages: [tree], applications:")
    assert {"open-iscsi", "tree"} <= required_downloads(opened(store, HEAD + cluster + host), ()).packages
