"""After each operation, a client logs in to a real PostgreSQL and has its rows, unless a loss was accepted by name.

The tests are one history, in pods and on a Docker host. After a failure, the next test begins with new databases.
`GONDOLIER_TEST_COMMIT` runs the history with the program of another commit.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from dataclasses import replace
from functools import partial

import pytest

from tests.kubernetes.histories.client import Client
from tests.kubernetes.histories.site import CLUSTER, HOST, NAME, OTHER, PLACES, WIRE, Site, accepting
from tests.kubernetes.inventory_machines import machines
from tests.kubernetes.lab import Lab, registry_running
from tests.last_release import unpack_last_release
from tests.mirror.gate import STORY_IMAGES

pytestmark = [pytest.mark.long, pytest.mark.timeout(1200)]

OWNER, SUBNET = "historian", "10.161.0.0/24"
RESTARTS = {CLUSTER: "recreate-pod", HOST: "recreate-containers"}


@pytest.fixture(scope="module")
def bare_site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    commit, new_folder = os.environ.get("GONDOLIER_TEST_COMMIT"), tmp_path_factory.mktemp
    variables = unpack_last_release(new_folder("program"), commit) if commit else {}
    with (
        registry_running(WIRE, STORY_IMAGES) as url,
        machines(OWNER, new_folder("provider"), SUBNET, ["first", "second"]) as entries,
    ):
        lab = Lab(new_folder("home"), url, ("env", *(f"{name}={value}" for name, value in variables.items())))
        lab.configure()
        site = Site(lab, dict(zip(PLACES, entries.values(), strict=True)), new_folder("files"))
        try:
            yield site
        finally:
            site.stop_writing()


def _continued(site: Site, request: pytest.FixtureRequest, *, is_generated: bool) -> Iterator[Site]:
    if not site.is_sound or site.declared.is_generated != is_generated:
        site.begin(is_generated=is_generated)
    site.is_sound, failures = False, request.session.testsfailed
    yield site
    site.is_sound = request.session.testsfailed == failures


@pytest.fixture
def site(bare_site: Site, request: pytest.FixtureRequest) -> Iterator[Site]:
    """The databases and their clients read the password from a secret file."""
    yield from _continued(bare_site, request, is_generated=False)


@pytest.fixture
def generated(bare_site: Site, request: pytest.FixtureRequest) -> Iterator[Site]:
    """The databases have generated passwords, which their clients share."""
    yield from _continued(bare_site, request, is_generated=True)


def check_passwords(site: Site, former: dict[str, str]) -> None:
    site.check()
    for place, client in site.clients.items():
        assert client.is_answered(site.passwords[place]) and client.is_refused(former[place]), place


def is_away(client: Client) -> bool:
    return not client.is_answered()


def test_only_a_login_over_the_network_needs_the_password(site: Site) -> None:
    """As in the official image: docker-library/docs, postgres/content.md, "POSTGRES_PASSWORD"."""
    check_passwords(site, dict.fromkeys(PLACES, "wrong"))
    for client in site.clients.values():
        for host in ("/run/postgresql", "127.0.0.1"):
            assert client.in_database(f"PGPASSWORD=wrong psql -h {host} -U postgres -Atc 'select 1'") == "1"


def test_a_moved_tag_changes_neither_a_restart_nor_a_roll_back(site: Site) -> None:
    """Kubernetes chooses a Deployment's pull policy by its first tag, so this is the first test that ships one."""
    latest, editions = site.declared, site.editions()
    assert latest.tag == site.new_tag("latest")
    site.shell(HOST, "docker pull postgres:latest")
    for place, action in RESTARTS.items():
        site.run("action", site.target(place), action)
    site.check()
    restarted, copied = site.editions(), site.acknowledged()
    site.ship_new_edition()
    later = site.acknowledged()
    for place in PLACES:
        site.run("rollback", site.target(place), "--yes", *accepting(site.volume(place)))
        site.check_went_back(place, copied[place], later[place])
    site.declared = latest
    assert {"restarted": restarted, "rolled back": site.editions()} == {"restarted": editions, "rolled back": editions}


def test_a_changed_password_is_changed_in_the_database(site: Site) -> None:
    former = site.new_passwords()
    site.run(*site.up())
    check_passwords(site, former)


def test_a_killed_change_of_the_password_is_finished(site: Site) -> None:
    former = site.new_passwords()
    site.kill_once(site.up(), lambda: any(site.clients[place].is_refused(former[place]) for place in PLACES))
    site.run("deploy", NAME)
    check_passwords(site, former)


