"""Finds the fields with which a deployment can log in to a machine and become root, by trying them as it would."""

from __future__ import annotations

import asyncio
import os
from collections.abc import Iterator, Sequence
from contextlib import AsyncExitStack
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from core.api.home.init import Inquiry
from core.backend.init.destinations import Contact
from core.backend.init.interview import Interview
from core.environment.access.logins import declared_access, unlock_key
from core.machines.ssh.connection import Connection
from core.machines.ssh.errors import KeyRefused, LoginRefused, SudoPasswordNeeded, WrongHostKey, advised_user
from core.machines.ssh.login_keys import PassphraseNeeded
from core.machines.ssh.login_shell import WRONG_PASSWORD
from core.model.schema.providers import InventoryMachine
from core.store.home import expand_path
from core.store.surroundings import surroundings
from core.support.errors import Refusal

SUDO_VARIABLE = "SUDO_PASSWORD"

Fields = dict[str, Any]


@dataclass(frozen=True, slots=True)
class Login:
    """A connection with a root shell, and the machine's fields in an inventory."""

    fields: Fields
    connection: Connection


class Logins:
    """Logs in to machines, asking for each secret only once for all of them. `stack` closes the connections.

    `declared` are the machines that the document has already, and `jump_hosts` the logins to those that it lacks.
    """

    def __init__(self, interview: Interview, stack: AsyncExitStack, declared: Sequence[InventoryMachine] = ()) -> None:
        self.declared = {machine.label: machine for machine in declared}
        self.jump_hosts: dict[str, Login] = {}
        self._interview, self._request, self._stack = interview, interview.request, stack
        self._asking = asyncio.Lock()
        self._password = os.environ.get(SUDO_VARIABLE)

    async def open(self, contact: Contact) -> Login:
        """Try each key, last those whose passphrase must be asked for. Raises `Trouble` if none gives a root shell."""
        refusals: list[Refusal] = []
        attempts = [(_fields(contact, key), False) for key in self._keys(contact)]
        while attempts:
            fields, is_locked = attempts.pop(0)
            try:
                return await self._as_root(await self._unlock(fields) if is_locked else fields)
            except Refusal as refusal:
                if isinstance(refusal, LoginRefused | WrongHostKey) and not isinstance(refusal, KeyRefused):
                    raise
                if isinstance(refusal, PassphraseNeeded) and self._interview.can_ask and not is_locked:
                    attempts.append((fields, True))
                else:
                    refusals.append(refusal)
        raise _no_login(refusals)

    def knows(self, label: str) -> bool:
        return label in self.jump_hosts or label in self.declared

    async def open_jump_host(self, contact: Contact) -> Login:
        """Log in to a jump host, where no shell is needed. Raises as `open` does."""
        login = self.jump_hosts[contact.destination.label] = await self.open(contact)
        return login

    def jump_host(self, label: str) -> Connection:
        """The connection to a jump host that is known."""
        return self.jump_hosts[label].connection if label in self.jump_hosts else self._connection(self.declared[label])

    def _keys(self, contact: Contact) -> Iterator[Fields]:
        if file := contact.destination.key_file or self._request.key_file:
            yield {"key_file": portable_path(file)}
            # As with ssh, a key that is named on the command line is not meant for the jump host.
            if contact.destination.role != "jump":
                return
        if contact.entry.applies:
            yield {}
        yield from (
            {"key_file": portable_path(file)} for file in contact.entry.key_files if expand_path(file).is_file()
        )
        if surroundings().agent_socket() and not contact.entry.applies:
            yield {"agent": True}

    async def _unlock(self, fields: Fields) -> Fields:
        file = fields["key_file"]
        explanation = f"{file} has a passphrase. It is not stored: run `ssh-add {file}` before you deploy."
        inquiry = Inquiry("Passphrase", (explanation,), "secret")
        async with self._asking:
            await unlock_key(InventoryMachine.model_validate(fields), lambda _: self._interview.answer(inquiry))
        return fields

    async def _as_root(self, fields: Fields) -> Login:
        try:
            return await self._with_sudo(fields)
        except LoginRefused as refused:
            if user := advised_user(refused.what):
                return await self._with_sudo(fields | {"user": user})
            raise

    async def _with_sudo(self, fields: Fields) -> Login:
        try:
            return await self._connect(fields)
        except SudoPasswordNeeded:
            if file := self._request.sudo_password_file:
                return await self._connect(fields | {"sudo_password": {"file": portable_path(file)}})
            return await self._with_password(fields, await self._sudo_password(fields["address"]))

    async def _with_password(self, fields: Fields, password: str) -> Login:
        try:
            login = await self._connect(fields, password)
        except LoginRefused as refused:
            # Drop the advice for a wrong password: it refers to a document, and there is none yet.
            raise LoginRefused(refused.what, fix="" if WRONG_PASSWORD in refused.what else refused.fix) from None
        advice = f"the password is not stored: a deployment reads it from ${SUDO_VARIABLE}"
        self._interview.tell("sudo", advice, "info" if SUDO_VARIABLE in os.environ else "warning")
        return replace(login, fields=fields | {"sudo_password": {"env": SUDO_VARIABLE}})

    async def _sudo_password(self, host: str) -> str:
        async with self._asking:
            if not (self._password or self._interview.can_ask):
                raise LoginRefused("sudo asks for a password", fix=f"set ${SUDO_VARIABLE}, or use --sudo-password-file")
            inquiry = Inquiry("Password for sudo", (f"sudo on {host} asks for your password.",), "secret")
            self._password = self._password or await self._interview.answer(inquiry)
            return self._password

    async def _connect(self, fields: Fields, password: str | None = None) -> Login:
        connection = self._connection(machine := InventoryMachine.model_validate(fields), password)
        await (connection.log_in() if machine.roles == ("jump",) else connection.run("true"))
        return Login(fields, connection)

    def _connection(self, machine: InventoryMachine, password: str | None = None) -> Connection:
        jump_host = self.jump_host(machine.jump) if machine.jump else None
        access = declared_access(machine.address, machine, jump_host.access if jump_host else None)
        connection = Connection(replace(access, sudo_password=password or access.sudo_password), jump_host)
        self._stack.push_async_callback(connection.close)
        return connection


def _fields(contact: Contact, key: Fields) -> Fields:
    """A machine's login fields for the inventory.

    Settings from ~/.ssh/config are not copied, so that the document follows later changes to that file.
    """
    typed, entry = contact.destination, contact.entry
    user = typed.user if entry.applies else entry.host.user
    fields = {"name": typed.name, "address": typed.host, "ssh_config": entry.applies, "port": typed.port, "user": user}
    fields |= key | {"jump": typed.jump and typed.jump.label, "roles": ["jump"] if typed.role == "jump" else None}
    host_key = contact.key.export_public_key().decode().strip()
    return {name: value for name, value in fields.items() if value} | {"host_key": host_key}


def portable_path(file: str) -> str:
    """A path as documents have it: absolute, or below `~`."""
    path, home = Path(os.path.normpath(expand_path(file))), expand_path("~")
    return f"~/{path.relative_to(home)}" if path.is_relative_to(home) else str(path)


def _no_login(refusals: list[Refusal]) -> Refusal:
    if not refusals:
        return Refusal("there is no SSH key in ~/.ssh, and no agent", fix="make one with ssh-keygen and ssh-copy-id")
    fixes = (refusal.fix for refusal in refusals if not isinstance(refusal, KeyRefused))
    fix = next(fixes, "name the right user as USER@HOST, or install your key with ssh-copy-id")
    return Refusal("; ".join(dict.fromkeys(refusal.what for refusal in refusals)), fix=fix)
