"""Under steady requests and writes, a server's workers are changed, die and are cut off, and at last all is lost.

The tests are one story. They print the figures for docs/reference/benchmarks.md, and assert none of them.
"""

from __future__ import annotations

import shutil
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from itertools import pairwise
from typing import Any

import pytest

from tests.consent import accepting
from tests.kubernetes.lab import Lab
from tests.kubernetes.ledger import Ledger
from tests.kubernetes.served_site import FOLDER, NAME, SETTINGS, Site
from tests.kubernetes.steady_requests import Requests
from tests.object_store import ObjectStore, needs_store, store
from tests.server.receiver import receiving
from tests.server.serving import Server, metric, until
from tests.simulator.home import Home

__all__ = ["store"]

pytestmark = [pytest.mark.long, needs_store, pytest.mark.timeout(1500)]

BALLAST = (
    "alter system set max_wal_size = '64MB'",
    "select pg_reload_conf()",
    "create table ballast as select number, repeat(md5(number::text), 30) from generate_series(1, 1000000) number",
    "vacuum ballast",
    "checkpoint",
)
CUT_OFF_SECONDS, CONTROL_PLANE_SECONDS = 600, 180


@pytest.fixture(scope="module")
def years(lab: Lab, store: ObjectStore, tmp_path_factory: pytest.TempPathFactory) -> Lab:
    """The server's home."""
    return Lab(tmp_path_factory.mktemp("host"), lab.registry)


