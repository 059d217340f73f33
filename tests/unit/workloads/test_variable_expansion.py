"""`$(NAME)` stands for a variable of the container and all else arrives as written, in a cluster and with Docker."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from core.model.schema.container import Application
from core.model.schema.pod import KubernetesPod
from core.simulator.kubernetes.kubelet.variables import expand
from core.store.vault import MarkedSecret
from core.support.errors import Refusal
from core.workloads.docker import labels
from core.workloads.docker.configuration import Placement, container_configuration
from core.workloads.pods.rendering import workload_manifest
from core.workloads.variables import Value

Seen = tuple[dict[str, str], str, str, str]
"""A container's variables, its argument, and the commands of its two probes."""

LINKS = {"KUBERNETES_SERVICE_HOST": "10.96.0.1"}
TEXTS = st.lists(
    st.sampled_from(["$", "$$", "(", ")", "$(", "A", "B", "$(A)", "$(B)", "$(X)", " ", "ü"]), max_size=8
).map("".join)


def kubelet_expand(text: str, variables: Mapping[str, str]) -> str:
    """The kubelet's loop, cursor by cursor (kubernetes, third_party/forked/golang/expansion/expand.go)."""
    output, cursor = "", 0
    while cursor < len(text):
        following = text[cursor + 1 : cursor + 2]
        if text[cursor] != "$" or not following:
            output, cursor = output + text[cursor], cursor + 1
        elif following == "(" and (closer := text.find(")", cursor)) > 0:
            name = text[cursor + 2 : closer]
            output, cursor = output + variables.get(name, f"$({name})"), closer + 1
        else:
            output, cursor = output + ("$" if following == "$" else f"${following}"), cursor + 2
    return output


def _application(word: str, argument: str | None = None) -> Application:
    probe = {"kind": "command", "command": [word]}
    fields = {"command": [word if argument is None else argument], "probe": probe, "liveness": probe}
    return Application.model_validate({"name": "app", "image": "app"} | fields)


def _container(application: Application, values: Mapping[str, Value]) -> Any:
    manifest = workload_manifest(KubernetesPod(name="pod", applications=(application,)), {"app": values}) or {}
    return manifest["spec"]["template"]["spec"]["containers"][0]


def in_cluster(application: Application, values: Mapping[str, Value]) -> Seen:
    container, variables = _container(application, values), dict[str, str]()
    for variable in container["env"]:
        value = values[variable["name"]]
        secret = value.text if isinstance(value, MarkedSecret) else None
        variables[variable["name"]] = secret or kubelet_expand(variable["value"], LINKS | variables)
    static = {variable["name"]: variable.get("value", "") for variable in container["env"]}
    ready, live = (
        kubelet_expand(container[probe]["exec"]["command"][0], static) for probe in ("readinessProbe", "livenessProbe")
    )
    return variables, kubelet_expand(container["args"][0], LINKS | variables), ready, live


def with_docker(application: Application, values: Mapping[str, Value]) -> Seen:
    body = container_configuration(labels.Owner("lab", "box"), application, values, Placement("10.0.0.2", {}))
    variables = dict(variable.split("=", 1) for variable in body["Env"])
    live = json.loads(body["Labels"][labels.LIVENESS])["command"][0]
    return variables, body["Cmd"][0], body["Healthcheck"]["Test"][1], live


@settings(max_examples=300)
@given(TEXTS)
def test_the_simulated_kubelet_expands_as_the_real_one(text: str) -> None:
    assert expand(text, {"A": "$(B)", "B": "$$"}) == kubelet_expand(text, {"A": "$(B)", "B": "$$"})


@settings(max_examples=300)
@given(
    TEXTS.filter(lambda text: "$(A)" not in text and "$(B)" not in text),
    TEXTS.filter(lambda text: "$(A)" not in text),
    TEXTS,
)
def test_only_references_are_replaced(b: str, a: str, word: str) -> None:
    def replaced(text: str, name: str, value: str) -> str:
        return text.replace(f"$({name})", value)

    variables = {"A": replaced(a, "B", b), "B": b}
    expected = variables["A"].join(replaced(part, "B", b) for part in word.split("$(A)"))
    for seen in (in_cluster, with_docker):
        assert seen(_application(word), {"A": a, "B": b}) == (variables, expected, expected, expected)


@given(TEXTS, TEXTS, TEXTS)
def test_a_cluster_and_docker_agree_also_about_circular_references(a: str, b: str, word: str) -> None:
    assert in_cluster(_application(word), {"A": a, "B": b}) == with_docker(_application(word), {"A": a, "B": b})


@pytest.mark.parametrize(
    "text", ["plain", "5 $", '"$HOME" ${HOME}', "$(A) and $(date +%s)", "$(KUBERNETES_SERVICE_HOST)"]
)
def test_a_text_that_always_arrived_rightly_restarts_nothing(text: str) -> None:
    container = _container(_application("true", text), {"Z": text, "A": "a"})
    assert (container["args"], container["env"]) == (
        [text],
        [{"name": "A", "value": "a"}, {"name": "Z", "value": text}],
    )


def test_a_dollar_before_a_letter_of_several_bytes_is_escaped() -> None:
    """Kubelets up to 1.33 at least, which an existing cluster may have, take only the first byte of that letter."""
    container = _container(_application("pa$ßwort"), {"A": "pa$ßwort"})
    words = [container["args"][0], container["env"][0]["value"], container["readinessProbe"]["exec"]["command"][0]]
    assert words == ["pa$$ßwort"] * 3


def test_a_secret_goes_into_other_variables_but_into_no_probe() -> None:
    values: dict[str, Value] = {"DSN": "db://me:$(PASSWORD)@db", "PASSWORD": MarkedSecret("pa$$(DSN)", "mark")}
    variables = {"DSN": "db://me:pa$$(DSN)@db", "PASSWORD": "pa$$(DSN)"}
    for seen in (in_cluster, with_docker):
        assert seen(_application("$(DSN) $(PASSWORD)", "run"), values) == (
            variables,
            "run",
            *["$(DSN) $(PASSWORD)"] * 2,
        )
    with pytest.raises(Refusal, match="the arguments refer to the secret variable DSN"):
        with_docker(_application("$(DSN)"), values)
