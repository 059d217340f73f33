"""The whole testbed: starts and stops it, and injects faults."""

from __future__ import annotations

import contextlib
import os
import shutil
import signal
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.openstack.testbed import configuration, fixtures, schemas
from tests.openstack.testbed.install import install
from tests.openstack.testbed.leftovers import alone
from tests.openstack.testbed.place import ADDRESS, DIRECTORY, PORTS, Place
from tests.openstack.testbed.processes import Processes, accepts, answers_http

_APIS = {
    "keystone": ("keystone.wsgi.api", {"OS_KEYSTONE_CONFIG_FILES": "{etc}/keystone/keystone.conf"}),
    "placement": ("placement.wsgi.api", {"OS_PLACEMENT_CONFIG_DIR": "{etc}/placement"}),
    "glance": ("glance.wsgi.api", {"OS_GLANCE_CONFIG_DIR": "{etc}/glance"}),
    "neutron": (
        "neutron.wsgi.api",
        {"OS_NEUTRON_CONFIG_FILES": "{etc}/neutron/neutron.conf;{etc}/neutron/ml2_conf.ini"},
    ),
    "nova-api": (
        "nova.wsgi.osapi_compute",
        {"OS_NOVA_CONFIG_FILES": "{venv}/etc/nova/api-paste.ini;{etc}/nova/nova.conf"},
    ),
    "nova-metadata": (
        "nova.wsgi.metadata",
        {"OS_NOVA_CONFIG_FILES": "{venv}/etc/nova/api-paste.ini;{etc}/nova/nova.conf"},
    ),
}
"""The WSGI module of each API, with the variables for its configuration."""

_ADDON_APIS = {"cinder": "cinder.wsgi.api", "octavia": "octavia.wsgi.api"}
"""Those of `addon_services`, which take their configuration as an option."""

_DAEMONS = ("nova-conductor", "nova-scheduler", "nova-compute")

# Options of DevStack. Connections are closed after each response, as clients would get resets otherwise.
_UWSGI = (
    *["--processes", "1", "--threads", "8", "--enable-threads", "--single-interpreter", "--need-app", "--die-on-term"],
    *["--buffer-size", "65535", "--http-timeout", "120", "--socket-timeout", "120", "--add-header"],
    "Connection: close",
)


