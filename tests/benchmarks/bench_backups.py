"""Scheduled backups beside restic alone, in 2 GB: `python -m tests.benchmarks.bench_backups [SCALE] [PART…]`, as root.

The parts are `files`, `regions` and `database`. At the scale 1, they need 16 GB of disk and five to ten minutes.
"""

from __future__ import annotations

import json
import os
import random
import resource
import secrets
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from statistics import median

from core.agent.backups.machine import BackupMachine
from core.agent.backups.settings import FOLDER, BackupSettings, Repository
from core.agent.backups.sources import Source, Volumes
from tests.benchmarks.calibration import calibrate

MB, MEMORY, PASSWORD, ROUNDS = 10**6, 2 << 30, "benchmark", 3
GROUPS = Path("/sys/fs/cgroup")
IS_V2 = (GROUPS / "cgroup.controllers").exists()


class Host(BackupMachine):
    """Its one volume is `root/data`."""

    def volumes(self) -> Volumes:
        return Volumes([Source("volume", "data", str(self._root / "data"))])


def save_here(root: Path) -> None:
    """Print the seconds of one backup by the service's code, and the peak memory of that and of restic, in MB."""
    repository = Repository(str(root / "ours"), PASSWORD)
    host = Host(BackupSettings("bench", "id", "box", "box", "docker-host", repository, "", 14, 60), "restic", root)
    host.saver.reserve = 0
    start = time.monotonic()
    outcome = host.save(int(time.time()), lambda: False)
    seconds = time.monotonic() - start
    assert (outcome.volumes, outcome.in_place) == (["data"], []), outcome
    own = int(Path("/proc/self/status").read_text().partition("VmHWM:")[2].split()[0])
    print(json.dumps([seconds, own / 1000, resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss / 1000]))


def ours(root: Path) -> list[float]:
    for folder in (FOLDER, "/run"):
        Path(f"{root}{folder}").mkdir(parents=True, exist_ok=True)
    return list(json.loads(subprocess.check_output([sys.executable, "-m", __spec__.name, "save", str(root)])))


def alone(root: Path) -> list[float]:
    command = ["restic", "--quiet", f"--repo={root}/alone", f"--cache-dir={root}/cache", "backup", f"{root}/data"]
    start = time.monotonic()
    _, status, usage = os.wait4(
        os.spawnvpe(os.P_NOWAIT, "restic", command, os.environ | {"RESTIC_PASSWORD": PASSWORD}), 0
    )
    assert not status
    return [time.monotonic() - start, 0, usage.ru_maxrss / 1000]


def stored(repository: Path) -> int:
    return sum(file.stat().st_size for file in repository.rglob("*") if file.is_file())


def write_noise(file: Path, offset: int, size: int) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    with file.open("r+b" if file.exists() else "wb") as stream:
        stream.seek(offset)
        for done in range(0, size, MB):
            stream.write(os.urandom(min(MB, size - done)))


def settle() -> None:
    """Neither side pays for writing the changes, and they are not so recent that the service reads them twice."""
    os.sync()
    time.sleep(2)


def compare(root: Path, title: str, size: int, change: Callable[[], None]) -> None:
    settle()
    print(f"{title}\n  first backup: {{:.1f}} s; peak {{:.0f}} MB, and {{:.0f}} MB in restic".format(*ours(root)))
    # The same packs, so that the disk need not hold them twice.
    subprocess.run(["cp", "-al", root / "ours", root / "alone"], check=True)
    alone(root)
    figures: dict[str, list[list[float]]] = {"ours": [], "alone": []}
    for number in range(ROUNDS):
        change()
        for back_up in (ours, alone)[:: -1 if number % 2 else 1]:
            settle()
            before = stored(root / back_up.__name__)
            figures[back_up.__name__].append([*back_up(root), stored(root / back_up.__name__) - before])
    for name, rounds in figures.items():
        seconds, own, restic, sent = (median(column) for column in zip(*rounds, strict=True))
        each = ", ".join(f"{figure[0]:.1f}" for figure in rounds)
        print(
            f"  {name:5} {seconds:.2f} s ({each}); sent {sent / size:.2%}; peak {own:.0f} MB, {restic:.0f} MB in restic"
        )


