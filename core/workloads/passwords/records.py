"""What an environment's keys say about the passwords in a claim or host path; exports and backups have it too."""

from __future__ import annotations

import time
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Literal
from urllib.parse import quote

import msgspec

from core.model.databases import Login
from core.store.vault import Vault
from core.support.decodable import decodable

KEPT_PASSWORDS = 24
"""So many of the last passwords are kept for a database that needs a former one to get a new one."""

State = Literal["in force", "unchecked", "waived"]
"""Data is "unchecked" after it may have been exchanged, and "waived" if its passwords are the user's business."""


class Settled(msgspec.Struct, frozen=True):
    """The `marks` of the passwords that clients are to use, by account, and when they were last `changed`."""

    marks: dict[str, str]
    state: State
    changed: float = 0.0


@dataclass(frozen=True, slots=True)
class PasswordRecord:
    """The record of some `data` in a cluster or Docker host."""

    vault: Vault
    scope: str
    data: str

    @property
    def settled(self) -> Settled | None:
        content = self.vault.note(self._settled_note)
        return msgspec.json.decode(content, type=decodable(Settled)) if content else None

    def marks_of(self, logins: Iterable[Login]) -> dict[str, str]:
        return {login.account: self.vault.mark_secret(login.password).mark for login in logins}

    def differing(self, logins: Sequence[Login]) -> list[Login]:
        """Those of the logins that are not the settled ones; none if nothing is settled."""
        settled, marks = self.settled, self.marks_of(logins)
        return [login for login in logins if settled and settled.marks.get(login.account) != marks[login.account]]

    def settle(self, logins: Sequence[Login], state: State = "in force") -> None:
        self.vault.prepare()
        changed = time.time() if self.differing(logins) else settled.changed if (settled := self.settled) else 0.0
        self._write(Settled(self.marks_of(logins), state, changed))

    def doubt(self, *, even_if_waived: bool = False) -> None:
        """Note that the data may be exchanged, so that the next run waits for the server and tries its logins."""
        if (settled := self.settled) and (even_if_waived or settled.state == "in force"):
            self._write(msgspec.structs.replace(settled, state="unchecked"))

    @property
    def known(self) -> list[str]:
        """The passwords that the data or a copy of it may have, newest first."""
        return msgspec.json.decode(self.vault.note(self._known_note) or b"[]", type=decodable(list[str]))

    def remember(self, passwords: Iterable[str]) -> None:
        known = list(dict.fromkeys([*passwords, *self.known]))[:KEPT_PASSWORDS]
        if known != self.known:
            self.vault.write_note(self._known_note, msgspec.json.encode(known))

    def _write(self, settled: Settled) -> None:
        if settled != self.settled:
            self.vault.write_note(self._settled_note, msgspec.json.encode(settled))

    @property
    def _settled_note(self) -> str:
        return f"settled/{self.scope}/{quote(self.data, safe='')}"

    @property
    def _known_note(self) -> str:
        """Without the scope, so that they follow the volumes of a Docker host that is renamed."""
        return f"known/{quote(self.data, safe='')}"
