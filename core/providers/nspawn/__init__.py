"""The provider `nspawn`: real machines on the local host with systemd-nspawn.

It sets up the host (images, mounts, cgroups, bridge, firewall) and boots machines, but never logs in to one.
"""

from core.providers.nspawn.provider import NspawnCloud

__all__ = ["NspawnCloud"]
