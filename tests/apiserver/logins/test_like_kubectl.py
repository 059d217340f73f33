"""Generated kubeconfigs mean here what they mean to the real kubectl: what it shows, sends, and tells a plug-in.

GONDOLIER_KUBECONFIG_SEEDS=FIRST-LAST tries other kubeconfigs.
"""

from __future__ import annotations

import asyncio
import base64
import json
import os
import subprocess
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from core.api.objects import ClusterRef
from core.kube.client.contexts import ContextFiles, KubeContext
from core.kube.client.login import Logins
from core.operations.contexts import ContextConnections
from core.support.errors import Trouble
from tests.apiserver.logins.generated import Generator
from tests.apiserver.logins.witness import Witness, witnessing
from tests.mirror.build import programs_of

_FIRST, _LAST = map(int, os.environ.get("GONDOLIER_KUBECONFIG_SEEDS", "1-60").split("-"))
_PATHS = ("certificate-authority", "client-certificate", "client-key", "tokenFile", "command")
_IMPERSONATION = ("as", "as-uid", "as-groups", "as-user-extra")


@pytest.fixture(scope="module")
def witness(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Witness]:
    with witnessing(tmp_path_factory.mktemp("witness")) as started:
        yield started


@pytest.fixture(autouse=True)
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A home whose password for all other servers kubectl does not send."""
    program()  # It is looked for in the real home.
    (tmp_path / ".netrc").write_text("default login me password private\n")
    (tmp_path / ".netrc").chmod(0o600)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("PLUGIN_RECORD", str(tmp_path / "record"))


@cache
def program() -> Path:
    return programs_of("kubernetes") / "kubectl"


def kubectl(*words: str) -> subprocess.CompletedProcess[bytes]:
    command = [str(program()), *words]
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, check=False)


def comparable(value: Any, name: str = "") -> Any:
    """Without what kubectl leaves out or adds when it prints; paths are compared by what is sent."""
    if isinstance(value, dict):
        fields = {key: comparable(item, key) for key, item in value.items()}
        default = ("interactiveMode", "IfAvailable")
        return {key: item for key, item in fields.items() if item and (key, item) != default}
    if isinstance(value, list):
        items = [comparable(item) for item in value]
        return sorted(items, key=lambda item: item["name"]) if name == "extensions" else items
    if name.endswith("-data"):
        return base64.b64decode(value)
    if name == "server" and "://" not in value:
        return f"http://{value}"
    return Path(value).name if name in _PATHS else value


def viewed(view: dict[str, Any]) -> dict[str, Any]:
    """The contexts in the output of `kubectl config view`."""
    clusters, users = ({entry["name"]: entry[part] for entry in view[f"{part}s"]} for part in ("cluster", "user"))
    contexts = {}
    for entry in view["contexts"]:
        names = entry["context"]
        cluster, user = clusters[names["cluster"]], users[names["user"]]
        if not cluster["server"].startswith("https://"):
            user = {name: user.get(name) for name in _IMPERSONATION}
        contexts[entry["name"]] = comparable({"names": names, "cluster": cluster, "user": user})
    return contexts


def read(context: KubeContext) -> Any:
    names = {"cluster": context.cluster_name, "user": context.user_name, "namespace": context.namespace}
    return comparable({"names": names, "cluster": context.cluster, "user": context.user})


def plugin_record(path: Path) -> object:
    """What a plug-in was given, None if none ran."""
    if not path.exists():
        return None
    info, *words = path.read_text(encoding="utf-8").split("\0")
    path.unlink()
    return json.loads(info), words


async def ask_version(name: str) -> str:
    """Why the request failed, "" if it did not."""
    connections = ContextConnections(ContextFiles())
    try:
        await (await connections.client(ClusterRef.of_context(name))).cluster.fetch("/version")
    except Trouble as trouble:
        return str(trouble)
    finally:
        await connections.close()
    return ""


@pytest.mark.parametrize("seed", range(_FIRST, _LAST + 1))
def test_a_kubeconfig_means_what_it_means_to_kubectl(
    seed: int, witness: Witness, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("KUBECONFIG", os.pathsep.join(map(str, Generator(seed, tmp_path, witness).write())))
    shown, contexts = kubectl("config", "view", "--raw", "-o", "json"), ContextFiles().read()
    assert (shown.stderr, contexts.errors) == (b"", ())
    view = json.loads(shown.stdout)
    assert contexts.current == view["current-context"]
    assert {name: read(context) for name, context in contexts.by_name.items()} == viewed(view)
    for name, context in contexts.by_name.items():
        # A login is shared by the contexts of one process.
        monkeypatch.setattr("core.kube.client.session.LOGINS", Logins())
        theirs = kubectl("version", f"--context={name}")
        sent, told = witness.take(), plugin_record(tmp_path / "record")
        failure = asyncio.run(ask_version(name))
        ours = witness.take(), plugin_record(tmp_path / "record")
        if theirs.returncode and context.server.startswith("http://") and b"error: " in theirs.stderr and not sent:
            # kubectl also checks the credentials that it does not send.
            assert not any("authorization" in request for request in ours[0])
            continue
        assert bool(failure) == bool(theirs.returncode), (failure, theirs.stderr)
        assert ours == (sent, told), theirs.stderr
