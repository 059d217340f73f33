"""Kubeconfigs are merged, and their paths resolved, as kubectl does it."""

from __future__ import annotations

import os
from pathlib import Path

from core.kube.client.contexts import ContextFiles, kubeconfig_paths, read_contexts


def config(name: str, *, current: str = "", server: str = "", user: str = "{}", context: str = "") -> str:
    """A kubeconfig with one context, cluster and user of this name."""
    return f"""
current-context: "{current}"
clusters: [{{name: {name}, cluster: {{server: "{server or f"https://{name}:6443"}", certificate-authority: ca.crt}}}}]
users: [{{name: {name}, user: {user}}}]
contexts: [{{name: {name}, context: {{cluster: {name}, user: {name}{context}}}}}]
"""


def write(path: Path, text: str) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8")
    return path


def test_the_first_file_wins(tmp_path: Path) -> None:
    first_file = write(tmp_path / "one", config("prod") + "preferences: {}\n")
    two = write(tmp_path / "two", config("prod", current="test", server="https://other:6443"))
    three = write(tmp_path / "three", config("test", current="prod", context=", namespace: shop"))
    contexts = read_contexts([first_file, tmp_path / "absent", two, three])
    assert contexts.current == "test"
    assert [(context.name, context.server, context.namespace) for context in contexts.by_name.values()] == [
        ("prod", "https://prod:6443", ""),
        ("test", "https://test:6443", "shop"),
    ]
    assert contexts.errors == ()


def test_paths_start_at_their_file(tmp_path: Path) -> None:
    user = "{client-certificate: me/tls.crt, client-key: /keys/tls.key, exec: {command: ./login, args: [a]}}"
    context = read_contexts([write(tmp_path / "sub" / "config", config("prod", user=user))]).by_name["prod"]
    assert context.cluster["certificate-authority"] == f"{tmp_path}/sub/ca.crt"
    assert context.user["client-certificate"] == f"{tmp_path}/sub/me/tls.crt"
    assert context.user["client-key"] == "/keys/tls.key"
    assert Path(context.user["exec"]["command"]) == tmp_path / "sub" / "login"
    in_path = read_contexts([write(tmp_path / "c", config("prod", user="{exec: {command: aws}}"))]).by_name["prod"]
    assert in_path.user["exec"]["command"] == "aws"


def test_files_as_people_save_them(tmp_path: Path) -> None:
    text = config("größe", current="größe")
    (tmp_path / "utf-16").write_bytes(text.replace("\n", "\r\n").encode("utf-16"))
    assert read_contexts([tmp_path / "utf-16"]).current == "größe"
    write(tmp_path / "empty", "")
    write(tmp_path / "list", "- a\n- b\n")
    write(tmp_path / "broken", "contexts: [\n")
    (tmp_path / "directory").mkdir()
    names = ["empty", "list", "broken", "directory", "utf-16"]
    contexts = read_contexts([tmp_path / name for name in names])
    assert [*contexts.by_name] == ["größe"]
    assert [error.removeprefix(f"{tmp_path}/").partition(":")[0] for error in contexts.errors] == names[1:4]
    assert "not valid YAML in line 2" in contexts.errors[1]


def test_incomplete_contexts_say_why(tmp_path: Path) -> None:
    text = (
        'contexts: [{name: a, context: {cluster: gone}}, {name: 7, context: null}, {name: null}, "x"]\nclusters: null'
    )
    contexts = read_contexts([write(tmp_path / "config", text)])
    assert [*contexts.by_name] == ["a", "7"]
    assert "names the cluster 'gone', which has no server" in contexts.by_name["a"].trouble


def test_where_kubeconfigs_are(tmp_path: Path) -> None:
    named = {"KUBECONFIG": os.pathsep.join(["/a", "", "/b", "/a"]), "HOME": "/home/me"}
    assert kubeconfig_paths(named) == [Path("/a"), Path("/b")]
    assert kubeconfig_paths({"HOME": "/home/me"}) == [Path("/home/me/.kube/config")]


def test_a_changed_file_is_read_again(tmp_path: Path) -> None:
    path = write(tmp_path / "config", config("prod"))
    files = ContextFiles({"KUBECONFIG": str(path)})
    first = files.read()
    assert files.read() is first
    write(path, config("staging"))
    assert [*files.read().by_name] == ["staging"]
    path.unlink()
    assert files.read().by_name == {}
