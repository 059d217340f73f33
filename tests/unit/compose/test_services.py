"""Programs, names, ports and the order of services."""

from __future__ import annotations

from pathlib import Path

import pytest

from core.model.images.facts import ImageFacts
from core.support.errors import Refusal
from tests.unit.compose.converting import Spec, bind, converted, needs, port, write

DONE = "service_completed_successfully"


def test_the_small_fields_keep_their_meaning() -> None:
    spec: Spec = {"entrypoint": [], "command": ["serve", "$HOME", "a$$b"], "user": "nobody:5", "working_dir": "/app"}
    spec |= {
        "cap_add": ["CAP_CHOWN"],
        "cap_drop": ["ALL", "CHOWN"],
        "shm_size": "1610612736",
        "mem_limit": "1073741824",
    }
    spec |= {"stop_grace_period": "1m30s", "deploy": {"replicas": 3, "resources": {"limits": {"cpus": 0.5}}}}
    result = converted({"web": spec})
    assert result["web"] == {
        "name": "web",
        "image": "example/app:1",
        "entrypoint": ["serve", "$HOME", "a$$b"],
        "user": "65534:5",
        "working_directory": "/app",
        "capabilities": {"add": ["CHOWN"], "drop": ["ALL"]},
        "shared_memory": "1536Mi",
        "grace_period": 90,
        "resources": {"requests": {"cpu": "10m", "memory": "6Mi"}, "limits": {"cpu": "500m", "memory": "1Gi"}},
    }
    assert (result.conversion.replicas, result.said("left out")) == ({"web": 3}, "")


def test_a_probe_has_as_long_to_pass_as_the_health_check() -> None:
    check = {"test": ["CMD-SHELL", "curl http://web:80"], "interval": "1m0s", "start_period": "40s", "retries": 2}
    probe = converted({"web": {"healthcheck": check}})["web"]["probe"]
    assert probe == {
        "kind": "command",
        "command": ["/bin/sh", "-c", "curl http://127.0.0.1:80"],
        "timeout": 30,
        "failures": 16,
    }
    assert "probe" not in converted({"web": {"healthcheck": check | {"disable": True}}})["web"]


@pytest.mark.parametrize(
    ("spec", "weight", "words"),
    [
        ({"network_mode": "host"}, "left out", "network_mode: host"),
        ({"a_key_of_tomorrow": 1}, "left out", "a_key_of_tomorrow"),
        ({"user": "git"}, "left out", "user: git"),
        ({"environment": {"A": "1", "B": "$(A)"}}, "left out", "$(A)"),
        ({"environment": {"DB": "host.docker.internal"}}, "left out", "host.docker.internal"),
        ({"deploy": {"resources": {"reservations": {"devices": [{"count": 1}]}}}}, "left out", "devices"),
        ({"expose": ["1000-60000/udp"]}, "left out", "from 1128 on"),
        ({"stdin_open": True, "tty": True}, "left out", "its terminal"),
        ({"stdin_open": True, "tty": True, "expose": ["80"]}, "changed", "`stdin_open`, `tty`"),
        ({"hostname": "web"}, "changed", "its own host name is not web"),
        ({"read_only": True}, "less strict", "read_only"),
        ({"security_opt": ["no-new-privileges:true"]}, "less strict", "no-new-privileges"),
        ({"labels": {"traefik.http.routers.a.rule": "Host(`a`)"}}, "to do", "logins"),
        ({"ulimits": {"memlock": -1, "nofile": 65536}}, "left out", "`ulimits.memlock`"),
        ({"ulimits": {"nofile": {"soft": 2**21, "hard": 2**21}}}, "left out", "`ulimits.nofile`"),
        ({"ulimits": {"nofile": {"soft": 262144, "hard": 262144}}}, "changed", "`ulimits.nofile` is higher"),
        ({"ulimits": {"nproc": 100}}, "less strict", "`ulimits.nproc`"),
        ({"environment": {"RESOLVER": "127.0.0.11"}}, "left out", "Docker's resolver"),
        ({"logging": {"driver": "none"}}, "changed", "logging"),
    ],
)
def test_what_has_no_field_is_named(spec: Spec, weight: str, words: str) -> None:
    result = converted({"web": spec})
    assert words in result.said(weight)
    assert result.text.startswith("# Left out of web: ") == (weight == "left out")


def test_what_no_document_can_have_is_refused_with_its_place() -> None:
    with pytest.raises(Refusal, match="web: its `image` cannot be used – an image reference"):
        converted({"web": {"image": "shop:"}})
    with pytest.raises(Refusal, match="0 services"):
        converted({})


