"""The SQL that sets passwords, against Debian's MariaDB in a network namespace of its own."""

from __future__ import annotations

import asyncio
import os
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest

from core.kube.streams.exec import ExecResult
from core.model.databases import Login
from core.workloads.passwords.dialects import Answer, Mysql, Shell

AWKWARD = ("it's a \\ $ecret; -- */ `ü` %s", "two\nlines", " \\0101 ")
ACCOUNTS = """FLUSH PRIVILEGES;
ALTER USER root@localhost IDENTIFIED BY 'first';
CREATE USER root@'%' IDENTIFIED BY 'first';
CREATE USER shop@'%' IDENTIFIED BY 'own';
"""

pytestmark = pytest.mark.skipif(
    os.geteuid() != 0 or not shutil.which("mariadbd"), reason="needs root and mariadb-server"
)


@pytest.fixture(scope="module")
def shell() -> Iterator[Shell]:
    with tempfile.TemporaryDirectory() as folder:
        options, socket = ("--no-defaults", f"--datadir={folder}/data", "--user=root"), Path(folder, "socket")
        install = ("mariadb-install-db", *options, "--skip-test-db", "--auth-root-authentication-method=normal")
        subprocess.run(install, check=True, capture_output=True)
        subprocess.run(("mariadbd", *options, "--bootstrap"), input=ACCOUNTS.encode(), check=True, capture_output=True)

        async def run(command: Sequence[str], stdin: bytes) -> ExecResult:
            words = (*command[:6], "--no-defaults", f"--socket={socket}", *command[6:])
            done = await asyncio.to_thread(subprocess.run, words, input=stdin, capture_output=True, check=False)
            return ExecResult(done.returncode, done.stdout, done.stderr)

        serve = ("unshare", "--net", "mariadbd", *options, f"--socket={socket}", "--sql-mode=NO_BACKSLASH_ESCAPES")
        with subprocess.Popen(serve, stderr=subprocess.DEVNULL) as server:
            try:
                while not socket.exists() and server.poll() is None:
                    time.sleep(0.05)
                yield Shell("", run)
            finally:
                server.kill()


@pytest.mark.parametrize(("user", "former"), [("shop", "own"), ("root", "first")])
async def test_an_account_gets_each_password_by_its_former_one(shell: Shell, user: str, former: str) -> None:
    client = Mysql(shell)
    for password in (*AWKWARD, former):
        login = Login("PASSWORD", user, password)
        assert await client.check(login) is Answer.DENIED
        assert await client.setter(login, ["wrong"]) is Answer.DENIED
        setter = await client.setter(login, ["wrong", former])
        assert not isinstance(setter, Answer)
        await setter()
        assert await client.check(login) is Answer.ACCEPTED
        former = password


async def test_root_sets_the_password_of_another_account_only_if_that_exists(shell: Shell) -> None:
    client, login = Mysql(shell), Login("PASSWORD", "shop", AWKWARD[0])
    assert await client.setter(Login("PASSWORD", "nobody", "new"), ["first"]) is Answer.DENIED
    setter = await client.setter(login, ["first"])
    assert not isinstance(setter, Answer)
    await setter()
    assert await client.check(login) is Answer.ACCEPTED
