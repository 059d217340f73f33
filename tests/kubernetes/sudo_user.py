"""The user ada on a real machine, who needs a password for sudo."""

from __future__ import annotations

import shlex

from tests.kubernetes.inventory_machines import Entry
from tests.kubernetes.lab import Lab

PASSWORD, PASSPHRASE = "Käse 'n' $wine", "open sesame"

_ADA = """set -e
password=$(cat)
export DEBIAN_FRONTEND=noninteractive
apt-get update -q >/dev/null
apt-get install -y -q --no-install-recommends sudo >/dev/null
useradd --create-home --shell /bin/bash ada
echo "ada:$password" | chpasswd
echo "ada ALL=(ALL:ALL) ALL" >/etc/sudoers.d/ada
install -d -o ada -m 700 /home/ada/.ssh
install -o ada -m 600 /root/.ssh/authorized_keys /home/ada/.ssh/authorized_keys
sed -i "1i echo Welcome to prod-7" /home/ada/.bashrc
"""


def add_ada(lab: Lab, entry: Entry) -> None:
    lab.shell(entry, f"printf %s {shlex.quote(PASSWORD)} | sh -c {shlex.quote(_ADA)}")
