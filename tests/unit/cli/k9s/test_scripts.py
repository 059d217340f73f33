"""The command lines of converted plug-ins, run by a real shell."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from core.cli.k9s.scripts import Variables, command_line


def test_only_the_variables_of_k9s_are_replaced() -> None:
    assert shell(command_line(["sh", "-c", "echo $NAME \"it's\" | cut -d' ' -f1"]), NAME="a") == "a\n"
    assert shell(command_line(["echo", "$NAME $1 ${HOME}"]), NAME="a") == "a $1 ${HOME}\n"
    assert shell(command_line(["echo", "--name=$NAME"]), NAME="a  b") == "--name=a  b\n"


def shell(line: str, **variables: str) -> str:
    return subprocess.run(["sh", "-c", line], capture_output=True, text=True, env=variables, check=True).stdout


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("$name ${Namespace}x", "web shopx"),
        ("$CLUSTER $USER", "east ada"),
        ("$COL-UP-TO-DATE/${COL-LAST SEEN}/$col-revision-1", "3/5m/7-1"),
        ("$!COL-SUSPEND $!INPUT_DRY-RUN", "false true"),
        ("$INPUT_SIZE-$NAME $input_dry-run", "1Gi-web false"),
    ],
)
@pytest.mark.parametrize("form", [None, "echo {}", 'echo "{}"', "echo '{}'", "cat <<END\n{}\nEND"])
def test_variables_are_replaced_as_in_k9s_wherever_they_stand(text: str, expected: str, form: str | None) -> None:
    words = ["echo", text] if form is None else ["sh", "-c", form.format(text)]
    values = {"NAME": "web", "NAMESPACE": "shop", "KUBE_CLUSTER": "east", "KUBE_USER": "ada", "COL_SUSPEND": "true"}
    values |= {"COL_UP_TO_DATE": "3", "COL_LAST_SEEN": "5m", "COL_REVISION": "7"}
    line = command_line(words, Variables(own=("INPUT_SIZE", "INPUT_DRY_RUN")))
    assert shell(line, **values, INPUT_SIZE="1Gi", INPUT_DRY_RUN="false") == f"{expected}\n"


def test_the_variables_of_a_script_stay_its_own() -> None:
    script = "pod=a; container=b; NAME_2=c; INPUT_FILE=d; echo $pod $container $NAME_2 $INPUT_FILE-x"
    assert shell(command_line(["sh", "-c", script]), POD="no", CONTAINER="no") == "a b c d-x\n"


@pytest.mark.parametrize(("typed", "words"), [("two words", "1"), ("", "0")])
def test_an_input_is_one_word_or_none(typed: str, words: str) -> None:
    line = command_line(["sh", "-c", "set -- $INPUT_A; echo $#"], Variables(own=("INPUT_A",)))
    assert shell(line, INPUT_A=typed) == f"{words}\n"


@pytest.mark.parametrize(("kind", "expected"), [("persistentvolumes", "[-]"), ("nodes", "[]")])
def test_outside_namespaces_a_script_gets_what_k9s_gives_it(kind: str, expected: str) -> None:
    line = command_line(["sh", "-c", 'echo "[$NAMESPACE]"'], any_kind=True)
    assert shell(line, KIND=kind, NAMESPACE="") == f"{expected}\n"


@pytest.mark.parametrize(("written", "variable"), [("$COL-NOTE", "COL_NOTE"), ("$filter", "FILTER"), ("$name", "NAME")])
def test_all_text_from_the_cluster_is_checked_before_it_is_evaluated(written: str, variable: str) -> None:
    with pytest.raises(subprocess.CalledProcessError) as refused:
        shell(command_line(["sh", "-c", f"eval echo {written}"]), **{variable: "a; echo b"})
    assert "not run" in refused.value.stdout


NAMES = ["$(touch MARK)", "`touch MARK`", "a;touch MARK", "a';touch MARK;'", 'a";touch MARK;"']


@pytest.mark.parametrize(
    "script",
    [
        'echo "$NAME"',
        "echo ${NAME}",
        "echo '$NAME'",
        "# it's a comment\necho \"$(echo '$NAME')\"",
        ": \"it's\"; cat <<END\n$NAME\nEND\n: '$NAME'",
    ],
)
def test_a_script_gets_the_name_as_data(script: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    line = command_line(["/bin/sh", "-ec", script])
    assert [shell(line, NAME=name) for name in NAMES] == [f"{name}\n" for name in NAMES]
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(
    "words", [["sh", "-c", 'sh -c "echo $NAME"'], ["sh", "-c", "eval echo $NAME"], ["env", "sh", "-c", "echo $NAME"]]
)
def test_what_evaluates_text_again_runs_only_for_plain_names(
    words: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    assert shell(command_line(words), NAME="system:web-1.a") == "system:web-1.a\n"
    for name in NAMES:
        with pytest.raises(subprocess.CalledProcessError) as refused:
            shell(command_line(words), NAME=name)
        assert "not run" in refused.value.stdout
    assert not list(tmp_path.iterdir())


def test_a_variable_that_no_shell_would_replace_is_refused() -> None:
    with pytest.raises(ValueError, match="quoted here-document"):
        command_line(["sh", "-c", "cat <<'END'\n$NAME\nEND"])
