"""Errors of commands and logins on a machine."""

from __future__ import annotations

import re

from core.machines.ssh import login_shell
from core.support.errors import Refusal, Trouble, Unreachable
from core.support.programs import Completed

_SHOWN = 200
"""Maximum number of a command's characters in an error message."""

_ADVICE = re.compile(r'Please login as the user "([^"]+)"')
"""The message of cloud images when root logs in (DISABLE_USER_OPTS in cloud-init's cloudinit/ssh_util.py)."""

_PASSWORD = (
    "set `sudo_password` to where the password of {user} is stored, or allow {user} to use sudo without a password"
)
_RIGHTS = "allow {user} to run every command: `{user} ALL=(ALL:ALL) ALL` in /etc/sudoers.d/{user}"

_SUDO = {
    login_shell.WRONG_PASSWORD: "correct the password that `sudo_password` refers to",
    "must have a tty": "add `Defaults:{user} !requiretty` to /etc/sudoers.d/{user}",
    "is not in the sudoers file": _RIGHTS,
    "is not allowed to": _RIGHTS,
    "afraid I can't do that": _RIGHTS,
    "password is required": _PASSWORD,
    "authentication is required": _PASSWORD,
    "No such file or directory": "install sudo on the machine, or log in as root",
    "sudo": "allow {user} to use sudo, or log in as root",
}
"""Error messages of sudo, with the fix for each. They come from plugins/sudoers/logging.c and sudoers.c of sudo, from
src/common/error.rs of sudo-rs, and from env if sudo is not installed.
"""


class WrongHostKey(Refusal):
    """The machine presented another host key than the pinned one."""


class ConnectionRejected(Unreachable):
    """The machine closes connections before the login; the reason is its previous response."""


class LoginRefused(Refusal):
    """The machine refuses the login, or does not provide a root shell."""


class CommandNotStarted(Exception):
    """The command did not start: the login printed a notice, has no shell, or sudo refused."""

    def __init__(self, said: Completed) -> None:
        super().__init__(said.stderr or said.stdout)
        self.said = said


def login_refusal(machine: str, user: str, said: Completed) -> LoginRefused:
    """The error for a login without a root shell, with the machine's own output."""
    heard = f"{said.stdout}\n{said.stderr}"
    words = last_lines(heard, 5) or f"it exited with status {said.status} and no output"
    for sign, cure in _SUDO.items() if user != "root" else ():
        if sign in heard:
            what = f"{user} cannot become root with sudo: {words}"
            return LoginRefused(what, where=machine, fix=cure.format(user=user))
    advised = _ADVICE.search(heard)
    fix = f"set `user: {advised[1]}`" if advised else "log in as a user with a shell and permission to use sudo"
    return LoginRefused(f"{user} can log in, but gets no shell: {words}", where=machine, fix=fix)


def command_error(machine: str, command: str, done: Completed) -> Trouble:
    """The error for a failed command, with the last lines of its output."""
    said = last_lines(done.stderr or done.stdout, 5)
    words = f": {said}" if said else ""
    return Trouble(f"`{shorten_command(command)}` failed with status {done.status}{words}", where=machine)


def shorten_command(command: str) -> str:
    """A command as shown in error messages; our scripts are shown by their first line, a descriptive comment."""
    if command.startswith("# "):
        return command.partition("\n")[0].removeprefix("# ")
    return command if len(command) <= _SHOWN else command[: _SHOWN - 1] + "…"


def last_lines(text: str, count: int) -> str:
    """The last non-empty lines, joined into one."""
    return " / ".join([line.strip() for line in text.splitlines() if line.strip()][-count:])
