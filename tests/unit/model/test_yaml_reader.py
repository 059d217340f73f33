"""The YAML parser: values in documents and in Kubernetes objects, and common mistakes in typed or pasted text."""

from __future__ import annotations

import importlib
import json
import shutil
import subprocess
from typing import Any

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from core.model.document import DocumentError, dump, parse
from core.model.parsing import yaml_nodes
from core.model.parsing.yaml_reader import UnreadableYaml, read
from core.model.parsing.yaml_scalars import object_scalar
from core.model.parsing.yaml_writer import to_yaml
from tests.unit.model.samples import EXAMPLE


def manifests_of(text: str) -> Any:
    """What a document reads in the fields of a raw object."""
    component = f"  - kind: KubernetesManifest\n    name: raw\n    cluster: alpha\n    manifests:\n      - {text}\n"
    return parse(EXAMPLE + component).manifests("alpha")[0].manifests[0]


def refused(text: str) -> tuple[int, str, str]:
    with pytest.raises(DocumentError) as caught:
        parse(text)
    (problem,) = caught.value.problems
    return problem.line, problem.found, problem.allowed


WRITTEN = (
    *("no", "No", "off", "y", "YES", "on", "true", "True", "tRue", "null", "~", "Null", "nULL"),
    *("0400", "0o17", "08", "0x1F", "-0x1f", "0b101", "1_000", "00", "+10", "-9223372036854775808", "-0.5", ".5"),
    *("1e3", "1E3", "1.50", "1.", "1e-3", "22:30", "2026-01-01", "1.2.3", "5Gi", "500m", "1e", "+", "=", "1e400"),
)
"""Values without quotes that YAML readers differ on."""


@pytest.mark.skipif(shutil.which("kubectl") is None, reason="needs kubectl")
def test_values_of_an_object_are_what_kubectl_reads() -> None:
    fields = "".join(f"  f{number}: {text}\n" for number, text in enumerate(WRITTEN))
    manifest = "apiVersion: example.org/v1\nkind: Widget\nmetadata: {name: a}\nspec:\n" + fields
    command = ["kubectl", "label", "--local", "-f", "-", "-o", "json", "a=b"]
    done = subprocess.run(command, input=manifest, capture_output=True, text=True, check=True)
    by_kubectl = {text: json.loads(done.stdout)["spec"][f"f{number}"] for number, text in enumerate(WRITTEN)}

    by_us = {text: object_scalar(text, ("spec", "f")) for text in WRITTEN}

    assert json.dumps(by_us) == json.dumps(by_kubectl)


def test_raw_objects_have_kubectls_values_and_texts_where_kubernetes_takes_texts_only() -> None:
    objects = manifests_of(
        "{apiVersion: v1, kind: ConfigMap, metadata: {name: a, labels: {old: no}}, data: {start: 0022, on: yes},"
        " spec: {defaultMode: 0400, hostNetwork: no, args: [on, 0x1F], env: [{name: A, value: off}], y: 1e3}}"
    )

    assert objects["metadata"]["labels"] == {"old": "no"}
    assert objects["data"] == {"start": "0022", "on": "yes"}
    assert objects["spec"] == {
        "defaultMode": 256,
        "hostNetwork": False,
        "args": ["on", "0x1F"],
        "env": [{"name": "A", "value": "off"}],
        "y": 1000,
    }


@given(st.sampled_from(WRITTEN) | st.text(st.sampled_from("01._+-eExoyn:"), max_size=5))
def test_a_written_text_is_read_as_text_by_all_parsers(text: str) -> None:
    dumped = to_yaml({"a": [text]})

    assert read(dumped).data == read(dumped, object_scalar).data == {"a": [text]}


def test_a_stored_document_keeps_the_texts_of_its_objects() -> None:
    component = '  - {kind: KubernetesManifest, name: raw, cluster: alpha, manifests: [{apiVersion: v1, kind: "y", '
    environment = parse(EXAMPLE + component + 'metadata: {name: "0400"}, spec: {a: "1e3", b: "no"}}]}\n')

    assert parse(dump(environment)) == environment


def test_merge_keys_add_fields_and_explicit_fields_win() -> None:
    text = "a: &a {x: 1, y: 1}\nb: &b {y: 2, z: 2}\nc: {<<: [*a, *b], x: 3}\nd: {<<: *a}\n"

    assert read(text).data["c"] == {"x": 3, "y": 1, "z": 2}
    assert read(text).data["d"] == {"x": 1, "y": 1}


def test_a_merge_key_without_a_mapping_is_a_mistake_with_its_line() -> None:
    (mistake,) = read("a: 1\nb: {<<: [1]}\n").mistakes

    assert (mistake.line, mistake.found) == (2, "`<<` without a mapping")


def test_a_number_that_is_not_finite_is_a_mistake() -> None:
    text = f"a: {'9' * 400}.0\nb: {'9' * 5000}\n"
    tree = read(text)

    assert [(problem.line, problem.found) for problem in tree.mistakes] == [(1, "a number that is not finite")]
    assert tree.data["b"] == "9" * 5000
    assert read("a: .inf", object_scalar).mistakes[0].found == "a number that is not finite"


def test_json_with_tabs_and_surrogate_pairs_is_accepted() -> None:
    data = {"name": "Grüße 🎉", "path": "C:\\ud83c\\udf89"}

    assert read(json.dumps(data, indent="\t")).data == data


