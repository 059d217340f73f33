"""A cluster's state comes back: a deleted namespace, a lost quorum, and everything on new machines from one file.

The tests are one story: each finds the cluster as the one before left it.
"""

from __future__ import annotations

import asyncio
import gzip
import json
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest

from core.cluster.encryption.snapshot_keys import missing_keys
from core.engine.step import Level
from core.providers.nspawn.provider import NspawnCloud
from tests.consent import accepting
from tests.kubernetes.lab import Lab, document

pytestmark = pytest.mark.long

SUBNET = "10.80.0.0/24"
_SHOP: Sequence[dict[str, object]] = (
    {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}},
    {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": "till", "namespace": "shop"},
        "stringData": {"code": "4711"},
    },
    {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "stall", "namespace": "shop"},
        "spec": {
            "selector": {"matchLabels": {"app": "stall"}},
            "template": {
                "metadata": {"labels": {"app": "stall"}},
                "spec": {"containers": [{"name": "site", "image": "nginx:1.29"}]},
            },
        },
    },
)
"""What somebody has in the cluster beside the document."""


@pytest.fixture(scope="module")
def kept(lab: Lab) -> Iterator[Lab]:
    """Environment `kept`: 1 + 2 + 1 machines, of which three vote in etcd."""
    declaration = json.loads(document(lab.registry))
    declaration["environment"] = "kept"
    declaration["provider"]["subnet"] = SUBNET
    declaration["components"][1]["replicas"] = 1
    file = lab.home / "kept.yaml"
    file.write_text(json.dumps(declaration))
    (lab.home / "passphrase").write_text("open sesame")
    lab.run("apply", str(file))
    lab.run("deploy", "kept")
    shop = lab.home / "shop.json"
    shop.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": _SHOP}))
    kubectl(lab, "apply", "-f", str(shop))
    wait_for_shop(lab)
    yield lab
    lab.run("destroy", "kept", "--yes", code=None)


@pytest.fixture(scope="module")
def backup(kept: Lab) -> Path:
    file = kept.home / "kept.backup"
    timed("backup", kept, "backup", "kept", str(file), *passphrase(kept))
    return file


@pytest.fixture(scope="module")
def elsewhere(lab: Lab, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    """Another home, which knows nothing."""
    other_lab = Lab(tmp_path_factory.mktemp("elsewhere"), lab.registry)
    other_lab.configure()
    (other_lab.home / "passphrase").write_text("open sesame")
    yield other_lab
    other_lab.run("destroy", "kept", "--yes", code=None)


def passphrase(lab: Lab) -> tuple[str, str]:
    return "--passphrase-file", str(lab.home / "passphrase")


def timed(label: str, lab: Lab, *words: str) -> str:
    started = time.monotonic()
    text = lab.run(*words)
    print(f"{label}: {time.monotonic() - started:.1f} s")
    return text


def kubectl(lab: Lab, *words: str) -> str:
    file = lab.home / "kept.kubeconfig"
    file.write_text(lab.run("kubeconfig", "kept/alpha"))
    return lab.kubectl(file, *words)


def wait_for_shop(lab: Lab) -> None:
    """The pod serves, on a node that exists."""
    kubectl(lab, "-n", "shop", "rollout", "status", "deployment/stall", "--timeout=120s")


def check_shop(lab: Lab) -> None:
    """The namespace is as it was: its Secret can be decrypted, its pod runs; a deployment has nothing to do."""
    assert kubectl(lab, "-n", "shop", "get", "secret", "till", "-o", "jsonpath={.data.code}") == "NDcxMQ=="
    wait_for_shop(lab)
    assert lab.plan("kept") == []


def test_a_deleted_namespace_comes_back(kept: Lab, backup: Path) -> None:
    kubectl(kept, "delete", "namespace", "shop", "--timeout=120s")
    kubectl(kept, "create", "namespace", "later")
    accepting(timed, "namespace restored", kept, "restore", str(backup), "--yes", *passphrase(kept))
    check_shop(kept)
    assert "later" not in kubectl(kept, "get", "namespaces", "-o", "name")


def test_a_snapshot_is_restored_after_a_new_encryption_key(kept: Lab) -> None:
    """Also without its label, as snapshots were before labels: then the real database has to name the key."""
    kept.run("maintain", "kept")
    snapshot = max((kept.home / "snapshots/kept").iterdir())
    unlabelled = kept.home / snapshot.name
    unlabelled.write_bytes(gzip.compress(gzip.decompress(snapshot.read_bytes())))
    with unlabelled.open("rb") as content:
        assert missing_keys(content, []) == ["key-1"]
    kept.run("rotate", "kept", "encryption-key")
    before = revision(kept)
    report = accepting(timed, "restored with a retired key", kept, "restore", str(snapshot), "--yes")
    assert "Secrets with key-2" in report
    assert revision(kept) > before
    check_shop(kept)


def revision(lab: Lab) -> int:
    return int(json.loads(kubectl(lab, "get", "--raw", "/api/v1/namespaces"))["metadata"]["resourceVersion"])


def test_a_lost_quorum_is_recovered(kept: Lab) -> None:
    """Both workers are gone, and with them two of three members."""
    asyncio.run(lose(kept, "kube-2", "kube-3"))
    assert "gondolier recover kept/alpha" in kept.run("deploy", "kept", code=4)
    accepting(timed, "quorum recovered", kept, "recover", "kept/alpha", "--yes")
    check_shop(kept)


async def lose(lab: Lab, *names: str) -> None:
    """Take machines away behind the product's back, as a cloud that lost them would."""

    def report(text: str, level: Level = "info") -> None:
        print(text)

    cloud = NspawnCloud("kept", lab.home, SUBNET)
    for name in names:
        await cloud.delete(name, report)


def test_the_backup_alone_recreates_the_environment(kept: Lab, backup: Path, elsewhere: Lab) -> None:
    """In another home, after all machines were destroyed with their keys."""
    kept.run("destroy", "kept", "--yes")
    accepting(timed, "everything made again", elsewhere, "restore", str(backup), "--yes", *passphrase(elsewhere))
    check_shop(elsewhere)
