"""The base image: a read-only root file system that all machines share below their overlays.

It is built once by debootstrap, or unpacked from a given archive, in a directory that is renamed when complete. It is
kept in a cache that environments share, under a name with a digest of its inputs. Source: debootstrap(8).
"""

from __future__ import annotations

import hashlib
import os
from collections.abc import AsyncGenerator, Callable
from contextlib import aclosing
from pathlib import Path

import platformdirs

from core.engine.step import Report
from core.providers.nspawn import apt_archive, mounts
from core.store.home import expand_path
from core.support.errors import Refusal, Trouble
from core.support.file_lock import lock_file
from core.support.programs import lines

PACKAGES = (
    *("systemd", "systemd-sysv", "dbus", "openssh-server", "ca-certificates", "curl", "python3", "kmod", "procps"),
    *("iproute2", "iputils-ping", "iptables", "nftables", "ipset", "conntrack", "ethtool", "socat", "haproxy"),
)

_OPTIONAL_PACKAGES = ("isal",)
"""containerd unpacks images with its igzip (containerd, pkg/archive/compression), which spares the shared processors.

An image without it works as well, so one that is in the cache is not built again for it.
"""

# Incremented whenever the finishing script changes, so that outdated images are not reused.
_RECIPE = 1
_ARCHIVES = (".tar", ".tar.gz", ".tgz", ".tar.xz", ".tar.zst", ".tar.bz2")
_REQUIRED_FILES = {"sbin/init": "systemd-sysv", "usr/sbin/sshd": "openssh-server"}

# $1 is the new root. The two services are disabled because the steps that need them configure and start them.
_FINISH = """\
export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
mount -t proc proc "$1/proc"
printf '#!/bin/sh\\nexit 101\\n' > "$1/usr/sbin/policy-rc.d"
chmod 755 "$1/usr/sbin/policy-rc.d"
chroot "$1" apt-get -q -y update
chroot "$1" apt-get -q -y -o Dpkg::Use-Pty=0 dist-upgrade
chroot "$1" apt-get -q -y clean
chroot "$1" systemctl disable haproxy.service nftables.service
rm -f "$1/usr/sbin/policy-rc.d" "$1"/etc/ssh/ssh_host_*
rm -rf "$1"/var/lib/apt/lists/* "$1"/var/cache/apt/*.bin "$1/debootstrap"
rm -rf "$1"/usr/share/doc/* "$1"/usr/share/man/* "$1"/usr/share/info/* "$1"/usr/share/locale/*
: > "$1/etc/machine-id"
echo LANG=C.UTF-8 > "$1/etc/default/locale"
"""
_PHASES = {
    "I: Retrieving InRelease": "base image: reading the archive's index",
    "I: Resolving": "base image: fetching packages",
    "I: Extracting": "base image: unpacking the base system",
    "I: Configuring": "base image: configuring packages",
    "Reading package lists": "base image: applying security updates",
}


def cache_root() -> Path:
    """The cache directory: $GONDOLIER_CACHE, for root /var/cache/gondolier, else the user's cache directory."""
    named = os.environ.get("GONDOLIER_CACHE")
    if named:
        return expand_path(named)
    return Path("/var/cache/gondolier") if os.geteuid() == 0 else platformdirs.user_cache_path("gondolier")


async def ensure(cache: Path, custom_image: str | None, report: Report) -> Path:
    """The directory of the base image, which is built first if it is not in the cache.

    Args:
        custom_image: a root archive (tar) or directory to use instead of debootstrap.

    Raises:
        Trouble: it cannot be built; the message has the last output of the program that failed.
        Refusal: the given root file system lacks an init or an SSH server.
    """
    if custom_image is not None and Path(custom_image).is_dir():
        return _require_bootable(Path(custom_image).resolve())
    final = image_directory(cache, custom_image)
    if final.is_dir():
        return final
    async with lock_file(cache / "images" / f".{final.name}.lock", _waiting(report)) as lock_fd:
        if not final.is_dir():
            await _build(final, custom_image, lock_fd, report)
    return final