@pytest.mark.parametrize(
    "old, new", [("lab\n", "lab\t\n"), ("version: ", "version:\t"), ("{kind: nspawn} ", "{kind: nspawn}\t")]
)
def test_tabs_that_indent_nothing_are_read_as_spaces(old: str, new: str) -> None:
    assert old in EXAMPLE
    assert parse(EXAMPLE.replace(old, new)) == parse(EXAMPLE)


LOOK_ALIKES = [
    ("  - kind: KubernetesPod", "\u00a0 - kind: KubernetesPod", 10, "no-break space, U+00A0) in column 1", "space"),
    ("    cluster: alpha", "    cluster:\u00a0alpha", 12, "no-break space, U+00A0) in column 13", "space"),
    ("  - kind: KubernetesPod", "  – kind: KubernetesPod", 10, "`–` (en dash, U+2013) in column 3", "`-` before"),
    ("  - kind: KubernetesPod", "  • kind: KubernetesPod", 10, "`•` (bullet, U+2022) in column 3", "`-` before"),
    ('"1.36"', "“1.36”", 6, "`“` (left double quotation mark, U+201C) in column 14", "straight quotes"),
    ("name: alpha", "name: ‘alpha’", 5, "`‘` (left single quotation mark, U+2018) in column 11", "straight quotes"),
]


@pytest.mark.parametrize(("old", "new", "line", "expected", "allowed"), LOOK_ALIKES)
def test_a_look_alike_character_is_reported_with_its_column(
    old: str, new: str, line: int, expected: str, allowed: str
) -> None:
    assert old in EXAMPLE

    where, message, fix = refused(EXAMPLE.replace(old, new, 1))

    assert where == line
    assert expected in message
    assert allowed in fix


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        ("name: alpha", "name: аlpha", '"аlpha" with `а` (cyrillic small letter a, U+0430)'),
        ("environment: lab", "environment: ｌab", '"ｌab" with `ｌ` (fullwidth latin small letter l, U+FF4C)'),
        ("kind: KubernetesPod", "kind: КubernetesPod", '"КubernetesPod" with `К` (cyrillic capital letter ka, U+041A)'),
    ],
)
def test_a_letter_of_another_alphabet_is_named(old: str, new: str, expected: str) -> None:
    with pytest.raises(DocumentError) as caught:
        parse(EXAMPLE.replace(old, new))
    assert expected in [problem.found for problem in caught.value.problems]


def test_a_comment_is_not_blamed_for_the_line_below() -> None:
    assert refused("# 集群，\u00a0{{ name }}: “a”\nenvironment: [a\n")[1].startswith("a `[` or `{` that is not closed")


def test_unusual_characters_are_kept_where_they_may_be_intended() -> None:
    environment = parse(EXAMPLE.replace("name: site,", "name: site, env: {A: “a” – b},"))

    assert environment.pods()[0].applications[0].env == {"A": "“a” – b"}


WRAPPED = [
    (f"```yaml\n{EXAMPLE}```\n", 1, "a line of Markdown"),
    (EXAMPLE.replace("name: alpha", "name: {{ cluster }}"), 5, "a template placeholder"),
    ('{"environment": "lab",\n// the provider: ours\n"provider": {}}', 2, "a comment in another language"),
    ('// exported\n{\n  "environment": "lab"\n}', 1, "a comment in another language"),
    (EXAMPLE.replace("    replicas: 2\n", "<<<<<<< mine\n    replicas: 2\n=======\n"), 13, "a git conflict marker"),
]


@pytest.mark.parametrize(("text", "line", "expected"), WRAPPED)
def test_foreign_lines_are_reported(text: str, line: int, expected: str) -> None:
    where, message, _ = refused(text)

    assert (where, message.startswith(expected)) == (line, True)


FOREIGN = [
    ("apiVersion: v1\nkind: Config\nclusters: []\nusers: []\n", "a kubeconfig"),
    ("services: {web: {image: nginx}}\n", "a Compose file"),
    ("apiVersion: v1\nkind: Pod\n---\napiVersion: v1\nkind: Pod\n", "a Kubernetes object"),
    ('{"?": {"type": "io.murano.Environment"}, "name": "a"}', "a Murano model"),
    ("heat_template_version: 2018-08-31\nresources: {}\n", "a Heat template"),
    ("clouds: {mycloud: {}}\n", "a clouds.yaml"),
    ("id: a\ntitle: A\ncategory: Own\n", "a catalogue entry"),
    ("- hosts: all\n  tasks: []\n", "an Ansible playbook"),
]


@pytest.mark.parametrize(("text", "expected"), FOREIGN)
def test_files_of_other_programs_are_recognised(text: str, expected: str) -> None:
    _, message, allowed = refused(text)

    assert message == expected
    assert allowed.startswith("a document with environment, provider, components")


def test_the_result_is_the_same_without_libyaml(monkeypatch: pytest.MonkeyPatch) -> None:
    def read_again(text: str) -> str:
        try:
            return str(yaml_nodes.compose(text)[0])
        except UnreadableYaml as error:
            return str(error.mistake)

    texts = (EXAMPLE, 'a: "\\ud83c"', 'a: "\\UFFFFFFFF"', "a: [", "a: 'b", "a:\n  - b\n c: d\n", "a: \x07")
    with_it = [read_again(text) for text in texts]
    with monkeypatch.context() as without:
        without.delattr(yaml, "CBaseLoader")
        importlib.reload(yaml_nodes)
        assert vars(yaml_nodes)["Parser"].__module__ == "core.model.parsing.yaml_fallback"
        without_libyaml = [read_again(text) for text in texts]
    importlib.reload(yaml_nodes)
    assert without_libyaml == with_it
