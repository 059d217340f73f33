"""References between objects."""

from __future__ import annotations

from typing import Any

import msgspec
from hypothesis import given
from hypothesis import strategies as st

from core.api.objects import ClusterRef
from core.kube.objects.relations import Reference, ingress_uses, referenced_objects, references, selects_pod, uses
from core.kube.rows import IngressRow

_NAMES = st.text("abc-", min_size=1, max_size=6)
_LABELS = st.dictionaries(_NAMES, _NAMES, max_size=4)


def _pod(**spec: Any) -> dict[str, Any]:
    return {"metadata": {"name": "p", "namespace": "default"}, "spec": spec}


def test_a_pod_refers_to_its_volume_sources() -> None:
    projected = {"sources": [{"configMap": {"name": "c2"}}, {"secret": {"name": "s2"}}, {"serviceAccountToken": {}}]}
    volumes = [
        {"name": "a", "configMap": {"name": "c1"}},
        {"name": "b", "secret": {"secretName": "s1"}},
        {"name": "c", "persistentVolumeClaim": {"claimName": "v1"}},
        {"name": "d", "projected": projected},
        {"name": "e", "emptyDir": {}},
    ]
    referenced = {(reference.kind, reference.name) for reference in references(_pod(volumes=volumes))}
    wanted = {("ConfigMap", "c1"), ("ConfigMap", "c2"), ("Secret", "s1"), ("Secret", "s2")}
    assert referenced == wanted | {("PersistentVolumeClaim", "v1")}


def test_a_pod_refers_to_the_sources_of_its_variables() -> None:
    def container(name: str, kind: str) -> dict[str, Any]:
        of = {"name": "X", "valueFrom": {f"{kind}KeyRef": {"name": f"{name}-env", "key": "k"}}}
        return {
            "name": name,
            "envFrom": [{f"{kind}Ref": {"name": f"{name}-all"}}],
            "env": [{"name": "Y", "value": "z"}, of],
        }

    pod = _pod(containers=[container("main", "secret")], initContainers=[container("first", "configMap")])
    assert {(reference.kind, reference.name) for reference in references(pod)} == {
        ("Secret", "main-all"),
        ("Secret", "main-env"),
        ("ConfigMap", "first-all"),
        ("ConfigMap", "first-env"),
    }


def test_a_pod_refers_to_node_account_and_pull_secrets() -> None:
    pod = _pod(nodeName="kube-2", serviceAccountName="robot", imagePullSecrets=[{"name": "pull"}])
    assert Reference("Secret", "pull", "image pull") in references(pod)
    assert uses(pod, "Node", "kube-2")
    assert uses(pod, "ServiceAccount", "robot")
    assert not uses(pod, "Secret", "kube-2")
    targets = [
        (target.kind.kind, target.name, target.namespace)
        for target in referenced_objects(ClusterRef("lab", "alpha"), pod)
    ]
    assert targets == [("Node", "kube-2", ""), ("Secret", "pull", "default")]


@given(_LABELS, _LABELS)
def test_a_selector_needs_all_its_labels(selector: dict[str, str], labels: dict[str, str]) -> None:
    assert selects_pod(selector, labels | selector) is bool(selector)
    assert selects_pod(selector, labels) is (bool(selector) and selector.items() <= labels.items())


def test_an_ingress_uses_its_backends_and_certificates() -> None:
    rule = {"http": {"paths": [{"backend": {"service": {"name": "a"}}}, {"backend": {"resource": {"kind": "Bucket"}}}]}}
    default = {"service": {"name": "b"}}
    spec = {"rules": [rule, {"host": "empty"}], "defaultBackend": default, "tls": [{"secretName": "t"}]}
    ingress = msgspec.convert({"metadata": {"name": "i"}, "spec": spec}, IngressRow)
    assert all(ingress_uses(ingress, "Service", name) for name in "ab")
    assert not ingress_uses(ingress, "Service", "t")
    assert ingress_uses(ingress, "Secret", "t")
    assert not ingress_uses(ingress, "ConfigMap", "a")