@pytest.fixture(scope="module")
def site(years: Lab, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    home, events = Home(years.home), list[Any]()
    home.environ = years.environment
    server = Server(tmp_path_factory.mktemp("server"), home)
    (passphrase := server.directory / "passphrase").write_text("open sesame")
    with receiving(events) as url:
        server.configure(SETTINGS.format(url=url, passphrase=passphrase))
        server.start()
        served = Site(years, Lab(server.user("ada", "own").path, years.registry), server, events)
        try:
            served.deploy()
            yield served
        finally:
            server.close()
            served.lose_machines()
    assert "Traceback" not in server.log.read_text()


@pytest.fixture(scope="module")
def ledger(site: Site) -> Iterator[Ledger]:
    sql(site, *BALLAST)
    print("FIGURE volume in MB:", site.kubectl("exec", "deployment/sql", "--", "du", "-sm", "/var/lib/postgresql/data"))
    password = (site.host.home / f"keys/{NAME}/secrets/sql/postgresql/POSTGRES_PASSWORD").read_text()
    with Ledger(*site.endpoint("sql"), password) as writing:
        writing.wait_for_writes()
        yield writing


def sql(site: Site, *queries: str) -> str:
    words = (word for query in queries for word in ("-c", query))
    return site.kubectl("exec", "deployment/sql", "--", "psql", "-U", "postgres", "-At", *words).strip()


def longest_gap(answered: Sequence[float], since: float) -> float:
    times = [since, *(moment for moment in answered if moment > since), time.time()]
    return max(later - earlier for earlier, later in pairwise(times))


@contextmanager
def watched(site: Site, ledger: Ledger, title: str) -> Iterator[Requests]:
    """Requests go on during the block; after it, everything is well and no row is missing."""
    began, requests = time.time(), Requests("http://{}:{}/".format(*site.endpoint("web")))
    requests.start()
    try:
        yield requests
        assert ledger.missing() == set()
    finally:
        requests.finish()
        web, database = longest_gap(requests.answered, began), longest_gap(ledger.answered, began)
        print(
            f"FIGURE {title}: {time.time() - began:.0f} s; {len(requests.failures)} of {requests.count} requests "
            f"failed; longest without an answer: web {web:.1f} s, database {database:.1f} s"
        )
    site.run("status", NAME, "--check")


@contextmanager
def unnoticed(site: Site, ledger: Ledger, title: str) -> Iterator[None]:
    """No request fails, nobody is alarmed, and the replicas end on different machines."""
    began = time.time()
    with watched(site, ledger, title) as requests:
        yield
    assert requests.failures == []
    assert site.nodes_of("web") == sorted(site.workers())
    assert site.events_since(began, "incident") == []


def healths_since(site: Site, since: float) -> list[str]:
    """Of the turns for the worse: a machine's silence may be announced before Kubernetes gives up on its pods."""
    return [incident["health"] for incident in site.events_since(since, "incident") if incident["change"] == "worse"]


def other_worker(site: Site) -> str:
    """The one without the database."""
    (name,) = site.workers().keys() - site.nodes_of("sql")
    return name


def test_the_worker_of_the_database_is_exchanged(site: Site, ledger: Ledger) -> None:
    (old,) = site.nodes_of("sql")
    assert site.nodes_of("web") == sorted(site.workers())
    assert site.workers()[old]["impact"]["stopping"] == ["sql"]
    with unnoticed(site, ledger, "exchanged"):
        report = site.deploy(old)
    assert report.index("node kube-4 is ready") < report.index(f"draining {old}")
    assert site.nodes_of("sql") != [old]


def test_a_worker_is_replaced(site: Site, ledger: Ledger) -> None:
    name = other_worker(site)
    with unnoticed(site, ledger, "replaced"):
        report = site.run("action", f"{NAME}/alpha/{name}", "replace-node")
    assert report.index(f"node {name}-temp is ready") < report.index(f"draining {name}")


def test_the_workers_are_rebooted(site: Site, ledger: Ledger) -> None:
    with unnoticed(site, ledger, "rebooted"):
        for name in site.workers():
            site.run("action", f"{NAME}/alpha/{name}", "reboot")


def test_the_workers_are_upgraded(site: Site, ledger: Ledger) -> None:
    """A kubelet that is another program than the release's is upgraded like an older one."""
    for name in site.workers():
        site.shell(name, "k=$(command -v kubelet); cp -p $k $k.old; echo >> $k.old; mv $k.old $k")
    with unnoticed(site, ledger, "upgraded"):
        assert site.run("deploy", NAME).count("draining") == 2


def test_a_worker_dies_with_all_replicas_and_is_replaced(site: Site, ledger: Ledger) -> None:
    name, (spared,) = other_worker(site), site.nodes_of("sql")
    site.kubectl("cordon", spared)
    site.kubectl("delete", "pods", "-l", "id=web", f"--field-selector=spec.nodeName={spared}")
    until(lambda: site.nodes_of("web") == [name, name], 120)
    site.kubectl("uncordon", spared)
    assert site.workers()[name]["impact"]["restarting"] == ["web"]
    with watched(site, ledger, "died"):
        site.kill(name)
        died = time.time()
        incident = site.told("incident", died)
        print(f"FIGURE told after {incident['time'] - died:.0f} s: {incident['text']}")
        task = site.told("task", died, name)
        print(f"FIGURE after {task['time'] - died:.0f} s: {task['text']}")
        assert task["task"]["state"] == "succeeded" and "was replaced" in task["text"]
    print("FIGURE", site.told("recovery", died)["text"])
    assert healths_since(site, died).count("down") == 1
    assert site.nodes_of("web") == sorted(site.workers())
    assert site.user.plan(NAME) == []


def test_nothing_is_replaced_while_the_server_is_cut_off_or_evicted_without_a_control_plane(
    site: Site, ledger: Ledger
) -> None:
    pods = ("get", "pods", "-o", "jsonpath={.items[*].metadata.uid}")
    before, began = site.kubectl(*pods), time.time()
    with watched(site, ledger, "cut off") as requests:
        with site.server_cut_off():
            with site.machine_cut_off("kube-1"):
                time.sleep(CONTROL_PLANE_SECONDS)
            time.sleep(CUT_OFF_SECONDS - CONTROL_PLANE_SECONDS)
        site.told("recovery", began)
    (incident, *_), (objection,) = site.events_since(began, "incident"), site.events_since(began, "repair")
    assert len(site.events_since(began, "recovery")) == 1
    print(f"FIGURE told after {incident['time'] - began:.0f} s: {incident['text']}; {objection['text']}")
    assert (site.events_since(began, "task"), requests.failures, site.kubectl(*pods)) == ([], [], before)


@pytest.fixture(scope="module")
def saved(site: Site, ledger: Ledger) -> frozenset[int]:
    """The rows that the night's backup must have."""
    rows, began = frozenset(ledger.acknowledged), time.time()
    site.run("maintain", NAME)
    print(f"FIGURE backed up and verified in {time.time() - began:.0f} s")
    until(lambda: metric(site.server.admin, "backup_timestamp_seconds") > began)
    return rows


@pytest.mark.usefixtures("saved")
def test_a_dead_worker_with_data_is_left_to_a_person(site: Site) -> None:
    (name,) = site.nodes_of("sql")
    site.kill(name)
    died = time.time()
    task = site.told("task", died, name)
    print(f"FIGURE after {task['time'] - died:.0f} s: {task['text']}")
    assert task["task"]["state"] == "failed"
    assert f"gondolier action {NAME}/alpha/{name} replace-node" in task["text"] and "sql-postgresql" in task["text"]
    assert healths_since(site, died) in (["down"], ["degraded", "down"])
    assert list((site.host.home / "nspawn" / NAME / name).glob("**/pgdata/PG_VERSION"))
    site.user.run("status", NAME, "--check", code=8)


def test_server_and_cluster_come_back_from_the_bucket(site: Site, ledger: Ledger, saved: frozenset[int]) -> None:
    site.server.stop(kill=True)
    site.lose_machines()
    shutil.rmtree(site.host.home)
    began, passphrase = time.time(), ("--passphrase-file", str(site.server.directory / "passphrase"))
    (own,) = site.host.json("backups", f"{FOLDER}/server")
    site.host.run("server", "restore", own["file"], *passphrase)
    site.server.start()
    (backup,) = site.user.json("backups", f"server:{NAME}")
    accepting(site.run, "restore", backup["file"], "--yes")
    assert not ledger.missing() & saved
    print(f"FIGURE back with {len(saved)} rows after {time.time() - began:.0f} s")
    assert sql(site, "select count(*) from ballast") == "1000000"
    site.run("status", NAME, "--check")
