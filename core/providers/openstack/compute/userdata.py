"""The cloud-config for a server's first boot: its name, host key, login keys and identity.

Source: cloudinit.readthedocs.io, modules "SSH", "Users and Groups", "Write Files", "Set Hostname".
"""

from __future__ import annotations

import base64
import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import yaml

IDENTITY_FILE = "/etc/gondolier/identity.json"
"""The file that identifies a machine to users and programs on it. We rely on its pinned host key instead."""


@dataclass(frozen=True, slots=True)
class FirstBoot:
    """The data for a first boot. `host_key` is the private key, `host_public` and `login_keys` are public keys."""

    name: str
    user: str
    host_key: str
    host_public: str
    login_keys: Sequence[str]
    identity: Mapping[str, str]


def cloud_config(first_boot: FirstBoot) -> str:
    """The cloud-config as text."""
    document = {
        "hostname": first_boot.name,
        "fqdn": first_boot.name,
        "prefer_fqdn_over_hostname": False,
        "manage_etc_hosts": "localhost",
        "disable_root": first_boot.user != "root",
        "ssh_pwauth": False,
        "ssh_deletekeys": True,
        "ssh_keys": {"ed25519_private": first_boot.host_key, "ed25519_public": first_boot.host_public},
        "users": [_user(first_boot)],
        "package_update": False,
        "package_upgrade": False,
        "write_files": [
            {
                "path": IDENTITY_FILE,
                "permissions": "0644",
                "content": json.dumps(dict(first_boot.identity), indent=2, sort_keys=True) + "\n",
            }
        ],
    }
    return "#cloud-config\n" + yaml.safe_dump(document, sort_keys=False)


def encoded(text: str) -> str:
    """The text in Nova's encoding, Base64."""
    return base64.b64encode(text.encode()).decode()


def _user(first_boot: FirstBoot) -> dict[str, Any]:
    keys = [key.strip() for key in first_boot.login_keys]
    if first_boot.user == "root":
        return {"name": "root", "ssh_authorized_keys": keys}
    return {
        "name": first_boot.user,
        # Else useradd makes a group of the user's name, and fails if that exists, as `admin` does on Ubuntu
        # (useradd(8), --user-group; `add_user` in cloud-init's cloudinit/distros/__init__.py).
        "primary_group": "users",
        "shell": "/bin/bash",
        "sudo": "ALL=(ALL) NOPASSWD:ALL",
        "lock_passwd": True,
        "ssh_authorized_keys": keys,
    }
