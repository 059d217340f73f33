"""Debian 13 with sudo-rs and Rust's coreutils, in the versions of Ubuntu 26.04.

Run as ``python -m tests.mirror.rust_tools``; it needs cargo and Debian's `libpam0g-dev`.
"""

from __future__ import annotations

import os
import shlex
import subprocess

from tests.mirror import store
from tests.mirror.systems import BOOTABLE, System

VERSIONS = {"sudo-rs": "0.2.13", "coreutils": "0.8.0"}

# Without --bin, cargo misses the optional program uudoc, and builds everything again.
_OPTIONS = {"sudo-rs": ["--features=pam-login"], "coreutils": ["--features=unix", "--bin=coreutils"]}
_PROGRAMS = store.cache() / "rust" / "-".join(VERSIONS.values())

# Ubuntu keeps GNU's cp, mv and rm.
_REPLACE = f"""\
cd {shlex.quote(str(_PROGRAMS))}/bin
install -m 4755 sudo "$1/usr/bin"
install coreutils "$1/usr/bin"
for name in $(./coreutils --list | grep -vxE 'cp|mv|rm'); do
    if grep -qxF "/usr/bin/$name" "$1/var/lib/dpkg/info/coreutils.list"; then
        ln -f "$1/usr/bin/coreutils" "$1/usr/bin/$name"
    fi
done
"""

SYSTEM = System("rust-tools", "trixie", (*BOOTABLE, "sudo", "libpam-systemd"), _REPLACE)


def main() -> None:
    quickly = {"OPT_LEVEL": "1", "LTO": "off", "CODEGEN_UNITS": "16"}
    variables = os.environ | {f"CARGO_PROFILE_RELEASE_{name}": value for name, value in quickly.items()}
    for name, version in VERSIONS.items():
        options = ["--locked", f"--root={_PROGRAMS}", *_OPTIONS[name]]
        subprocess.run(["cargo", "install", "--quiet", *options, f"{name}@{version}"], env=variables, check=True)
    print(SYSTEM.ensure())


if __name__ == "__main__":
    main()