@pytest.mark.parametrize("docker", [False, True])
def test_nothing_private_is_published(docker: bool) -> None:
    ports = [port(80, "8080"), port(81, "81", host_ip="127.0.0.1"), port(82, "82", host_ip="10.0.0.5"), port(22, "22")]
    services: dict[str, Spec] = {
        "web": {"ports": [*ports, port(53, "5353", protocol="udp")], "expose": ["90"]},
        "db": {"image": "postgres:17", "ports": [port(5432, "5432")]},
        "inner": {"ports": [port(70, "70")], "networks": {"back": None}},
    }
    result = converted(services, top={"networks": {"back": {"internal": True}}}, docker=docker)
    public = {
        (name, each["port"], each.get("published"))
        for name in services
        for each in result[name]["ports"]
        if "scope" in each
    }
    assert public == {("web", 80, 8080), ("web", 22, None), ("web", 53, 5353)}
    assert [each["port"] for each in result["web"]["ports"] if "check" not in each] == [80, 53]
    assert "port 22 cannot have the number 22" in result.said("changed")


def test_other_names_are_rewritten_only_where_they_are_hosts() -> None:
    env = {"URL": "mysql://my_db:x@my_db/my_db", "DB_HOST": "shop-mysql", "DB_NAME": "my_db", "PEER": "my_db:3307"}
    db = {"image": "mariadb:11", "container_name": "shop-mysql"}
    result = converted({"my_db": db, "web": {"environment": env, "command": ["wait", "-h", "my_db", "my_db"]}})
    web = result["web"]
    assert result.secret(web["env"].pop("URL")) == "mysql://my_db:x@my-db/my_db"
    assert web["env"] == {"DB_HOST": "my-db", "DB_NAME": "my_db", "PEER": "my-db:3307"}
    assert web["command"] == ["wait", "-h", "my-db", "my_db"]
    assert result["my-db"]["ports"] == [{"port": 3306}, {"port": 3307, "check": False}]


def test_a_name_in_a_file_is_kept_if_it_can_be(tmp_path: Path) -> None:
    write(tmp_path, {"site.conf": "fastcgi_pass shop-php:9000;\nproxy_pass http://old_api;"})
    proxy = {"volumes": [bind(tmp_path / "site.conf", "/etc/site.conf")]}
    result = converted({"proxy": proxy, "php": {"container_name": "shop-php"}, "old_api": {}}, tmp_path)
    assert result["shop-php"]["ports"] == [{"port": 9000, "check": False}]
    assert result.said("left out").startswith("old_api: its name old_api, which a file or a link has: write old-api")


def test_names_stay_apart() -> None:
    result = converted({"a_b": {}, "a-b": {}, "alpha": {}, "1": {}}, docker=True)
    assert [each["name"] for each in result.conversion.applications] == ["a-b-2", "a-b", "alpha-2", "app-1"]


def test_a_pod_needs_the_port_that_a_docker_host_does_not() -> None:
    services: dict[str, Spec] = {"web": {"environment": {"API_HOST": "api"}}, "api": {}}
    assert "api: the port at which web may reach it" in converted(services).said("left out")
    assert not converted(services, docker=True).said("left out")
    services["web"]["environment"]["API_PORT"] = "7000"
    assert converted(services)["api"]["ports"] == [{"port": 7000, "check": False}]


def test_a_migration_becomes_a_job_of_the_first_application_that_waits_for_it() -> None:
    services: dict[str, Spec] = {
        "db": {"image": "postgres:17"},
        "schema": {"command": ["migrate"], "environment": {"A": "1"}, "depends_on": needs("db")},
        "web": {"environment": {"A": "1", "B": "2"}, "expose": ["80"], "depends_on": needs("schema", condition=DONE)},
        "worker": {"environment": {"A": "1"}, "depends_on": needs("schema", condition=DONE)},
    }
    result = converted(services)
    assert result["web"]["jobs"] == [{"name": "schema", "command": ["migrate"], "before_version": True}]
    assert {each["name"]: each.get("after") for each in result.conversion.applications} == {
        "db": None,
        "web": ["db"],
        "worker": ["web"],
    }


def test_a_script_that_is_not_restarted_runs_once_but_a_name_must_say_so_plainly() -> None:
    result = converted({"token": {"entrypoint": ["sh", "-c", "true"], "restart": "no"}, "seedbox": {"image": "other"}})
    assert ["jobs" in each for each in result.conversion.applications] == [True, False]


def test_a_job_with_other_variables_gets_an_application_of_its_own() -> None:
    once: Spec = {"entrypoint": ["prepare"], "environment": {"A": "2"}}
    services: dict[str, Spec] = {
        "once": once,
        "web": {"environment": {"A": "1"}, "depends_on": needs("once", condition=DONE)},
    }
    result = converted(services)
    assert result["once"]["jobs"] == [{"name": "once", "entrypoint": ["prepare"], "before_version": True}]
    assert (result["web"]["after"], result["once"]["env"], result.said("left out")) == (["once"], {"A": "2"}, "")
    del once["entrypoint"]
    assert "once: the service, which runs once" in converted(services).said("left out")


def test_a_script_that_deploy_does_not_restart_runs_once() -> None:
    spec = {"entrypoint": ["sh", "-c", "true"], "deploy": {"restart_policy": {"condition": "none"}}}
    assert "jobs" in converted({"token": spec})["token"]


