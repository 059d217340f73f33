"""Kubeconfigs are merged, and their paths resolved, as kubectl does it."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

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
    assert "line 2: found a symbol where a value belongs" in contexts.errors[1]


def test_incomplete_contexts_say_why(tmp_path: Path) -> None:
    text = "contexts: [{name: a, context: {cluster: gone}}, {name: 7, context: null}, {name: null}]\nclusters: null"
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


@pytest.mark.parametrize("ending", ["---\n", "...\n", "---\n" + config("second", current="second")])
def test_only_the_first_document_is_read(tmp_path: Path, ending: str) -> None:
    contexts = read_contexts([write(tmp_path / "config", config("prod", current="prod") + ending)])
    assert ([*contexts.by_name], contexts.current, contexts.errors) == (["prod"], "prod", ())


@pytest.mark.parametrize("text", ["10:30", "2026-01-01T10:00:00Z", "2026-13-01", "=", "0644", "1.10", "no"])
def test_names_and_arguments_are_taken_as_they_are_written(tmp_path: Path, text: str) -> None:
    user = f"{{exec: {{apiVersion: v1, command: login, args: [ {text} ]}}}}"
    context = read_contexts([write(tmp_path / "config", config(f"{text} ", user=user))]).by_name[text]
    assert (context.trouble, context.user["exec"]["args"]) == ("", [text])


_BOMB = "a0: &a0 [x, x]\n" + "".join(f"a{level + 1}: &a{level + 1} [*a{level}, *a{level}]\n" for level in range(50))


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        ("contexts: 3", "line 1: found a single value as `contexts`; allowed: a list"),
        ("contexts:\n- prod", "line 2: found a single value as an item of `contexts`; allowed: a mapping"),
        ("users: [{name: u, user: {token: [s3cret]}}]", "found a list as `token`; allowed: a single value"),
        ("clusters: [{cluster: {insecure-skip-tls-verify: 'false'}}]", "allowed: true or false, without quotes"),
        ("contexts: [{name: a}, {name: a}]", "two contexts have the name 'a'"),
        ("apiVersion: v1\nkind: Pod", "not a kubeconfig, but a Pod"),
        ("users:\n\t- name: s3cret", "line 2: found a tab where a line begins"),
        ("users:\n- name: u\n\u00a0\u00a0user: {token: s3cret}", "line 3: found a character that looks like a space"),
        ("current-context:\u00a0prod", "line 1: found a character that looks like a space"),
        ("```yaml\n" + config("prod") + "```\n", "line 1: found a line of Markdown"),
        ("[" * 100_000, "at most 64 levels"),
        ("users: [&u {<<: *u}]", "an alias that contains itself"),
        (_BOMB + "clusters: [{cluster: {extensions: [{extension: *a50}]}}]", "aliases that expand to too many values"),
    ],
    ids=lambda text: text[:20],
)
def test_a_file_that_cannot_be_read_is_named_with_the_cause(tmp_path: Path, text: str, cause: str) -> None:
    (error,) = read_contexts([write(tmp_path / "config", text)]).errors
    assert error.startswith(f"{tmp_path}/config: ")
    assert cause in error
    assert "s3cret" not in error


@pytest.mark.parametrize(
    ("user", "fault"),
    [
        ("{token: t, username: kim}", "both a token and a password"),
        ("{token: t, as-groups: [viewers]}", "`as-groups` without `as`"),
        ("{exec: {command: a}, auth-provider: {name: oidc}}", "both `exec` and `auth-provider`"),
        ("{exec: {apiVersion: v1}}", "`exec` without `command`"),
        ("{exec: {apiVersion: v1, command: a, env: [{value: b}]}}", "a variable without a name"),
        ("{exec: {apiVersion: v1, command: a, interactiveMode: never}}", "an `interactiveMode` other than"),
        ("{auth-provider: {name: gcp}}", "the `auth-provider` 'gcp', now replaced by the plug-in gke-gcloud-auth"),
    ],
)
def test_a_user_whom_kubectl_refuses_is_not_guessed_at(tmp_path: Path, user: str, fault: str) -> None:
    context = read_contexts([write(tmp_path / "config", config("prod", user=user))]).by_name["prod"]
    assert f"names the user 'prod', who has {fault}" in context.trouble


@pytest.mark.parametrize("server", ["http://prod:8080", "prod:8080"])
def test_a_server_without_tls_gets_no_credentials(tmp_path: Path, server: str) -> None:
    text = config("prod", server=server, user="{token: t, as: kim}")
    context = read_contexts([write(tmp_path / "config", text)]).by_name["prod"]
    assert (context.server, context.user) == ("http://prod:8080", {"as": "kim"})


def test_thousands_of_contexts_are_read(tmp_path: Path) -> None:
    line = "- {{name: c{0}, {1}: {{cluster: c{0}, user: c{0}, server: 'https://c{0}', token: {2}}}}}\n"
    parts = ("cluster", "user", "context")
    text = "".join(f"{part}s:\n" + "".join(line.format(n, part, "t" * 400) for n in range(3000)) for part in parts)
    contexts = read_contexts([write(tmp_path / "config", text)])
    assert (len(contexts.by_name), contexts.errors) == (3000, ())
