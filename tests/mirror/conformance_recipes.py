"""What is inside the images of the conformance tests: Debian's programs and the module's own, under upstream's names.

Names are those of kubernetes' test/utils/image/manifest.go, and settings those of the Dockerfiles in test/images.
Other paths in this file are below its test/e2e.
"""

from __future__ import annotations

import os
import shutil
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from tests.mirror import ash, build, debian, images, oci, recipes


@dataclass(frozen=True)
class Image:
    """An image of registry.k8s.io. `fill` gets its root and the built programs; `used` is what the tests use in it."""

    name: str
    fill: Callable[[Path, Path], None]
    used: str
    entrypoint: tuple[str, ...] = ()
    command: tuple[str, ...] = ()

    @property
    def settings(self) -> oci.Json:
        """Return what the runtime is told; the label makes two tags of the same files two images, as upstream's are."""
        words = {"Entrypoint": list(self.entrypoint), "Cmd": list(self.command)}
        common = {"Env": [f"PATH={images.PATH}"], "WorkingDir": "/", "Labels": {"stands-in-for": self.name}}
        return common | {name: value for name, value in words.items() if value}

    def missing_in(self, root: Path) -> list[str]:
        """Return the used paths and commands that a root file system lacks."""
        folders = images.PATH.split(":")
        places = {name: [Path(folder, name) for folder in folders] for name in self.used.split()}
        return [name for name, paths in places.items() if not any(os.path.lexists(f"{root}{path}") for path in paths)]


def _put(program: Path, target: Path, mode: int = 0o755) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(program, target)
    target.chmod(mode)


def _use_shell(root: Path, shell: str) -> None:
    """Replace busybox's shell.

    Debian's drops variables such as `data-1` (common/node/configmap.go), and runs its own applets instead of the
    programs on PATH, such as `nc` and `nslookup`.
    """
    (root / "bin/sh").unlink()
    (root / "bin/sh").symlink_to(shell)


def _busybox(root: Path, _programs: Path) -> None:
    recipes.busybox(root)
    _put(ash.program(), root / "bin/ash-upstream")
    _use_shell(root, "ash-upstream")


def _dns_tools(root: Path, _programs: Path, more: tuple[str, ...] = ()) -> None:
    debian.unpack(["bash", "bind9-dnsutils", "bind9-host", "bind9-libs", "libc-bin", "netbase", *more], root)
    if "netcat-openbsd" in more:
        # Debian makes this link when it configures the package.
        (root / "bin/nc").symlink_to("nc.openbsd")
    recipes.busybox(root)
    _use_shell(root, "bash")


def _agnhost(root: Path, programs: Path) -> None:
    _dns_tools(root, programs, ("curl", "iproute2", "netcat-openbsd"))
    _put(programs / "agnhost", root / "agnhost")
    (root / "agnhost-2").symlink_to("agnhost")
    (root / "uploads").mkdir()
    # StatefulSets' probes ask for the certificate, and the tests move it away to fail them (apps/statefulset.go).
    for name in ("localhost.crt", "localhost.key"):
        _put(programs / "data/agnhost/porter" / name, root / name, 0o644)


def _page(animal: str, root: Path, programs: Path) -> None:
    debian.add_basics(root)
    _put(programs / "agnhost", root / "agnhost")
    for file in (programs / "data" / animal / "html").iterdir():
        _put(file, root / file.name, 0o644)
    # common/node/image_volume.go recognizes the mounted image by the name of upstream's base image.
    (root / "etc/os-release").write_text('NAME="Stand-in for Alpine Linux"\n')


def _nginx(root: Path, _programs: Path) -> None:
    recipes.nginx(root)


def _nonewprivs(root: Path, programs: Path) -> None:
    debian.add_basics(root)
    _put(programs / "nnp", root / "usr/local/bin/nnp", 0o6755)


def _sample_apiserver(root: Path, programs: Path) -> None:
    debian.add_basics(root)
    _put(programs / "sample-apiserver", root / "sample-apiserver")


def _etcd(root: Path, _programs: Path) -> None:
    debian.add_basics(root)
    _put(build.programs_of("etcd") / "etcd", root / "usr/local/bin/etcd")


_IN_DNS = "/bin/sh dig getent seq sleep"
_IN_AGNHOST = f"{_IN_DNS} /agnhost /agnhost-2 /localhost.crt cat curl dd grep mv nc nslookup test timeout wget"
_IN_BUSYBOX = (
    "/bin/cat /bin/echo /bin/false /bin/sh /bin/sleep /bin/sysctl /bin/true "
    "cut env expr find grep head hexdump id ip ls mount rm tail test touch wget"
)
_OWN = "e2e-test-images"
_SERVES_PAGE = {"entrypoint": ("/agnhost",), "command": ("test-webserver",)}

IMAGES = (
    Image(f"{_OWN}/agnhost:2.66.1", _agnhost, _IN_AGNHOST, ("/agnhost",), ("pause",)),
    Image(f"{_OWN}/agnhost:2.55", _agnhost, _IN_AGNHOST, ("/agnhost",), ("pause",)),
    Image(f"{_OWN}/busybox:1.37.0-1", _busybox, _IN_BUSYBOX, command=("sh",)),
    Image(f"{_OWN}/glibc-dns-testing:2.0.0", _dns_tools, _IN_DNS, command=("bash",)),
    Image(f"{_OWN}/kitten:1.8", partial(_page, "kitten"), "/data.json /etc/os-release", **_SERVES_PAGE),
    Image(f"{_OWN}/nautilus:1.8", partial(_page, "nautilus"), "/agnhost /data.json", **_SERVES_PAGE),
    Image(f"{_OWN}/nginx:1.15-4", _nginx, "nginx", ("/docker-entrypoint.sh",), ("nginx", "-g", "daemon off;")),
    Image(f"{_OWN}/nonewprivs:1.4", _nonewprivs, "nnp", command=("nnp",)),
    Image(f"{_OWN}/sample-apiserver:1.29.2", _sample_apiserver, "/sample-apiserver", ("/sample-apiserver",)),
    Image("etcd:3.6.8-0", _etcd, "/usr/local/bin/etcd", command=("etcd",)),
)
"""All that the conformance tests run, besides the cluster's own `pause`."""