def files(root: Path, scale: float) -> None:
    for count in (int(500 * scale), int(5000 * scale)):
        paths = [root / f"{count}/data/{number // 100}/{number}" for number in range(count)]
        for path in paths:
            write_noise(path, 0, MB)

        def change(paths: list[Path] = paths) -> None:
            for path in random.sample(paths, max(len(paths) // 100, 1)):
                write_noise(path, 0, MB)

        compare(root / str(count), f"{count} files of 1 MB, of which 1 % are replaced", count * MB, change)
        shutil.rmtree(root / str(count))


def regions(root: Path, scale: float) -> None:
    paths, size = [root / f"data/{number}" for number in range(10)], int(500 * MB * scale)
    for path in paths:
        write_noise(path, 0, size)

    def change() -> None:
        for path in paths:
            write_noise(path, random.randrange(size - size // 100), size // 100)

    compare(root, f"10 files of {size // MB} MB, each with a changed region of 1 %", 10 * size, change)


@contextmanager
def postgresql(root: Path) -> Iterator[list[str]]:
    """A server with a control group and a mount like a container's; yields the command of pgbench."""
    programs = max(Path("/usr/lib/postgresql").glob("*/bin"))
    group = GROUPS / ("" if IS_V2 else "freezer") / f"docker-{secrets.token_hex(32)}.scope"
    if IS_V2:
        group = GROUPS / "gondolier-bench" / group.name
    for folder in (group, root / "data", root / "inside", root / "socket"):
        folder.mkdir()
    subprocess.run(["chown", "-R", "nobody", root], check=True)
    user = "setpriv --reuid=nobody --regid=nogroup --clear-groups"
    script = f"""echo $$ >{group}/cgroup.procs && mount --bind data inside &&
        {user} {programs}/initdb -A trust inside &&
        exec {user} {programs}/postgres -D inside -k {root}/socket -c listen_addresses="""
    login = ["-h", f"{root}/socket", "-U", "nobody"]
    with (root / "log").open("wb") as log:
        server = subprocess.Popen(["unshare", "--mount", "sh", "-c", script], cwd=root, stdout=log, stderr=log)
    try:
        while subprocess.run([programs / "pg_isready", "-q", *login, "-d", "postgres"], check=False).returncode:
            assert server.poll() is None, (root / "log").read_text()
            time.sleep(0.2)
        yield [f"{programs}/pgbench", *login, "postgres"]
    finally:
        server.send_signal(3)
        server.wait()
        _remove(group)


def database(root: Path, scale: float) -> None:
    with postgresql(root) as pgbench:
        subprocess.run([*pgbench, "-i", "-s", str(max(int(68 * scale), 1))], check=True, capture_output=True)
        print(f"PostgreSQL with {stored(root / 'data/base') / MB:.0f} MB of tables, under pgbench with two clients")
        options = ["-n", "-c", "2", "-T", "3600", "-l", f"--log-prefix={root}/times"]
        with subprocess.Popen([*pgbench, *options], stdout=subprocess.DEVNULL) as clients:
            periods = [_timed(lambda: time.sleep(20))]
            for _ in range(ROUNDS):
                periods.append(_timed(lambda: ours(root)))
                time.sleep(10 * scale)
            clients.terminate()
    # pgbench's manual, "Per-Transaction Logging": the third number is the latency in µs, the fifth its end.
    rows = [line.split() for line in next(root.glob("times.*")).read_text().splitlines()[:-1]]
    for title, (start, end) in zip(["no backup", "first backup", *["next"] * (ROUNDS - 1)], periods, strict=True):
        latencies = [int(row[2]) / 1e6 for row in rows if start <= int(row[4]) <= end]
        rate = len(latencies) / (end - start)
        print(
            f"  {title}, {end - start:.0f} s: the longest transaction took {max(latencies):.2f} s; {rate:.0f} a second"
        )


def _timed(work: Callable[[], object]) -> tuple[float, float]:
    start = time.time()
    work()
    return start, time.time()


def _remove(group: Path) -> None:
    while group.exists():
        with suppress(OSError):
            group.rmdir()
        time.sleep(0.05)


@contextmanager
def limited() -> Iterator[None]:
    """This process and its children share `MEMORY`, with their page cache."""
    lines = Path("/proc/self/cgroup").read_text().splitlines()
    own = next(line.split(":")[2] for line in lines if line.split(":")[1] == ("" if IS_V2 else "memory"))
    former = GROUPS / ("" if IS_V2 else "memory") / own.lstrip("/")
    (group := (GROUPS if IS_V2 else former) / "gondolier-bench").mkdir(exist_ok=True)
    (group / ("memory.max" if IS_V2 else "memory.limit_in_bytes")).write_text(str(MEMORY))
    (group / "cgroup.procs").write_text(str(os.getpid()))
    try:
        yield
    finally:
        (former / "cgroup.procs").write_text(str(os.getpid()))
        _remove(group)


def main(words: list[str]) -> None:
    parts = {part.__name__: part for part in (files, regions, database)}
    scale = float(next((word for word in words if word not in parts), 1))
    with limited():
        for name in [word for word in words if word in parts] or parts:
            with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
                print(f"{calibrate(Path(folder))}; load {os.getloadavg()[0]:.1f}", flush=True)
                parts[name](Path(folder), scale)


if __name__ == "__main__":
    save_here(Path(sys.argv[2])) if sys.argv[1:2] == ["save"] else main(sys.argv[1:])