def test_labels_are_of_weight_beside_a_service_that_can_read_them() -> None:
    services: dict[str, Spec] = {"web": {"labels": {"backup.every": "day"}}, "agent": {}}
    assert not converted(services, docker=True).said("left out")
    services["agent"]["volumes"] = [bind("/var/run/docker.sock", "/var/run/docker.sock")]
    assert converted(services, docker=True).said("left out") == "web: `labels`, which agent may read"


def test_couchdb_cannot_have_files_in_a_pod(tmp_path: Path) -> None:
    write(tmp_path, {"a.ini": "[log]"})
    services = {"db": {"image": "couchdb:3", "volumes": [bind(tmp_path / "a.ini", "/opt/couchdb/etc/local.ini")]}}
    assert "CouchDB does not start" in converted(services, tmp_path).said("left out")
    assert not converted(services, tmp_path, docker=True).said("left out")


@pytest.mark.parametrize(
    "spec",
    [
        {"healthcheck": {"test": ["CMD", "nc", "-z", "localhost", "4822"]}},
        {"healthcheck": {"test": ["CMD", "bash", "-c", "</dev/tcp/127.0.0.1/4822"]}},
        {"healthcheck": {"test": ["CMD", "node", "-e", "get({host: '127.0.0.1', port: 4822})"]}},
        {"image": "guacamole/guacd:1.6.0"},
    ],
)
def test_a_port_that_only_the_probe_or_the_image_tells_is_declared(spec: Spec) -> None:
    result = converted({"web": {"depends_on": needs("api")}, "api": spec})
    assert (result["api"]["ports"], result.said("left out")) == ([{"port": 4822, "check": False}], "")
    assert "web: the file has no port for it" in result.said("to do")


@pytest.mark.parametrize(("image", "user"), [("postgres", "999"), ("postgres:17-alpine", "70"), ("ada/postgres", None)])
def test_only_the_official_postgres_has_a_known_user(image: str, user: str | None) -> None:
    assert converted({"db": {"image": image, "user": "postgres"}})["db"].get("user") == user


def test_a_new_name_is_of_weight_if_a_client_is_told_of_none() -> None:
    services: dict[str, Spec] = {"my_db": {"image": "postgres:17"}, "web": {"depends_on": needs("my_db")}}
    assert "my_db: its name, which the image of web may have" in converted(services).said("left out")
    services["web"]["environment"] = {"DB_HOST": "my_db"}
    assert not converted(services).said("left out")


def test_dockers_resolver_is_missing_only_in_a_pod(tmp_path: Path) -> None:
    services = {"front": {"volumes": [bind(tmp_path / "site.conf", "/etc/site.conf", read_only=True)]}}
    write(tmp_path, {"site.conf": "server {\n  resolver 127.0.0.11 valid=5s;\n}"})
    assert "front: Docker's resolver" in converted(services, tmp_path).said("left out")
    assert not converted(services, tmp_path, docker=True).said("left out")
    write(tmp_path, {"site.conf": "# resolver 127.0.0.11;\nresolver 127.0.0.111;"})
    assert not converted(services, tmp_path).said("left out")


def test_siblings_reach_the_ports_that_the_image_declares() -> None:
    services: dict[str, Spec] = {"web": {"depends_on": needs("api")}, "api": {"image": "api:1"}}
    result = converted(services, images={"api:1": ImageFacts(ports=("6060/tcp", "53/udp"))})
    assert result["api"]["ports"] == [{"port": 53, "check": False, "protocol": "UDP"}, {"port": 6060, "check": False}]
    assert not result.said("left out")


@pytest.mark.parametrize(
    ("is_published", "policy", "field"), [(True, None, "image"), (False, None, "build"), (True, "build", "build")]
)
def test_an_image_is_built_only_if_it_is_not_pulled(
    tmp_path: Path, is_published: bool, policy: str | None, field: str
) -> None:
    write(tmp_path, {"Dockerfile": "FROM scratch"})
    services: dict[str, Spec] = {"web": {"image": "shop:4", "build": {"context": str(tmp_path)}, "pull_policy": policy}}
    result = converted(
        services | {"worker": {"image": "shop:4"}}, tmp_path, images={"shop:4": ImageFacts()} if is_published else {}
    )
    assert [each.keys() & {"image", "build"} for each in result.conversion.applications] == [{field}] * 2
    assert ("shop:4" in result.said("changed").split("worker: ")[0]) == (not policy)


def test_a_domain_beside_a_proxy_with_https_is_of_weight() -> None:
    services: dict[str, Spec] = {"front": {"ports": [port(80, "80"), port(443, "443")]}, "blog": {"expose": ["2368"]}}
    before = converted(services, domain="blog.example.org", web=("front", 80))
    assert before.said("left out").startswith("front: its own HTTPS")
    behind = converted(services, domain="blog.example.org", web=("blog", 2368))
    assert (behind.said("left out"), "front: the domain leads past it" in behind.said("less strict")) == ("", True)


def test_so_is_that_of_a_database_which_nobody_names() -> None:
    assert "which the image of web may have" in converted({"my_db": {"image": "postgres:17"}, "web": {}}).said(
        "left out"
    )
