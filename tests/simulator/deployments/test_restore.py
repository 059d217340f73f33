"""A cluster's state is saved, and comes back: after a deletion by mistake, and on new machines.

The tests build on each other: each gets the environment as the previous one left it.
"""

from __future__ import annotations

import asyncio
import gzip
import re
from collections.abc import Awaitable, Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from core.cli.main import main
from core.cluster.context import ClusterContext
from core.cluster.etcd import voters
from core.cluster.etcd.snapshots import is_intact, list_snapshots, prune_snapshots, take_snapshot
from core.cluster.plan import restore
from core.environment.context import EnvironmentContext
from core.kube.client.api import Cluster
from core.model.document import parse
from core.simulator.client import Client
from core.store.store import Store
from core.support.errors import Refusal
from tests.consent import accepting
from tests.simulator.admin_lab import AdminLab
from tests.simulator.home import document
from tests.simulator.lab import Lab, deployed, is_ready

TEXT = document(workers=1, gateways=1, replicas=1)
SHOP = "/api/v1/namespaces/shop"


@pytest.fixture(scope="module")
def home(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """A deployed cluster in which somebody has a namespace with settings."""
    home = tmp_path_factory.mktemp("restored")

    async def settle(api: Cluster) -> None:
        await api.create("/api/v1/namespaces", {"metadata": {"name": "shop"}})
        await api.create(f"{SHOP}/configmaps", {"metadata": {"name": "prices"}, "data": {"apple": "3"}})

    with deployed(home, TEXT):
        with_api(home, settle)
        yield home


@pytest.fixture(scope="module")
def backup(home: Path) -> Path:
    run(home, "backup", "lab", str(home / "lab.backup"))
    return home / "lab.backup"


def with_api(home: Path, work: Callable[[Cluster], Awaitable[Any]]) -> Any:
    """Do something with the cluster's API."""

    async def inside() -> Any:
        with Store(home) as store:
            lab = AdminLab(home, store, TEXT)
            api = await lab.api()
            try:
                return await work(api)
            finally:
                await api.close()
                await lab.close()

    return asyncio.run(inside())


def run(home: Path, *words: str, answer: str = "", status: int = 0) -> str:
    """Run a command and return all that it prints."""
    environ = {"GONDOLIER_HOME": str(home), "GONDOLIER_PASSPHRASE": "open sesame"}
    done = CliRunner().invoke(main, list(words), input=f"{answer}\n", env=environ)
    assert done.exit_code == status, done.output
    return done.output


async def prices(api: Cluster) -> Any:
    config_map = await api.get(f"{SHOP}/configmaps/prices")
    return config_map and config_map["data"]


async def settled(home: Path) -> None:
    """Everything is well, and a deployment has nothing to do."""
    with Store(home) as store:
        lab = Lab(home, store)
        assert await lab.plan() == []
        assert is_ready(await lab.component("alpha"))


async def test_a_snapshot_is_a_private_file_of_the_home(home: Path) -> None:
    texts: list[str] = []
    with Store(home) as store:
        context = EnvironmentContext(store, parse(TEXT, "lab.yaml"))
        await context.observe()
        alpha: ClusterContext = context.clusters["alpha"]
        file = await take_snapshot(alpha, lambda text, level="info": texts.append(text))
        assert list_snapshots(alpha) == [file]
        assert prune_snapshots(alpha, count=0, days=0) == [], "the newest one stays"
        await context.close()
    assert file.parent == home / "snapshots" / "lab"
    assert file.name.startswith("alpha-")
    assert (file.stat().st_mode & 0o777, is_intact(file)) == (0o600, True)
    assert f" is in {file}: revision " in texts[0]
    damaged = gzip.decompress(file.read_bytes()).replace(b"\0\0", b"\0\1", 1)
    file.write_bytes(gzip.compress(damaged))
    assert not is_intact(file)


def test_a_deleted_namespace_comes_back(home: Path, backup: Path) -> None:
    async def mistake(api: Cluster) -> None:
        await api.delete(SHOP)
        await api.create("/api/v1/namespaces", {"metadata": {"name": "later"}})
        while await api.get(SHOP):
            await asyncio.sleep(0.1)

    with_api(home, mistake)
    output = accepting(run, home, "restore", str(backup), answer="lab")
    assert "cluster alpha goes back to " in output
    assert re.search(r"created since, and lost: 1 namespace\b", output)
    assert with_api(home, prices) == {"apple": "3"}
    assert with_api(home, lambda api: api.get("/api/v1/namespaces/later")) is None
    asyncio.run(settled(home))


@pytest.fixture(scope="module")
def elsewhere(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """A home that knows nothing."""
    home = tmp_path_factory.mktemp("elsewhere")
    yield home
    asyncio.run(Client(home).stop())


def test_the_file_alone_makes_a_destroyed_cluster_again(home: Path, backup: Path, elsewhere: Path) -> None:
    """In another home, which could not reach the machines of the first one either."""
    run(home, "destroy", "lab", "--yes")
    assert not (home / "snapshots" / "lab").exists()
    output = accepting(run, elsewhere, "restore", str(backup), answer="lab")
    assert "environment lab is not in this home: it is recreated from the file" in output
    assert with_api(elsewhere, prices) == {"apple": "3"}
    asyncio.run(settled(elsewhere))


async def lose(home: Path, *names: str) -> tuple[str, str]:
    """Lose machines with their disks; returns the condition of etcd and the refusal of a deployment."""
    with Store(home) as store:
        lab = Lab(home, store)
        for name in names:
            await lab.inject("machine-vanished", name)
        output = (await lab.condition("EtcdHealthy"))[1]
        try:
            outcome = await lab.deploy()
        except Refusal as refusal:
            return output, str(refusal)
        assert not outcome.good
        return output, outcome.message


def test_a_lost_quorum_is_recovered_from_the_member_that_is_left(elsewhere: Path) -> None:
    output, refused = asyncio.run(lose(elsewhere, "kube-2", "gateway-1"))
    assert "lost its quorum, and does not answer on kube-2, gateway-1" in output
    assert "`gondolier recover lab/alpha`" in output
    assert "`gondolier recover lab/alpha`" in refused
    question = accepting(run, elsewhere, "recover", "lab/alpha", answer="lab")
    assert "etcd of alpha restarts from the state of kube-1, revision " in question
    assert with_api(elsewhere, prices) == {"apple": "3"}
    asyncio.run(settled(elsewhere))


async def interrupted(*arguments: object) -> None:
    raise Refusal("interrupted")


def test_an_empty_replacement_does_not_hide_a_lost_quorum(elsewhere: Path) -> None:
    with pytest.MonkeyPatch.context() as patched:
        patched.setattr(voters, "_leave", interrupted)
        asyncio.run(lose(elsewhere, "kube-2"))
    output, refused = asyncio.run(lose(elsewhere, "gateway-1"))
    assert "lost its quorum, and does not answer on kube-2, gateway-1" in output
    assert "`gondolier recover lab/alpha`" in refused


def test_a_deployment_finishes_a_recovery_that_has_only_made_machines(elsewhere: Path) -> None:
    with pytest.MonkeyPatch.context() as patched:
        patched.setattr(restore, "_unpack", interrupted)
        accepting(run, elsewhere, "recover", "lab/alpha", "--yes", status=1)
    run(elsewhere, "deploy", "lab")
    assert with_api(elsewhere, prices) == {"apple": "3"}
    asyncio.run(settled(elsewhere))
