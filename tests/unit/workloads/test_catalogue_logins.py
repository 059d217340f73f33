"""Nothing in the catalogue is public without a login that works."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest

from core import catalogue
from core.catalogue import expand_applications, find_mistakes, library
from core.model.catalogue.expansion import expand_application
from core.model.document import parse
from core.model.environment import Environment
from core.model.schema.container import Application
from core.model.schema.env_values import GeneratedValue, SharedValue
from core.model.schema.scope import Scope


def _start_glassfish(home: Path, asadmin: str) -> subprocess.CompletedProcess[str]:
    """Start a script as the image starts its own, with a stand-in for asadmin."""
    application = library().entries["glassfish"].application
    assert application["env"]["AS_ADMIN_PASSWORD"] == "${password}"
    home.joinpath("before").write_text(application["files"][application["env"]["BASH_ENV"]])
    home.joinpath("asadmin").write_text(f"#!/bin/bash\n{asadmin}\n")
    home.joinpath("entrypoint").write_text('echo "started$AS_ADMIN_PASSWORD"')
    home.joinpath("asadmin").chmod(0o755)
    variables = {
        "PATH": f"{home}:{os.defpath}",
        "TMPDIR": str(home),
        "PATH_GF_HOME": str(home),
        "AS_PASSWORD_FILE": str(home / "password.txt"),
        "AS_ADMIN_PASSWORD": "50% s3cret",
        "BASH_ENV": str(home / "before"),
    }
    return subprocess.run(["bash", home / "entrypoint"], env=variables, capture_output=True, text=True, check=False)


def test_glassfish_changes_its_password_once_and_never_starts_without(tmp_path: Path) -> None:
    refused = _start_glassfish(tmp_path, "exit 1")
    assert (refused.returncode, refused.stdout) == (1, "")
    first = _start_glassfish(tmp_path, 'echo "$4"; cat "$3"')
    assert first.stdout == "change-admin-password\nAS_ADMIN_PASSWORD=admin\nAS_ADMIN_NEWPASSWORD=50% s3cret\nstarted\n"
    assert _start_glassfish(tmp_path, "exit 1").stdout == "started\n"


@pytest.mark.parametrize(
    ("administrators", "calls"),
    [
        ("echo 'ID Username'", ["migrate", "admin user create 50% 's3cret'", "web"]),
        ("echo 'ID Username'; echo '1    renamed'", ["migrate", "web"]),
        ("exit 1", ["migrate"]),
    ],
)
def test_forgejo_never_serves_without_an_administrator(administrators: str, calls: list[str], tmp_path: Path) -> None:
    program = f'case "$3" in list) {administrators};; create) echo "$1 $2 $3 $8";; *) echo "$1";; esac'
    tmp_path.joinpath("forgejo").write_text(f"#!/bin/sh\n{program}\n")
    tmp_path.joinpath("forgejo").chmod(0o755)
    variables = {"PATH": f"{tmp_path}:{os.defpath}", "ADMIN_USER": "root", "ADMIN_PASSWORD": "50% 's3cret'"}
    command = library().entries["forgejo"].application["command"]
    done = subprocess.run(command, env=variables, capture_output=True, text=True, check=False)
    assert done.stdout.splitlines() == calls


LOGINS = {
    # Each is the variable that the image's start script, or the entry's own command, makes the password.
    "elasticsearch": "ELASTIC_PASSWORD",
    "forgejo": "ADMIN_PASSWORD",
    "glassfish": "AS_ADMIN_PASSWORD",
    "grafana": "GF_SECURITY_ADMIN_PASSWORD",
    "influxdb": "DOCKER_INFLUXDB_INIT_PASSWORD",
    "jboss": "JBOSS_PASS",
    "mariadb": "MARIADB_ROOT_PASSWORD",
    "miniflux": "ADMIN_PASSWORD",
    "mongodb": "MONGO_INITDB_ROOT_PASSWORD",
    "mysql": "MYSQL_ROOT_PASSWORD",
    "nextcloud": "NEXTCLOUD_ADMIN_PASSWORD",
    "postgresql": "POSTGRES_PASSWORD",
    "redis": "REDIS_PASSWORD",
    "redis-replica": "REDIS_PASSWORD",
    "tomcat": "TOMCAT_PASS",
    "vaultwarden": "ADMIN_TOKEN",
    "wordpress": "ADMIN_PASSWORD",
}
OWN_LOGIN = {"jenkins"}
"""It is locked until somebody enters the password from its log."""
PAGES = {"guestbook-frontend", "httpd", "httpd-site", "nginx", "nginx-site"}
DATABASES = {"elasticsearch", "influxdb", "mariadb", "mongodb", "mysql", "postgresql", "redis", "redis-replica"}
ENTRIES = sorted(file.stem for file in Path(catalogue.__file__).with_name("entries").glob("*.yaml"))


@pytest.mark.parametrize("name", ENTRIES)
def test_what_is_public_by_default_has_a_login_or_is_a_web_page(name: str) -> None:
    entry = library().entries[name]
    if entry.pods:
        assert all(pod.entry in PAGES or pod.parameters["scope"] == "internal" for pod in entry.pods)
        return
    needed = {key: "a/b" for key, parameter in entry.parameters.items() if parameter.required}
    application = expand_application(Application(name="a", catalogue=name, parameters=needed), library().entries, "a")
    if name in LOGINS:
        assert isinstance(application.env[LOGINS[name]], GeneratedValue | SharedValue)
        script = "".join([*application.command[-1:], *application.file_texts.values()])
        assert not application.command or f'"${LOGINS[name]}"' in script or f"getenv('{LOGINS[name]}')" in script
    elif name not in OWN_LOGIN | PAGES and application.ports:
        assert entry.without_login
        assert {port.scope for port in application.ports} == {Scope.INTERNAL}


def public_ports(name: str, **parameters: str) -> set[int]:
    needed = dict.fromkeys(library().entries[name].required_entries, "other")
    application = Application(name="a", catalogue=name, parameters={**needed, **parameters})
    return {
        port.port for port in expand_application(application, library().entries, "a").ports if port.scope >= Scope.CLOUD
    }


@pytest.mark.parametrize("name", [*sorted(DATABASES), "tomcat"])
def test_a_database_or_a_manager_is_public_only_if_the_document_says_so(name: str) -> None:
    assert not public_ports(name)
    assert public_ports(name, scope="public")


@pytest.mark.parametrize(("name", "port"), [("jboss", 9990), ("glassfish", 4848)])
def test_an_administration_port_has_a_scope_of_its_own(name: str, port: int) -> None:
    assert public_ports(name, administration="public") - public_ports(name, scope="public") == {port}


def _with_crate(parameters: str, extra: str = "") -> Environment:
    text = f"""\
