"""Runs commands in this process, and inspects the keys and snapshots that they leave."""

from __future__ import annotations

import asyncio
import base64
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from click.testing import CliRunner

from core.cli.main import main
from core.cluster.etcd.snapshots import revision_of, taken_at
from core.cluster.spec.keyring import Key, Keyring, read_keys
from core.store.store import Store
from tests.simulator.admin_lab import AdminLab
from tests.simulator.lab import is_ready

SECRETS = "/api/v1/namespaces/default/secrets"
ON_MACHINE = "/etc/kubernetes/pki/encryption.yaml"


@dataclass(frozen=True)
class Scenario:
    """Environment lab of a home, deployed from `text`."""

    home: Path
    text: str

    def run(self, *words: object, answer: str = "no", status: int = 0) -> str:
        """Run a command and return all that it prints."""
        environ = {"GONDOLIER_HOME": str(self.home), "GONDOLIER_PASSPHRASE": "open sesame"}
        done = CliRunner().invoke(main, list(map(str, words)), input=f"{answer}\n", env=environ, catch_exceptions=False)
        assert done.exit_code == status, done.output
        return done.output

    def refused(self, *words: object) -> str:
        """Run a command that is refused, and leaves keys, snapshots and the cluster's values as they are."""
        before = self._kept()
        output = self.run(*words, status=4)
        assert self._kept() == before
        return output

    def _kept(self) -> tuple[dict[Path, bytes], Any]:
        paths = (path for name in ("keys", "snapshots") for path in (self.home / name).rglob("*"))
        with Store(self.home) as store:
            values = store.values.all("lab", "alpha") if store.environments.get("lab") else None
        return {path: path.read_bytes() for path in paths if path.is_file()}, values

    def apply(self, text: str) -> None:
        (self.home / "lab.yaml").write_text(text)
        self.run("apply", self.home / "lab.yaml")

    def with_lab(self, work: Callable[[AdminLab], Awaitable[Any]]) -> Any:
        async def inside() -> Any:
            with Store(self.home) as store:
                lab = AdminLab(self.home, store, self.text)
                try:
                    return await work(lab)
                finally:
                    await lab.close()

        return asyncio.run(inside())

    def ask(self, method: str, *arguments: Any) -> Any:
        """Call a method of the API's client."""

        async def work(lab: AdminLab) -> Any:
            async with await lab.api() as api:
                return await getattr(api, method)(*arguments)

        return self.with_lab(work)

    def make_secret(self, name: str) -> None:
        self.ask("create", SECRETS, {"metadata": {"name": name}, "stringData": {"name": name}})

    def secrets(self) -> set[str]:
        """What the Secrets of `make_secret` contain; fails if one cannot be decrypted."""
        return {base64.b64decode(secret["data"]["name"]).decode() for secret in self.ask("get", SECRETS)["items"]}

    @property
    def keyring(self) -> Keyring:
        return Keyring(self.home / "keys/lab/clusters/alpha")

    def keys_on_machine(self) -> list[Key]:
        async def read(lab: AdminLab) -> bytes | None:
            return await (await lab.link("kube-1")).read(ON_MACHINE)

        return [key for group in read_keys(self.with_lab(read), "kube-1") for key in group]

    def snapshots(self) -> list[Path]:
        """Those of the home, the oldest first."""
        return sorted((self.home / "snapshots/lab").iterdir(), key=lambda path: (taken_at(path), revision_of(path)))

    def assert_settled(self) -> None:
        """The cluster is ready, the plan is empty, and the API server has one key."""

        async def look(lab: AdminLab) -> None:
            assert (steps := await lab.plan()) == [], steps
            assert is_ready(await lab.component("alpha"))

        self.with_lab(look)
        assert self.keys_on_machine() == self.keyring.active[:1]
