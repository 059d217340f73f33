"""A change of 20 kB in an image of 200 MB over 10 Mbit/s, in a pod and on a Docker host; and `up` without one.

Run as `python -m tests.benchmarks.bench_own_images`, as root, with Buildah and the components of tests/mirror. The
comparison is `docker save | ssh docker load` and a restart, with Buildah writing the archive.
"""

from __future__ import annotations

import argparse
import os
import shlex
import shutil
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from tests.benchmarks.calibration import calibrate
from tests.benchmarks.slow_line import ENTER, bridge_of, carried_bytes, slow_line
from tests.kubernetes.inventory_machines import Entry, machines
from tests.kubernetes.lab import Lab, obstacle, public_url, registry_running
from tests.kubernetes.own_site import OwnSite
from tests.kubernetes.steady_requests import Requests

_NETWORK = "10.77.3"
_ROUND_TRIP = 0.05
_BY_HAND_PORT = 8099


def main() -> int:
    """Print the figures, or why there are none."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--mbits", type=int, default=10)
    parser.add_argument("--megabytes", type=int, default=200)
    parser.add_argument("--only", choices=("pod", "host"))
    options = parser.parse_args()
    if reason := obstacle() or ("" if shutil.which("buildah") else "buildah is not installed"):
        print(f"own images: not measured: {reason}")
        return 0
    print(calibrate())
    print("targets: 1 MB, 10 s until the answer, no failed request; 2 s without changes")
    with tempfile.TemporaryDirectory() as folder, registry_running() as url:
        site, lab = OwnSite(Path(folder, "site")), Lab(Path(folder), url)
        lab.configure()
        site.prepare(options.megabytes * 10**6)
        for name in [options.only] if options.only else ["pod", "host"]:
            with machines("far", Path(folder, name), f"{_NETWORK}.0/24", [name]) as entries:
                _measure(lab, site, entries[name], options.mbits)
                lab.run("abandon", name, "--yes")
    return 0


def _measure(lab: Lab, site: OwnSite, machine: Entry, mbits: int) -> None:
    name = str(machine["name"])
    near, far, file = site.user(lab), site.user(lab, *ENTER), site.document(name, lab.registry, machine)
    site.write("first")
    near.run("up", "--yes", file)
    _without_changes(f"{name}: up without changes", near, file)
    url = f"{public_url(near.json('endpoints', name))}version"
    with slow_line(bridge_of(f"{_NETWORK}.0/24"), f"{_NETWORK}.250/24", mbits, _ROUND_TRIP):
        _without_changes(f"{name}: the same over the line", far, file)
        _new_version(f"{name}: gondolier up", site, url, lambda: far.run("up", "--yes", file))
        if name == "host":
            _by_hand(site, machine, lab)


def _without_changes(title: str, lab: Lab, file: str) -> None:
    seconds = []
    for _ in range(5):
        started = time.perf_counter()
        assert "no changes" in lab.run("up", "--yes", file)
        seconds.append(time.perf_counter() - started)
    print(f"{title:36} {statistics.median(seconds):6.1f} s, the median of 5; at most {max(seconds):.1f}")


def _new_version(title: str, site: OwnSite, url: str, ship: Callable[[], object]) -> None:
    """`ship` builds the image, and the clock starts when that has ended."""
    site.write(title)
    requests, answered, done = Requests(url), list[float](), threading.Event()
    watcher = threading.Thread(target=_watch, args=(url, title.encode(), answered, done), daemon=True)
    before, started = carried_bytes(), time.time()
    requests.start()
    watcher.start()
    try:
        ship()
        ended = time.time()
        watcher.join(30)
    finally:
        done.set()
        requests.finish()
    assert answered, "the new version has never answered"
    there, back = ((after - first) / 1e6 for first, after in zip(before, carried_bytes(), strict=True))
    built = site.last_build
    times = (
        f"built in {built - started:.1f} s, answers {answered[0] - built:.1f} s and ends {ended - built:.1f} s later"
    )
    print(f"{title:36} {there:6.2f} MB there, {back:.2f} back; {times}; {len(requests.failures)} requests failed")


def _watch(url: str, beginning: bytes, answered: list[float], done: threading.Event) -> None:
    while not (answered or done.wait(0.05)):
        with suppress(OSError), urllib.request.urlopen(url, timeout=2) as answer:
            answered += [time.time()] if answer.read().startswith(beginning) else []


def _by_hand(site: OwnSite, machine: Entry, lab: Lab) -> None:
    """The first version goes beside the line."""
    lab.shell(machine, "docker version")
    ssh = ["ssh", "-o", f"UserKnownHostsFile={lab.home / 'known_hosts'}", "-i", str(machine["key_file"])]
    start = f"docker load && docker rm -f by-hand; docker run -d --name by-hand -p {_BY_HAND_PORT}:80 by-hand:latest"
    build = f"buildah build --layers --quiet --tag localhost/by-hand {shlex.quote(str(site.folder / 'site'))}"
    save = "buildah push --quiet localhost/by-hand docker-archive:/dev/stdout:by-hand:latest"
    script = f"{build} && {save} | {shlex.join([*ssh, '-l', 'root', str(machine['address']), start])}"

    def ship(*enter: str) -> None:
        subprocess.run([*enter, "sh", "-c", script], env=os.environ | site.variables, check=True, capture_output=True)

    ship()
    time.sleep(2)
    url = f"http://{machine['address']}:{_BY_HAND_PORT}/version"
    _new_version("host: save | ssh load, restart", site, url, lambda: ship(*ENTER))


if __name__ == "__main__":
    sys.exit(main())