def test_a_client_whose_new_version_crashes_comes_back_with_the_new_password(site: Site) -> None:
    former = site.new_passwords()
    site.ship(replace(site.declared, client_crashes=True), code=1)
    check_passwords(site, former)


def test_a_volume_comes_back_from_before_a_change_of_the_password(site: Site) -> None:
    restore, saved = site.back_up()
    former = site.new_passwords()
    site.run(*site.up())
    later = site.acknowledged()
    for place in PLACES:
        site.run(*restore, "--volume", site.volume(place), *accepting(site.volume(place)))
        site.check_went_back(place, saved[place], later[place])
    site.run("deploy", NAME)
    check_passwords(site, former)


def restore_crosswise(site: Site) -> None:
    """Each place gets the data of the other one, which has another password."""
    restore, saved = site.back_up()
    for place, source in OTHER.items():
        destination = f"{NAME}/{place}/{site.declared.claim}"
        site.run(*restore, "--volume", site.volume(source), "--to", destination, *accepting(site.volume(place)))
        site.check_went_back(place, saved[source], saved[place])


def test_a_volume_is_restored_to_a_database_with_another_password(site: Site) -> None:
    restore_crosswise(site)


def test_a_killed_roll_back_is_finished_with_its_data(site: Site) -> None:
    declared, editions, copied = site.declared, site.editions(), site.acknowledged()
    site.ship_new_edition()
    later = site.acknowledged()
    for place, client in site.clients.items():
        roll_back = "rollback", site.target(place), "--yes", *accepting(site.volume(place))
        site.kill_once(roll_back, partial(is_away, client))
        site.run("deploy", NAME)
        site.check_went_back(place, copied[place], later[place])
    site.declared = declared
    assert site.editions() == editions


def test_a_rename_with_a_missing_image_keeps_the_running_version(site: Site) -> None:
    editions = site.editions()
    site.ship(replace(site.declared, name=f"{site.declared.name}-typo", tag="no-such"), code=1)
    site.check()
    assert site.editions() == editions


def test_a_roll_back_leads_over_a_rename_and_a_change_of_the_password(site: Site) -> None:
    declared, editions, copied = site.declared, site.editions(), site.acknowledged()
    site.declared = replace(declared, name=f"{declared.name}-new")
    former = site.new_passwords()
    site.ship_new_edition()
    check_passwords(site, former)
    later = site.acknowledged()
    for place in PLACES:
        site.run("rollback", site.target(place), "--yes", *accepting(site.volume(place)))
        site.check_went_back(place, copied[place], later[place])
    site.declared = replace(site.declared, tag=declared.tag)
    assert site.editions() == editions


def test_scaling_and_restarts_after_a_failed_version_use_the_running_one(site: Site) -> None:
    editions = site.editions()
    site.ship(replace(site.declared, tag="no-such", client_tag="no-such"), code=1)
    site.check()
    site.run("action", f"{NAME}/client", "scale-pod-up")
    pods = site.run("kubectl", f"{NAME}/{CLUSTER}", "get", "pods", "--selector=id=client", "--no-headers")
    assert [line.split()[1:3] for line in pods.splitlines()] == [["1/1", "Running"]] * 2
    for place, action in RESTARTS.items():
        site.run("action", site.target(place), action)
        site.check()
    assert site.editions() == editions


def test_a_roll_back_after_a_restore_has_the_password_of_its_data(generated: Site) -> None:
    """Either the copy comes back, which is a loss, or the restored data stays."""
    site = generated
    declared, editions, copied = site.declared, site.editions(), site.acknowledged()
    site.ship_new_edition()
    restore_crosswise(site)
    restored = site.acknowledged()
    for place in PLACES:
        if site.follow("rollback", site.target(place), "--yes", may_lose=[site.volume(place)]):
            site.check_went_back(place, copied[place], restored[place])
        site.check()
    site.declared = declared
    assert site.editions() == editions


def test_a_take_over_from_an_empty_home_keeps_the_password(
    generated: Site, tmp_path_factory: pytest.TempPathFactory
) -> None:
    """The Docker host keeps its volume. The cluster is a new one, so its claim may be a loss."""
    site = generated
    site.lab = replace(site.lab, home=tmp_path_factory.mktemp("home"))
    site.lab.configure()
    take_over = *site.up(), "--take-over", "first", "--take-over", "second"
    if site.follow(*take_over, may_lose=[CLUSTER, site.volume(CLUSTER)]):
        site.clients[CLUSTER].acknowledged = set()
        site.clients[CLUSTER].create_table()
    site.check()
