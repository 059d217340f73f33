"""The same state on four real machines by several tools in turns: seconds, and processor seconds of both sides."""

from __future__ import annotations

import asyncio
import hashlib
import json
import os
import resource
import shutil
import statistics
import subprocess
import sys
import time
from collections import defaultdict
from pathlib import Path

from core.machines.ssh.access import Access
from core.machines.ssh.connections import Connections
from tests.benchmarks.same_state import target_state
from tests.machines.nspawn_box import Box

RUNS = ("fresh", "unchanged", "one file changed")
_SSH = ("StrictHostKeyChecking=yes", "LogLevel=ERROR")
_HERE = Path(__file__).parent

_RESET = """systemctl disable -q --now bench1 bench2 bench3 2>/dev/null
rm -rf /etc/bench /opt/bench /var/lib/bench /etc/systemd/system/bench?.service ~/.ansible
rm -f /etc/sysctl.d/90-gondolier.conf /etc/sysctl.d/99-bench.conf
systemctl daemon-reload; systemctl reset-failed
sysctl -qw net.ipv4.tcp_fin_timeout=60 net.ipv4.tcp_keepalive_time=7200 net.core.somaxconn=4096"""

_DIGEST = """set -- /etc/bench /opt/bench /var/lib/bench /etc/systemd/system/bench?.service
{ find "$@" -printf '%y %m %u %g %p\\n' | sort
find "$@" -type f -exec sha256sum {} + | sort
sysctl net.ipv4.tcp_fin_timeout net.ipv4.tcp_keepalive_time net.core.somaxconn
systemctl is-active bench1 bench2 bench3; systemctl is-enabled bench1 bench2 bench3; } | sha256sum"""


class Comparison:
    """Four machines, and the tools that bring them into the state."""

    def __init__(self, folder: Path, box: Box, addresses: dict[str, str]) -> None:
        self._folder, self._addresses, self._box = folder, addresses, box
        self._host = " ".join((box.home / "host.pub").read_text().split()[:2])
        self._login = box.home / "login"
        self._pool = Connections(lambda name: Access(name, addresses[name], 22, "root", self._host, self._login))
        self.tools = {"Gondolier": [sys.executable, "-m", "tests.benchmarks.same_state.gondolier", str(folder)]}

    def prepare(self) -> None:
        """Write what the tools are given; those that are not installed are named and left out."""
        folder, addresses = self._folder, self._addresses
        target_state.write(folder)
        mirror = folder / "mirror/bench.invalid/1/amd64"
        mirror.mkdir(parents=True)
        shutil.copy(folder / "program", mirror)
        digest = hashlib.sha256((folder / "program").read_bytes()).hexdigest()
        inventory = {"machines": addresses, "host": self._host, "login": str(self._login), "digest": digest}
        (folder / "machines.json").write_text(json.dumps(inventory))
        known = folder / "known_hosts"
        known.write_text("".join(f"{address} {self._host}\n" for address in addresses.values()))
        if pyinfra := _installed("pyinfra"):
            options = {"ssh_user": "root", "ssh_key": str(self._login), "ssh_known_hosts_file": str(known)}
            (folder / "inventory.py").write_text(f"hosts = ({list(addresses.values())}, {options})\n")
            shutil.copy(_HERE / "pyinfra_deploy.txt", folder / "deploy.py")
            self.tools["pyinfra"] = [pyinfra, "-y", "inventory.py", "deploy.py"]
        if ansible := _installed("ansible-playbook"):
            (folder / "inventory.ini").write_text("[all]\n" + "\n".join(addresses.values()) + "\n")
            shutil.copy(_HERE / "ansible_play.txt", folder / "play.yaml")
            words = (*_SSH, f"UserKnownHostsFile={known}", "ControlMaster=auto", "ControlPersist=5s")
            (folder / "ansible.cfg").write_text(
                "[defaults]\ninventory = inventory.ini\nforks = 10\nremote_user = root\n"
                f"private_key_file = {self._login}\n"
                f"[ssh_connection]\npipelining = True\nssh_args = {' '.join(f'-o {word}' for word in words)}\n"
            )
            self.tools["Ansible"] = [ansible, "play.yaml"]

    async def measure(self, rounds: int) -> dict[tuple[str, str], list[tuple[float, float]]]:
        """Seconds and the operator's processor seconds by run and tool; all must reach the same state."""
        timings = defaultdict[tuple[str, str], list[tuple[float, float]]](list)
        states = defaultdict[tuple[str, int], set[str]](set)
        changed = self._folder / target_state.CHANGED
        original = changed.read_text()
        for number in range(rounds):
            for tool, command in self.tools.items():
                changed.write_text(original)
                await self._everywhere(_RESET)
                for run in RUNS:
                    if run == RUNS[-1]:
                        changed.write_text(f"round {number}\n{original}")
                    timings[run, tool].append(await asyncio.to_thread(self._timed, tool, command))
                    states[run, number] |= await self._everywhere(_DIGEST)
                    if len(states[run, number]) != 1:
                        raise RuntimeError(f"{tool} left the machines in another state than the others: {run}")
        await self._pool.close()
        return dict(timings)

    def _timed(self, tool: str, command: list[str]) -> tuple[float, float]:
        log = self._folder / f"{tool}.log"
        environment = os.environ | {"ANSIBLE_CONFIG": str(self._folder / "ansible.cfg"), "PYTHONPATH": str(Path.cwd())}
        used, began = _children(), time.perf_counter()
        with log.open("w") as output:
            done = subprocess.run(command, cwd=self._folder, env=environment, stdout=output, stderr=output, check=False)
        if done.returncode:
            raise RuntimeError(f"{tool} failed:\n{log.read_text()[-2000:]}")
        return time.perf_counter() - began, _children() - used

    async def _everywhere(self, command: str) -> set[str]:
        links = [await self._pool.get(name) for name in self._addresses]
        return {done.stdout for done in await asyncio.gather(*(link.run(command, check=False) for link in links))}


def _installed(program: str) -> str:
    """A program's path, from PATH or the folder in GONDOLIER_BENCH_TOOLS; says so if there is none."""
    path = os.pathsep.join((os.environ.get("GONDOLIER_BENCH_TOOLS", ""), os.environ["PATH"]))
    if executable := shutil.which(program, path=path):
        return executable
    print(f"same state: {program} is not installed, so it is not measured")
    return ""


def _children() -> float:
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


async def compare(folder: Path, rounds: int) -> None:
    """Make the machines, print each tool's medians and how many times Gondolier is as fast, and remove them."""
    (folder / "home").mkdir()
    box = Box(folder / "home")
    cloud = box.cloud()
    try:
        machines = await asyncio.gather(*(cloud.create(box.spec(f"m{number}"), box.report) for number in range(1, 5)))
        for machine in machines:
            await box.ssh(
                machine,
                "systemctl is-system-running --wait; command -v python3 curl || apt-get install -qy python3 curl",
            )
        comparison = Comparison(folder, box, {machine.name: machine.address or "" for machine in machines})
        comparison.prepare()
        timings = await comparison.measure(rounds)
    finally:
        await cloud.remove_all(box.report)
    for run in RUNS:
        baseline = statistics.median(took for took, _ in timings[run, "Gondolier"])
        for tool in comparison.tools:
            took, used = (statistics.median(values) for values in zip(*timings[run, tool], strict=True))
            ratio = took / baseline
            print(f"{run:<18} {tool:<10} {took:6.1f} s   processor {used:5.1f} s   {ratio:5.1f} times Gondolier's")
