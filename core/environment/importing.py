"""Imports an exported environment."""

from __future__ import annotations

import hashlib
import io
import json
import re
import tarfile
from pathlib import PurePosixPath
from typing import Any

from core.environment.exporting import FORMAT, HOSTS, KEYS, MANIFEST, NAME, ROWS, SNAPSHOTS
from core.environment.machine_ownership import EXPORTED, TERM
from core.providers.files import assignments_file
from core.providers.openstack.names import MADE_IN
from core.store.home import home_identity
from core.store.keys import keys_directory, write_private
from core.store.sealed import WrongPassphrase, unseal
from core.store.store import Store
from core.store.transfer import read_rows
from core.support.errors import Refusal

_HEAD = re.compile(rf"{NAME} (\d+) (\d+) ([0-9a-f]{{64}})\n".encode())
_BEGINNING = 128
"""The first line is shorter."""


def whole(content: bytes) -> bytes:
    """The encrypted part of a file, checked before the user is asked for the passphrase.

    Raises:
        Refusal: the file is not an export, is incomplete or damaged, or has a later version.
    """
    head = _HEAD.match(content)
    if head is None and len(content) < _BEGINNING and NAME.encode().startswith(content[: len(NAME)]):
        raise Refusal("the file is incomplete", fix="copy it again")
    if head is None:
        raise Refusal("`gondolier export` did not write this file", fix="use `gondolier apply` for a document")
    form, size, digest = int(head[1]), int(head[2]), head[3].decode()
    sealed = content[head.end() :]
    if form > FORMAT:
        raise Refusal(f"the file has format {form}, but this version reads {FORMAT}", fix="install a newer version")
    if len(sealed) < size:
        raise Refusal(f"the file is incomplete: {len(sealed)} of {size} bytes", fix="copy it again")
    if hashlib.sha256(sealed).hexdigest() != digest:
        raise Refusal("the file is damaged: its checksum does not match", fix="copy it again")
    return sealed


class Carried:
    """An environment from a file, checked completely before anything is stored."""

    def __init__(self, sealed: bytes, passphrase: str) -> None:
        """
        Raises:
            Refusal: the passphrase is wrong, or the content is not an export.
        """
        try:
            self._members = _unpacked(unseal(sealed, passphrase))
            self._manifest: dict[str, Any] = json.loads(self._members[MANIFEST])
            self.environment = str(self._manifest["environment"])
        except WrongPassphrase:
            raise Refusal("the passphrase is wrong", fix="use the one that the file was exported with") from None
        except (tarfile.TarError, ValueError, KeyError) as error:
            raise Refusal(f"the file contains no environment: {error!r}", fix="export it again") from error

    @property
    def keys(self) -> dict[str, bytes]:
        """The private files by their path below the environment's keys."""
        return self._below(KEYS)

    @property
    def snapshots(self) -> dict[str, bytes]:
        """etcd's snapshots by file name; an export has none."""
        return self._below(SNAPSHOTS)

    def keep_snapshots(self, store: Store) -> None:
        """Store the snapshots in the home."""
        for name, content in self.snapshots.items():
            write_private(store.home / "snapshots" / self.environment / name, content)

    def take_in(self, store: Store, *, anew: bool = False) -> None:
        """Store everything; keys first, since an environment without keys counts as lost.

        Args:
            anew: machines that cannot be reached from here are forgotten, and made here by the next deployment.

        Raises:
            Refusal: it is here already, a later program made it, or its machines cannot be reached from here.
        """
        self._refuse(store, anew=anew)
        for name, content in self.keys.items():
            write_private(keys_directory(store.home, self.environment) / name, content)
        self.keep_snapshots(store)
        if hosts := self._members.get(HOSTS):
            write_private(assignments_file(store.home, self.environment), hosts)
        with store.transaction():
            store.import_environment(self._members[ROWS])
            self._note_the_way(store)
            if self._is_elsewhere(store):
                for machine in store.machines.list(self.environment):
                    store.machines.delete(self.environment, machine.name)

    def _below(self, prefix: str) -> dict[str, bytes]:
        return {
            name.removeprefix(prefix): content for name, content in self._members.items() if name.startswith(prefix)
        }

    def _is_elsewhere(self, store: Store) -> bool:
        """Whether the machines are part of another home."""
        return bool(self._manifest["bound"]) and self._manifest["home"] != home_identity(store.home)

    def _refuse(self, store: Store, *, anew: bool) -> None:
        name, keys = self.environment, keys_directory(store.home, self.environment)
        if store.environments.get(name):
            fix = f"`gondolier abandon {name}` forgets it here and leaves its machines; then import the file again"
            raise Refusal(f"environment {name} exists already", fix=fix)
        if keys.exists():
            raise Refusal(f"keys of an environment {name} exist already", where=str(keys), fix="move them away")
        read_rows(self._members[ROWS])
        if self._is_elsewhere(store) and not anew:
            what = f"its machines are part of the home that it comes from, {self._manifest['place']}"
            fix = "operate it from there, or apply its document here and deploy it as a new environment"
            raise Refusal(what, where=name, fix=fix)

    def _note_the_way(self, store: Store) -> None:
        """Another home than the one that had it: machines learn so by a higher term, clouds keep their marks."""
        if self._manifest["home"] == home_identity(store.home):
            return
        values, name = store.values, self.environment
        values.delete(name, "", EXPORTED)
        values.set(name, "", TERM, values.get(name, "", TERM, 0) + 1)
        values.set(name, "", MADE_IN, values.get(name, "", MADE_IN, self._manifest["home"]))


def _unpacked(packed: bytes) -> dict[str, bytes]:
    """The members by name.

    Raises:
        ValueError: one would land outside the home.
    """
    found = {}
    with tarfile.open(fileobj=io.BytesIO(packed), mode="r:gz") as archive:
        for entry in archive:
            path, content = PurePosixPath(entry.name), archive.extractfile(entry)
            if content is None or path.is_absolute() or ".." in path.parts:
                raise ValueError(f"{entry.name} does not belong to an environment")
            found[entry.name] = content.read()
    return found
