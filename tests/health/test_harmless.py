"""The requests of `status` do no harm, and raise no false alarm."""

from __future__ import annotations

import re
import socket

import pytest

from tests.health.client import Database, Harm, Page
from tests.health.documents import UNCHECKED_HOST, unchecked
from tests.health.judging import await_soundness, look
from tests.health.site import OPERATOR, Site
from tests.kubernetes.probes import eventually

pytestmark = [pytest.mark.long, pytest.mark.timeout(1800)]

STATUSES = 10
_ERRORS = (
    "select variable_value from information_schema.global_status where variable_name = 'Aborted_connects';"
    "select coalesce(sum(count_handshake_errors), 0) from performance_schema.host_cache"
)


def errors_of(database: Database) -> list[int]:
    """Its aborted connections, and the broken handshakes in its host cache."""
    return [int(figure) for figure in database.query(_ERRORS).split()]


def kubelet_probes(site: Site) -> int:
    """How often the kubelet has connected to the pod `sql`: the catalogue's probe breaks off a handshake each time."""
    node = site.execute(OPERATOR, "kubectl get pods -l id=sql -o jsonpath={..nodeName}")
    metrics = site.execute(OPERATOR, f"kubectl get --raw /api/v1/nodes/{node}/proxy/metrics/probes")
    return sum(map(int, re.findall(r'^prober_probe_total\{container="sql".* (\d+)$', metrics, re.MULTILINE)))


def test_a_401_and_a_404_of_an_application_are_answers(site: Site) -> None:
    assert [page.status for name in ("locked", "empty") for page in site.pages[name]] == [401, 404]
    seen = look(site)
    assert (seen.visit.harm, seen.health) == (Harm.NONE, "well"), seen


@pytest.mark.parametrize("name", ["sql", "store"])
def test_a_database_gets_no_half_finished_handshake(site: Site, name: str) -> None:
    database, probes = site.databases[name], kubelet_probes(site)
    before = errors_of(database)
    assert [site.status()["health"] for _ in range(STATUSES)] == ["well"] * STATUSES
    after = errors_of(database)
    # One more probe may be under way, and not counted yet.
    allowed = kubelet_probes(site) - probes + 1 if name == "sql" else 0
    print(f"FIGURE errors of {name}: {before} before and {after} after {STATUSES} statuses; the kubelet's: {allowed}")
    assert max(later - earlier for earlier, later in zip(before, after, strict=True)) <= allowed


def test_those_figures_count_a_half_finished_handshake(site: Site) -> None:
    database = site.databases["store"]
    before = errors_of(database)
    with socket.create_connection((database.address, database.port), 10) as connection:
        assert connection.recv(1024)
    eventually(lambda: errors_of(database) == [figure + 1 for figure in before], "MariaDB counts it")


def test_a_port_that_opts_out_gets_no_request(site: Site) -> None:
    """Not from the run that publishes it either; the client's own request shows that the log would have it."""
    site.run("up", site.declare("1", unchecked()), "--yes")
    await_soundness(site)
    assert [site.status()["health"] for _ in range(3)] == ["well"] * 3
    page = Page(site.addresses["gateway-1"], 80, "page of unchecked", "/client", UNCHECKED_HOST)
    eventually(lambda: not page.failure(), "the port answers")
    logs = "kubectl logs deployment/unchecked"
    eventually(lambda: "/client" in site.execute(OPERATOR, logs), "the log has the client's request")
    assert [line for line in site.execute(OPERATOR, logs).splitlines() if "/client" not in line] == []
