"""How long `gondolier status` takes for real clusters of four machines: sound, with many ports, with a silent machine.

Run as `python -m tests.benchmarks.bench_status`, as root, with the components of tests/mirror built.
"""

from __future__ import annotations

import json
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from core.support.tar import tarfile
from tests.benchmarks.calibration import calibrate
from tests.kubernetes.lab import Lab, Wire, document, obstacle, registry_running

_NAME, _SUBNET = "timed", "10.77.42.0/24"
_WIRE = Wire("lab-timed", "labtimed0", "labtimed1", "10.78.42.1", "10.78.42.2")
_RELEASE, _COMMIT = "0.4.0", "96184f98"
_THREE_PLANES = {"control_plane": {"count": 3}, "workers": {"count": 0, "max": 1}}


@dataclass(frozen=True)
class Release(Lab):
    """The command line of an earlier release, whose code is in `code`."""

    code: Path = Path()

    @property
    def environment(self) -> dict[str, str]:
        return super().environment | {"PYTHONPATH": str(self.code), "PYTHONSAFEPATH": "1"}


def main() -> int:
    """Print the figures, or why there are none."""
    if reason := obstacle():
        print(f"status: not measured: {reason}")
        return 0
    print(calibrate())
    with tempfile.TemporaryDirectory() as home, registry_running(_WIRE) as url:
        lab = Lab(Path(home), url)
        lab.configure()
        release = _release(lab)
        with _cluster(lab):
            _sound(lab, release)
            # The control plane comes last: the others take a while to find it again.
            for machine in sorted(lab.machines(_NAME), key=lambda name: name == "kube-1"):
                _silent(lab, release if machine == "kube-2" else None, machine)
            _many_ports(lab)
        with _cluster(lab, **_THREE_PLANES):
            _status(lab, "3 + 0 + 1, sound", 5, most=2)
            _silent(lab, release, "kube-1")
    return 0


def _release(lab: Lab) -> Release | None:
    code, archive = lab.home / "release", lab.home / "release.tar"
    if subprocess.run(
        ["git", "archive", "-o", archive, _COMMIT], cwd=Path(__file__).parents[2], check=False
    ).returncode:
        return None
    with tarfile.open(archive) as files:
        files.extractall(code, filter="tar")
    return Release(lab.home, lab.registry, code=code)


@contextmanager
def _cluster(lab: Lab, **changes: object) -> Iterator[None]:
    try:
        _deploy(lab, 1, **changes)
        yield
    finally:
        lab.run("destroy", _NAME, "--yes")


def _deploy(lab: Lab, ports: int, **changes: object) -> None:
    """Deploy two replicas of nginx, which answers on this many published ports."""
    declared = json.loads(document(lab.registry, **changes))
    declared |= {"environment": _NAME, "provider": {"kind": "nspawn", "subnet": _SUBNET}}
    numbers, site = range(8000, 8000 + ports), declared["components"][1]["applications"][0]
    listens = " ".join(f"listen {number};" for number in numbers)
    settings = f"daemon off; pid /tmp/pid; events {{}} http {{ server {{ {listens} return 200; }} }}"
    site["command"] = ["sh", "-c", f"echo '{settings}' >/tmp/site.conf; exec nginx -c /tmp/site.conf"]
    site["ports"] = [{"port": number, "scope": "public"} for number in numbers]
    site["probe"] = {"kind": "http", "port": 8000, "period": 1}
    (lab.home / "lab.yaml").write_text(json.dumps(declared))
    lab.run("apply", str(lab.home / "lab.yaml"))
    lab.run("deploy", _NAME)
    _wait_until_well(lab)


def _wait_until_well(lab: Lab) -> None:
    end = time.monotonic() + 120
    while (status := lab.json("status", _NAME))["health"] != "well":
        if time.monotonic() > end:
            raise RuntimeError(f"the cluster stays {status['health']}: {status['cause']}")
        time.sleep(1)


def _sound(lab: Lab, release: Release | None) -> None:
    _status(lab, "1 + 2 + 1, sound", 7, most=2)
    if release:
        release.run("--version")
        _status(release, f"  {_RELEASE}", 5)
    _kubectl(lab, _kubeconfig(lab))


def _many_ports(lab: Lab) -> None:
    _wait_until_well(lab)
    _deploy(lab, 10)
    few = _status(lab, "10 published ports", 5)
    _deploy(lab, 100)
    _status(lab, "100 published ports", 5, most=2 * few)


def _silent(lab: Lab, release: Release | None, machine: str) -> None:
    _wait_until_well(lab)
    with _packets_dropped(machine):
        time.sleep(2)
        _status(lab, f"{machine} silent", 2, most=5, pick=max)
        if release:
            _status(release, f"  {_RELEASE}", 1)


@contextmanager
def _packets_dropped(machine: str) -> Iterator[None]:
    """Take the machine's link out of its bridge; no sender learns of that."""
    links = json.loads(subprocess.run(["ip", "-json", "link"], capture_output=True, check=True).stdout)
    link = next(link for link in links if link.get("ifalias") == f"gondolier:{_NAME}/{machine}")
    subprocess.run(["ip", "link", "set", link["ifname"], "nomaster"], check=True)
    try:
        yield
    finally:
        subprocess.run(["ip", "link", "set", link["ifname"], "master", link["master"]], check=True)


def _kubeconfig(lab: Lab) -> Path:
    (path := lab.home / "kubeconfig").write_text(lab.run("kubeconfig", f"{_NAME}/alpha"))
    return path


def _kubectl(lab: Lab, kubeconfig: Path) -> None:
    times = [_timed(lambda: lab.kubectl(kubeconfig, "get", "nodes"))[0] for _ in range(5)]
    print(f"{'  kubectl get nodes':<24} {statistics.median(times):5.2f} s", flush=True)


def _status(
    lab: Lab, title: str, runs: int, most: float = 0, pick: Callable[[list[float]], float] = statistics.median
) -> float:
    """Print the time of the whole command, and what it said last."""
    results = [_timed(lambda: lab.run("status", _NAME, code=None)) for _ in range(runs)]
    seconds, verdict = pick([took for took, _ in results]), results[-1][1].partition("\n")[0].removeprefix(_NAME)
    print(f"{title:<24} {seconds:5.2f} s  {f'at most {most:.1f} s' if most else '':<14}{verdict[:150]}", flush=True)
    return seconds


def _timed(command: Callable[[], str]) -> tuple[float, str]:
    started = time.perf_counter()
    output = command()
    return time.perf_counter() - started, output


if __name__ == "__main__":
    sys.exit(main())