def image_directory(cache: Path, custom_image: str | None) -> Path:
    """The image's directory in the cache, whether it exists or not."""
    if custom_image is None:
        inputs = "\n".join((str(_RECIPE), apt_archive.SUITE, os.uname().machine, *PACKAGES))
        return cache / "images" / f"{apt_archive.SUITE}-{_digest(inputs)}"
    source = Path(custom_image)
    if not source.is_file() or not source.name.endswith(_ARCHIVES):
        raise Refusal(f"{custom_image} is neither a directory nor a tar archive", where="provider nspawn, image")
    status = source.stat()
    return cache / "images" / f"archive-{_digest(f'{source.resolve()} {status.st_size} {status.st_mtime_ns}')}"


async def _build(final: Path, custom_image: str | None, lock_fd: int, report: Report) -> None:
    staging = final.with_name(f".{final.name}.new")
    await mounts.unmount_beneath(staging)
    await mounts.remove_tree(staging)
    staging.mkdir(parents=True)
    staging.chmod(0o755)
    if custom_image is None:
        await _bootstrap(staging, await apt_archive.read(), lock_fd, report)
    else:
        report(f"base image: unpacking {custom_image}")
        unpack = ("tar", "--numeric-owner", "--xattrs", "-xf", custom_image, "-C", str(staging))
        await _drain(lines(*unpack, keep_open=(lock_fd,)), report)
    _require_bootable(staging)
    staging.rename(final)
    report(f"base image: complete in {final}")


async def _bootstrap(staging: Path, source: apt_archive.Archive, lock_fd: int, report: Report) -> None:
    # In a separate mount namespace, the mounts disappear with the processes, however these end.
    private = ("unshare", "--mount", "--propagation", "private")
    include = f"--include={','.join((*PACKAGES, *_OPTIONAL_PACKAGES))}"
    options = ("--variant=minbase", "--force-check-gpg", f"--keyring={apt_archive.KEYRING}", include)
    proxy = {"http_proxy": source.proxy} if source.proxy else {}
    report(f"base image: building Debian {source.suite} once, which takes a minute or two")
    command = (*private, "debootstrap", *options, source.suite, str(staging), source.mirror)
    try:
        await _drain(lines(*command, environment=proxy, keep_open=(lock_fd,)), report)
    except Trouble as error:
        raise Trouble(f"{error.what}{_log_tail(staging)}", where=error.where, fix=error.fix) from error
    _configure_apt(staging, source)
    await _drain(lines(*private, "sh", "-ec", _FINISH, "finish", str(staging), keep_open=(lock_fd,)), report)


def _configure_apt(root: Path, source: apt_archive.Archive) -> None:
    (root / "etc/apt/sources.list").write_text(
        "".join(f"{entry.line()}\n" for entry in source.sources), encoding="utf-8"
    )
    settings = root / "etc/apt/apt.conf.d/90gondolier"
    settings.touch(mode=0o600)
    settings.write_text(source.settings, encoding="utf-8")


async def _drain(output: AsyncGenerator[str, None], report: Report) -> None:
    """Read a program's output to its end and report each phase once."""
    reported: set[str] = set()
    async with aclosing(output) as following:
        async for line in following:
            sentence = next((text for start, text in _PHASES.items() if line.startswith(start)), None)
            if sentence is not None and sentence not in reported:
                reported.add(sentence)
                report(sentence)


def _require_bootable(root: Path) -> Path:
    for path, package in _REQUIRED_FILES.items():
        if not (root / path).exists() and not (root / path).is_symlink():
            raise Refusal(f"{root} has no /{path}", where="provider nspawn, image", fix=f"put {package} into it")
    return root


def _waiting(report: Report) -> Callable[[], None]:
    return lambda: report("base image: waiting for another process to build it")


def _log_tail(root: Path) -> str:
    log = root / "debootstrap/debootstrap.log"
    if not log.exists():
        return ""
    log_lines = [
        line.strip() for line in log.read_text(encoding="utf-8", errors="replace").splitlines() if line.strip()
    ]
    return f"; its log ends: {' / '.join(log_lines[-5:])}"


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:12]
