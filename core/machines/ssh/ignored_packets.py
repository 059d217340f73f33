"""Keeps asyncssh from sending an empty packet before each real one, which doubles the packets of an upload."""

from __future__ import annotations

from typing import Any

from core.machines.ssh.library import asyncssh

_IGNORE = 2
"""SSH_MSG_IGNORE (OpenSSH, ssh2.h)."""


def omit_ignored_packets(link: asyncssh.SSHClientConnection) -> None:
    """Stop a connection from sending SSH_MSG_IGNORE packets if its cipher is in GCM mode.

    The packets protect ciphers in CBC mode (RFC 4251, 9.3.1). asyncssh has no option for this, and sends them through
    the connection's undocumented `send_packet`.
    """
    send = link.send_packet

    def send_packet(kind: int, *payload: bytes, **options: Any) -> None:
        if kind != _IGNORE:
            send(kind, *payload, **options)

    if "-gcm@" in link.get_extra_info("send_cipher"):
        vars(link)["send_packet"] = send_packet
