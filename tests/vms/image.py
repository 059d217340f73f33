"""Builds the Debian 13 image of `gondolier image`, and a repository with the packages that a Docker host adds to it.

Run as ``python -m tests.vms.image``. It builds only if `gondolier image` writes other files than the last time.
"""

from __future__ import annotations

import asyncio
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from core.environment.docker_hosts import engine
from core.machines import agent
from core.providers.nspawn import apt_archive
from tests.kubernetes.closed_network import closed_network
from tests.kubernetes.lab import Lab, publishers_address
from tests.mirror import publishers, store
from tests.mirror.systems import PRIVATE_MOUNTS, sources

BUILDER, RELEASE = "diskimage-builder==3.43.0", "trixie"

PATIENCE = 1800
"""Seconds after which a test gives up waiting; on a busy computer, a boot takes many minutes."""

KERNEL_OPTIONS = (
    "nowatchdog mitigations=off init_on_alloc=0 highres=off tsc=reliable "
    f"systemd.default_timeout_start_sec={PATIENCE} systemd.default_device_timeout_sec={PATIENCE}"
)
"""For emulation; README.md has the reasons. Sources: Linux's kernel-parameters.txt, and systemd(1)."""

_ROOT_OFFSET = 2**20
"""Where diskimage-builder's only partition begins."""


def folder() -> Path:
    return store.cache() / "vms"


def disk() -> Path:
    """The raw disk, which machines only read."""
    return folder() / "image/disk.raw"


def as_built() -> Path:
    """The same disk as `build.sh` leaves it, for Glance."""
    return folder() / "image/gondolier-debian-13.qcow2"


def repository() -> Path:
    """A flat repository for apt."""
    return folder() / "image/packages"


def main() -> None:
    folder().mkdir(parents=True, exist_ok=True)
    stamp, described = folder() / "image/key", folder() / "described"
    key = _describe(described)
    if not stamp.exists() or stamp.read_text() != key:
        with store.new_folder(stamp.parent) as fresh:
            _build(described, fresh / disk().name)
            _download_packages(fresh / disk().name, fresh / repository().name)
            (fresh / stamp.name).write_text(key)
    shutil.rmtree(described)
    print(disk())


def _describe(target: Path) -> str:
    """Run `gondolier image`; returns a digest of all that decides what the image holds."""
    with tempfile.TemporaryDirectory() as home, closed_network("lab-vm-image", "10.89.1.0/24") as network:
        lab = Lab(Path(home), f"http://{network.router}", network.enter)
        lab.configure()
        with publishers.serving(publishers_address(lab.registry), network.name):
            lab.run("image", str(target), "--version", store.kubernetes(), "--system", "debian-13")
    elements = sorted(file for file in (target / "elements").rglob("*") if file.is_file())
    files = (target / "manifest.json", target / "build.sh", *elements)
    ours = json.dumps([BUILDER, KERNEL_OPTIONS, engine.PACKAGES, [agent.PACKAGE]])
    return store.short_key(ours.encode(), *(file.read_bytes() for file in files))


def _builder() -> Path:
    """The directory with diskimage-builder's programs, which is installed if it is missing."""
    programs = folder() / BUILDER.replace("==", "-") / "bin"
    if not (programs / "disk-image-create").exists():
        subprocess.run([sys.executable, "-m", "venv", programs.parent], check=True)
        subprocess.run([programs / "pip", "install", "--quiet", BUILDER], check=True)
    return programs


def _build(described: Path, target: Path) -> None:
    variables = {
        "PATH": f"{_builder()}:{os.environ['PATH']}",
        "DIB_IMAGE_CACHE": str(folder() / "downloads"),
        "DIB_DISTRIBUTION_MIRROR": asyncio.run(apt_archive.read()).mirror,
        "DIB_APT_SOURCES_CONF": "\n".join(f"source{n}:{line}" for n, line in enumerate(sources(RELEASE))),
        "DIB_BOOTLOADER_DEFAULT_CMDLINE": f"nofb nomodeset gfxpayload=text {KERNEL_OPTIONS}",
    }
    # sudo looks for programs in that folder first.
    script = 'mount --bind "$0" /usr/local/sbin && sh "$1"'
    words = [*PRIVATE_MOUNTS, "sh", "-c", script, str(Path(__file__).with_name("partitions")), f"{described}/build.sh"]
    subprocess.run(words, env=os.environ | variables, check=True)
    built = (described / as_built().name).rename(target.with_name(as_built().name))
    subprocess.run(["qemu-img", "convert", "-O", "raw", built, target], check=True)


def _debugfs(image: Path, command: str) -> str:
    words = ["debugfs", "-R", command, f"{image}?offset={_ROOT_OFFSET}"]
    return subprocess.run(words, check=True, capture_output=True, text=True).stdout


def _download_packages(image: Path, target: Path) -> None:
    """Download what the image lacks of a Docker host's packages."""
    (target / "partial").mkdir(parents=True)
    with tempfile.TemporaryDirectory() as state:
        apt = _apt_of(image, Path(state), target)
        subprocess.run([*apt, "update", "--error-on=any"], check=True)
        wanted = (*engine.PACKAGES, agent.PACKAGE)
        subprocess.run([*apt, "install", "--yes", "--download-only", "--no-install-recommends", *wanted], check=True)
    for file in target.glob("*%*.deb"):
        # apt writes the colon of an epoch as %3a, which a web server would decode.
        file.rename(file.with_name(file.name.replace("%", "_")))
    (target / "Packages").write_bytes(subprocess.check_output(["dpkg-scanpackages", "."], cwd=target))


def _apt_of(image: Path, state: Path, archives: Path) -> list[str]:
    """An apt that believes the image's packages to be installed, and changes nothing on this computer."""
    (state / "lists/partial").mkdir(parents=True)
    (state / "status").write_text(_debugfs(image, "cat /var/lib/dpkg/status"))
    (state / "sources.list").write_text("\n".join([*sources(RELEASE), ""]))
    settings = {
        "Dir::State": state,
        "Dir::State::status": state / "status",
        "Dir::Cache": state,
        "Dir::Cache::Archives": archives,
        "Dir::Etc::SourceList": state / "sources.list",
        "Dir::Etc::SourceParts": "-",
        "APT::Sandbox::User": "root",
        "Acquire::Languages": "none",
    }
    return ["apt-get", "--quiet", *(f"--option={name}={value}" for name, value in settings.items())]


if __name__ == "__main__":
    main()
