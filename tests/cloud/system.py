"""The systems of the cloud's only host and of its containers. `python -m tests.cloud.system` installs them."""

from __future__ import annotations

from core.providers.nspawn.image import PACKAGES
from tests.mirror.systems import BOOTABLE, System

_QEMU = ("qemu-system-x86", "qemu-system-common", "qemu-system-data", "qemu-utils", "seabios")
"""QEMU 10, from the backports: `cloud-cluster` has not passed with Debian 12's own 7.2."""

HOST_SYSTEM = System(
    "cloud",
    "bookworm",
    (
        *BOOTABLE,
        *("mariadb-server", "rabbitmq-server", "memcached", "uwsgi-core", "uwsgi-plugin-python3", "sudo"),
        *("python3-keystone", "placement-common", "glance-common", "nova-common", "neutron-common"),
        *("python3-pymysql", "python3-memcache", "python3-libvirt"),
        *("libvirt-daemon-system", "genisoimage"),
        *(f"{name}/bookworm-backports" for name in _QEMU),
        *("dnsmasq-base", "dnsmasq-utils", "haproxy", "iptables", "ipset", "conntrack", "iputils-arping", "kmod"),
    ),
    'chroot "$1" systemctl disable mariadb rabbitmq-server haproxy libvirtd libvirt-guests',
)
"""With Debian 12's OpenStack, Zed."""

SERVER = System(
    "server", "trixie", (*PACKAGES, "keepalived", "isal"), 'chroot "$1" systemctl disable haproxy nftables keepalived'
)
"""For servers that are containers."""

if __name__ == "__main__":
    print(HOST_SYSTEM.ensure(), SERVER.ensure())