class Testbed:
    """A running control plane; its clouds are `testbed`, `testbed-other` and `testbed-admin` of `place.clouds`."""

    __test__ = False

    def __init__(self, place: Place) -> None:
        self.place = place
        self.processes = Processes(place.log)

    def start(self) -> None:
        """Start missing services and create missing fixtures; can be called again at any time."""
        configuration.write(self.place)
        self._start_broker()
        if not self.processes.alive("mariadb"):
            schemas.start_database(self.place, self.processes)
        # The others read the catalogue only when they start, so it must be complete by then.
        self.start_api("keystone")
        self.processes.wait("keystone", lambda: answers_http(PORTS["keystone"]))
        fixtures.identities(self.place)
        for name in _APIS:
            self.start_api(name)
        self.processes.wait("rabbitmq", lambda: accepts(PORTS["rabbitmq"]))
        for name in _DAEMONS:
            self.start_daemon(name)
        for name in _APIS:
            self.processes.wait(name, lambda name=name: answers_http(PORTS[name]))
        admin = self.connect("testbed-admin")
        self.processes.wait("nova-compute", lambda: fixtures.registered(admin))
        fixtures.fill(self.place, admin, self.connect())

    def stop(self) -> None:
        """End every process and remove the directory."""
        self.processes.stop_all(last=("rabbitmq", "mariadb", "epmd"))
        shutil.rmtree(self.place.root, ignore_errors=True)

    def start_api(self, name: str) -> None:
        """Start an API again; it responds immediately only if it was running before."""
        module, variables = _APIS.get(name) or (_ADDON_APIS[name], {})
        expanded = {key: value.format(etc=self.place.etc, venv=self.place.venv) for key, value in variables.items()}
        command = [str(self.place.bin / "uwsgi"), "--http-socket", f"{ADDRESS}:{PORTS[name]}"]
        command += ["--module", f"{module}:application", *_UWSGI]
        command += ["--pyargv", configuration.option(self.place, name)] if name in _ADDON_APIS else []
        self.processes.start(name, command, configuration.environment(self.place, **expanded))

    def restart_api(self, name: str) -> None:
        """Restart an API and wait until it responds."""
        self.processes.stop(name)
        self.start_api(name)
        self.processes.wait(name, lambda: answers_http(PORTS[name]))

    def start_daemon(self, name: str) -> None:
        """Start a daemon of Nova, Cinder or Octavia."""
        files = [configuration.option(self.place, name.partition("-")[0]), f"--log-file={self.place.log}/{name}.log"]
        command = [str(self.place.bin / name), *files]
        self.processes.start(name, command, configuration.environment(self.place))

    def hang(self, name: str) -> None:
        """Suspend a process until `go_on`."""
        self.processes.signal(name, signal.SIGSTOP)

    def go_on(self, name: str) -> None:
        self.processes.signal(name, signal.SIGCONT)

    @contextlib.contextmanager
    def faults(self, *lines: str) -> Iterator[None]:
        """Inject faults (see `Place.faults`) until the end of the block."""
        fresh = self.place.faults.with_suffix(".new")
        fresh.write_text("\n".join(lines) + "\n")
        fresh.rename(self.place.faults)
        try:
            yield
        finally:
            self.place.faults.unlink(missing_ok=True)

    def connect(self, cloud: str = "testbed") -> Any:
        """An openstacksdk connection to one of the clouds."""
        import openstack
        import openstack.config

        loader = openstack.config.OpenStackConfig(config_files=[str(self.place.clouds)], load_envvars=False)
        return openstack.connection.Connection(config=loader.get_one(cloud=cloud))

    def _start_broker(self) -> None:
        var, log = self.place.var, self.place.log
        daemon = {"ERL_EPMD_ADDRESS": ADDRESS, "ERL_EPMD_PORT": str(PORTS["epmd"])}
        epmd = ["epmd", "-address", ADDRESS, "-port", str(PORTS["epmd"])]
        self.processes.start("epmd", epmd, configuration.environment(self.place, **daemon))
        self.processes.wait("epmd", lambda: accepts(PORTS["epmd"]))
        settings = daemon | {
            "HOME": f"{var}/rabbit",
            "RABBITMQ_NODENAME": f"gondolier-{os.getpid()}@localhost",
            "RABBITMQ_CONFIG_FILE": f"{self.place.etc}/rabbitmq.conf",
            "RABBITMQ_DIST_PORT": str(PORTS["rabbitmq-nodes"]),
            "RABBITMQ_MNESIA_BASE": f"{var}/rabbit/mnesia",
            "RABBITMQ_LOG_BASE": f"{log}/rabbit",
            "RABBITMQ_ENABLED_PLUGINS_FILE": f"{var}/rabbit/enabled_plugins",
            "RABBITMQ_PID_FILE": f"{var}/rabbit/pid",
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-kernel inet_dist_use_interface {127,0,0,1}"
            " +S 2:2 +sbwt none +sbwtdcpu none +sbwtdio none",
        }
        command = ["/usr/lib/rabbitmq/bin/rabbitmq-server"]
        self.processes.start("rabbitmq", command, configuration.environment(self.place, **settings))


@contextlib.contextmanager
def running(root: Path, hook: str = "", private: str = "127.77.0", public: str = "127.88.0") -> Iterator[Testbed]:
    """A testbed in a separate directory, removed at the end together with leftovers of killed ones.

    `hook` is an executable that nova-compute calls as `HOOK EVENT` with a description of the server on its input.
    """
    with alone(root), pytest.MonkeyPatch.context() as patch:
        # Processes started by tests can be left over from a killed run, too, and are found by the same variable.
        patch.setenv(DIRECTORY, str(root))
        bed = Testbed(Place(root, public=public, private=private, hook=hook, venv=install()))
        try:
            bed.start()
            yield bed
        finally:
            bed.stop()
