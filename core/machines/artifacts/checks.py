"""Checks for downloaded files: the publisher's checksum and the architecture of programs."""

from __future__ import annotations

import hashlib
import json
import re
import struct
from pathlib import Path

from core.machines.artifacts.table import Digest
from core.support.errors import Refusal

HEADER_BYTES = 20
"""How much of a program shows its architecture."""

_HEXADECIMAL = re.compile(r"[0-9a-fA-F]{64,128}")
_MACHINES = {62: "amd64", 183: "arm64", 3: "386", 40: "arm", 243: "riscv64", 21: "ppc64le", 22: "s390x"}
"""`e_machine` of an ELF header; source: elf(5) and <elf.h>."""


def find_checksum(text: str, file: str) -> str | None:
    """Find a file's checksum in the published text: on its own, on a line with the file's name, or in a release."""
    if text.lstrip().startswith("{"):
        return _asset_digest(text, file)
    fields = text.split()
    if len(fields) == 1 and _HEXADECIMAL.fullmatch(fields[0]):
        return fields[0].lower()
    for line in text.splitlines():
        digest, _, name = line.strip().partition(" ")
        if name.strip().lstrip("*").removeprefix("./") == file and _HEXADECIMAL.fullmatch(digest):
            return digest.lower()
    return None


def _asset_digest(text: str, file: str) -> str | None:
    """A file's checksum in a release of GitHub's API (docs.github.com/en/rest/releases/assets).

    The field is null for files that were uploaded before GitHub began to compute it.
    """
    try:
        digests = {asset["name"]: asset.get("digest") for asset in json.loads(text)["assets"]}
    except (ValueError, KeyError, TypeError):
        return None
    kind, _, digest = str(digests.get(file)).partition(":")
    return digest.lower() if kind == "sha256" and _HEXADECIMAL.fullmatch(digest) else None


def file_digest(path: Path, kind: Digest = "sha256") -> str:
    """A file's checksum in hexadecimal."""
    with path.open("rb") as stream:
        return hashlib.file_digest(stream, kind).hexdigest()


def check_architecture(path: Path, arch: str, subject: str) -> None:
    """Raise `Refusal` if the file is a program for another architecture."""
    check_header(_header(path), arch, subject)


def check_header(header: bytes, arch: str, subject: str) -> None:
    """Raise `Refusal` if these are the first bytes of a program for another architecture."""
    actual = _architecture(header)
    if actual not in (None, arch):
        raise Refusal(
            f"{subject} is built for {actual}, not for {arch}", fix=f"use a source that provides it for {arch}"
        )


def _header(path: Path) -> bytes:
    with path.open("rb") as stream:
        return stream.read(HEADER_BYTES)


def _architecture(header: bytes) -> str | None:
    if len(header) < HEADER_BYTES or header[:4] != b"\x7fELF":
        return None
    order = ">" if header[5] == 2 else "<"
    (machine,) = struct.unpack(f"{order}H", header[18:20])
    return _MACHINES.get(machine, f"machine {machine}")