environment: lab
provider: {{kind: nspawn}}
components:
  - {{kind: KubernetesCluster, name: alpha, version: "1.36"}}
  - kind: KubernetesPod
    name: data
    cluster: alpha
    applications: [{{name: db, catalogue: crate, parameters: {{{parameters}}}}}]
{extra}"""
    return expand_applications(parse(text, extra_check=find_mistakes))


def test_a_public_application_without_a_login_gets_a_warning() -> None:
    assert catalogue.find_warnings(_with_crate("")) == []
    (warning,) = catalogue.find_warnings(_with_crate("scope: public"))
    assert warning.startswith("data/db is public, and Crate has no login")


def test_a_document_that_connects_to_it_from_outside_its_cluster_stays_valid() -> None:
    reader = "{name: reader, image: a, env: {DB: {kind: connection, component: data, application: db, port: 4200}}}"
    environment = _with_crate("", f"  - {{kind: DockerStandaloneHost, name: box, applications: [{reader}]}}")
    assert environment.pods()[0].applications[0].ports[0].scope is Scope.CLOUD
    assert catalogue.find_warnings(environment) == []


@pytest.mark.parametrize("name", ["httpd-site", "nginx-site"])
def test_a_site_does_not_serve_the_address_of_its_repository(name: str, tmp_path: Path) -> None:
    """Git writes the address, with a token in it, to `.git/config`."""
    programs = {"git": 'mkdir -p "$5/.git" && touch "$5/.git/config" "$5/index.html"', "apk": ""}
    for program, script in (programs | dict.fromkeys(("nginx", "httpd-foreground"), "ls -A ht*/")).items():
        tmp_path.joinpath(program).write_text(f"#!/bin/sh\n{script}\n")
        tmp_path.joinpath(program).chmod(0o755)
    script = library().entries[name].application["command"][-1].replace("/usr/share/nginx", ".")
    variables = {"PATH": f"{tmp_path}:{os.defpath}", "APP_URL": "site.git"}
    served = subprocess.run(["sh", "-c", script], cwd=tmp_path, env=variables, capture_output=True, check=True)
    assert served.stdout == b"index.html\n"
