"""The judge: Docker Compose on a machine with Debian's Docker, of which Gondolier has set up nothing."""

from __future__ import annotations

import json
import shlex
import shutil
import subprocess
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from tests.compose.cases import Case, changed, shipped
from tests.kubernetes.inventory_machines import Entry, machines
from tests.kubernetes.lab import Lab
from tests.kubernetes.probes import eventually

SUBNET, ADDRESS = "10.161.0.0/24", "10.161.0.11"

_PROJECTS = "/root/projects"


@dataclass(frozen=True)
class Engine:
    """Takes all cases through the phases, each of which is a method. It fails at once: there is no second judge."""

    lab: Lab
    entry: Entry
    cases: Sequence[Case]

    def up(self) -> None:
        self._install()
        self._in_projects(self.cases, "docker-compose up --detach")

    def restart(self) -> None:
        """One-off services are left alone: Gondolier has no container of theirs to restart."""
        running = "$(docker-compose ps --services --status running)"
        self._in_projects(self.cases, f"docker-compose up --detach --force-recreate --no-deps {running}")

    def change(self) -> None:
        self._edit(changed)

    def ship(self) -> None:
        self._shell("docker pull judged/moving")
        self._edit(shipped)

    def reboot(self) -> None:
        self._shell("touch /run/before; systemd-run --on-active=1 --timer-property=AccuracySec=1 systemctl reboot")
        eventually(self._has_rebooted, "the judge has rebooted", 300)

    def _has_rebooted(self) -> bool:
        try:
            self.lab.shell(self.entry, "test ! -e /run/before && docker info")
        except subprocess.CalledProcessError:
            return False
        return True

    def _install(self) -> None:
        """Only the settings without which the lab cannot run; the default pools have too few networks."""
        settings = {
            "registry-mirrors": [self.lab.registry],
            "insecure-registries": [self.lab.registry.removeprefix("http://")],
            "default-address-pools": [{"base": "172.24.0.0/16", "size": 24}],
        }
        self._shell(f"mkdir -p /etc/docker; echo {shlex.quote(json.dumps(settings))} >/etc/docker/daemon.json")
        self._shell(
            "apt-get update -q; DEBIAN_FRONTEND=noninteractive apt-get install -qy --no-install-recommends docker.io"
        )
        program = Path(shutil.which("docker-compose") or "docker-compose").read_bytes()
        self._shell("install /dev/stdin /usr/local/bin/docker-compose", program)
        pack = ["tar", "--create", "--numeric-owner", "--directory", str(self.lab.home / "projects"), "."]
        archive = subprocess.run(pack, capture_output=True, check=True).stdout
        self._shell(f"mkdir {_PROJECTS}; tar --extract --directory {_PROJECTS}", archive)

    def _edit(self, edit: Callable[[str], str]) -> None:
        """`up` is repeated everywhere, as a deployment is of all cases."""
        for case in self.cases:
            if edit(case.text) != case.text:
                file = f"{_PROJECTS}/{case.name}/compose.yaml"
                self._shell(f"cat >{file}", edit(self._shell(f"cat {file}")).encode())
        self._in_projects(self.cases, "docker-compose up --detach")

    def _in_projects(self, cases: Sequence[Case], command: str) -> None:
        script = shlex.quote(f'cd "{_PROJECTS}/$0" && {command} >../$0.log 2>&1 || ! tail -v ../$0.log')
        self._shell(f"xargs -n 1 -P 4 sh -c {script}", "\n".join(case.name for case in cases).encode())

    def _shell(self, script: str, content: bytes = b"") -> str:
        (known_hosts := self.lab.home / "judge_hosts").write_text(f"{ADDRESS} {self.entry['host_key']}\n")
        options = (f"-oUserKnownHostsFile={known_hosts}", "-oLogLevel=ERROR", "-i", str(self.entry["key_file"]))
        command = ["ssh", *options, f"root@{ADDRESS}", f"set -e; {script}"]
        completed = subprocess.run(command, input=content, capture_output=True, timeout=900, check=False)
        assert completed.returncode == 0, f"{script}: {(completed.stdout + completed.stderr).decode()[-4000:]}"
        return completed.stdout.decode()


@contextmanager
def engine_running(lab: Lab, cases: Sequence[Case]) -> Iterator[Engine]:
    """The projects of the cases are in the folder `projects` of the lab's home."""
    with machines("judge", lab.home / "judge", SUBNET, ("engine",)) as entries:
        yield Engine(lab, entries["engine"], cases)
