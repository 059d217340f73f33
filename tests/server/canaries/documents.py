"""The document that has a canary in every place, and documents that try to print or send them."""

from __future__ import annotations

import json
from collections.abc import Mapping

from tests.server.bodies import CLUSTER, Files, Part, body, chart, config_map, in_cluster, secret
from tests.server.canaries.birds import canary

_URLS = ("env:WEBHOOK", "env:HEARTBEAT")
SENT = (
    *("env:POD", "file:/sent/pod", "env:PARAMETER", "env:CONTAINER", "env:VALUE", "env:CHART_LOGIN"),
    *("env:REGISTRY", "env:LOGIN", "env:MIRROR", "env:ACME", "file:/sent/ca", "env:MACHINE_FILE", "env:SUDO"),
    *("env:DNS", "env:POD_FILE", "env:CONTAINER_FILE", *_URLS),
)
"""The secrets that are sent to the server; no machine of the simulator needs that for `sudo`."""

WRITTEN = (
    *("inline Secret", "Secret in a file", "inline value", "value in a file", "custom object"),
    *("variable", "argument", "file of a container", "file of a machine", "former Secret", "draft"),
    "file with a mode",
)
"""The secrets in documents and their files."""

_DEFINITION = {
    "apiVersion": "apiextensions.k8s.io/v1",
    "kind": "CustomResourceDefinition",
    "metadata": {"name": "doors.example.org"},
    "spec": {
        "group": "example.org",
        "scope": "Namespaced",
        "names": {"kind": "Door", "plural": "doors"},
        "versions": [
            {
                "name": "v1",
                "served": True,
                "storage": True,
                "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}},
            }
        ],
    },
}

_GENERATED = """\
{{- $former := lookup "v1" "Secret" "default" "generated" }}
apiVersion: v1
kind: Secret
metadata: {name: generated}
data: {word: {{ if $former }}{{ $former.data.word }}{{ else }}{{ randAlphaNum 24 | b64enc }}{{ end }}}"""

_DOOR = """\
apiVersion: example.org/v1
kind: Door
metadata: {name: shop}
spec: {opens: {{ .Values | toJson | b64enc | quote }}, knock: {{ .Values.door | lower | quote }}}"""
"""Viewers cannot read this kind, so Helm's record has secrets here that the cluster does not show them."""

_ALL_SECRETS = 'lookup "v1" "Secret" "" "" | toJson'
_EVERYTHING = f'print (.Values | toJson) ({_ALL_SECRETS}) (lookup "example.org/v1" "Door" "" "" | toJson)'


def reference(name: str) -> Part:
    kind, _, place = name.partition(":")
    return {kind: place}


def value(name: str) -> Part:
    return {"kind": "secret", **reference(name)}


class Documents:
    """Those of one environment; `source` is the URL of the chart repositories, and `ca` a certificate."""

    def __init__(self, name: str, source: str, ca: str) -> None:
        self.name, self._source = name, source
        self.canaries = {place: canary(name, place) for place in (*SENT, *WRITTEN)}
        key = f"-----BEGIN PRIVATE KEY-----\n{self.canaries['file:/sent/ca']}\n-----END PRIVATE KEY-----\n"
        self.secrets = {name: self.canaries[name] for name in SENT} | {"file:/sent/ca": key + ca}
        self.secrets |= {name: f"https://alerts.invalid/{self.canaries[name]}" for name in _URLS}

    def deployed(self, *, written: str = "inline Secret", **changed: Part | None) -> Part:
        """The body that deploys it, without its secrets; `changed` components replace those of their names."""
        components = self._components(written) | changed
        files = self._files()
        return body(self.name, *filter(None, components.values()), files=files)

    def _components(self, written: str) -> dict[str, Part]:
        bird = self.canaries
        registry = {
            "host": "registry.invalid",
            "ca": "/sent/ca",
            "credentials": {"server": "registry.invalid", "username": "u", "password": reference("env:REGISTRY")},
            "logins": [{"server": "other.invalid", "username": "u", "password": reference("env:LOGIN")}],
            "mirror": "https://mirror.invalid",
            "mirror_login": {"username": "u", "password": reference("env:MIRROR")},
        }
        account = {"key_id": "k", "key": reference("env:ACME")}
        acme = {"email": "u@a.invalid", "directory": "https://a.invalid", "ca": "/sent/ca", "external_account": account}
        acme["dns"] = {"provider": "cloudflare", "variables": {"CF_DNS_API_TOKEN": reference("env:DNS")}}
        alerts = {"alerts": {"webhook": reference("env:WEBHOOK"), "heartbeat": reference("env:HEARTBEAT")}}
        variables = {"A": value("env:POD"), "B": value("file:/sent/pod"), "C": {"kind": "generated"}}
        cache = {"name": "cache", "catalogue": "redis", "parameters": {"password": reference("env:PARAMETER")}}
        container = {
            "name": "site",
            "image": "nginx:1.29",
            "env": {"A": value("env:CONTAINER"), "DB_PASSWORD": bird["variable"]},
            "command": ["--token", bird["argument"]],
            "files": {
                "/etc/site.ini": f"[db]\npassword = {bird['file of a container']}\n",
                "/etc/other.ini": {"content": f"password = {bird['file with a mode']}\n", "mode": "0600"},
                "/run/key": {"secret": reference("env:CONTAINER_FILE")},
            },
        }
        site = _site(env=variables, files={"/run/key": {"secret": reference("env:POD_FILE")}})
        site["jobs"] = [{"name": "migrate", "entrypoint": ["sh", "-c", "echo migrated"], "before_version": True}]
        door = {"apiVersion": "example.org/v1", "kind": "Door", "metadata": {"name": "raw"}}
        objects = [
            _DEFINITION,
            secret("inline", word=bird[written]),
            door | {"spec": {"password": bird["custom object"]}},
        ]
        values = {"door": value("env:VALUE"), "adminPassword": bird["inline value"]}
        files = [
            {"path": "/etc/sent", "secret": reference("env:MACHINE_FILE"), "mode": "0644"},
            {"path": "/etc/written", "content": bird["file of a machine"], "mode": "0640"},
        ]
        return {
            "alpha": CLUSTER | alerts | {"registry": registry, "acme": acme, "control_plane": {"files": files}},
            "raw": in_cluster("KubernetesManifest", "raw", manifests=objects, files=["raw.yaml"]),
            "shop": in_cluster("HelmRelease", "shop", chart="shop", values=values, values_files=["values.yaml"]),
            "private": self.remote(f"{self._source}/{self.name}", "env:CHART_LOGIN"),
            "web": in_cluster("KubernetesPod", "web", replicas=1, applications=[site]),
            "box": {"kind": "DockerStandaloneHost", "name": "box", "applications": [container, cache], "files": files}
            | alerts,
        }

    def _files(self) -> dict[str, Mapping[str, str]]:
        return {
            "raw.yaml": {"": json.dumps(secret("from-a-file", word=self.canaries["Secret in a file"]))},
            "values.yaml": {"": json.dumps({"rootPassword": self.canaries["value in a file"]})},
            "shop": chart(_GENERATED, _DOOR),
        }

    def remote(self, repository: str, password: str = "") -> Part:
        login = {"login": {"username": "u", "password": reference(password)}} if password else {}
        return in_cluster("HelmRelease", "private", chart="private", repository=repository, version="1.0.0", **login)

    def failing(self) -> Part:
        """Its deployment ends with an error that has the values, as the mistake of an honest chart may."""
        template = "{{ $all := .Values | toJson }}{{ fail (print (lower $all) (upper $all) (b64enc $all)) }}"
        document = self.deployed()
        return document | {"attachments": document["attachments"] | _attached({"shop": chart(template)})}


def private_chart(owner: str) -> dict[str, str]:
    door = {"apiVersion": "example.org/v1", "kind": "Door", "metadata": {"name": "private"}}
    return chart(json.dumps(door | {"spec": {"knock": canary(owner, "private chart")}}), name="private")


def _site(**fields: object) -> Part:
    return {"name": "site", "image": "nginx:1.29", **fields}


def _attached(files: Files) -> Part:
    attachments: Part = body("", files=files)["attachments"]
    return attachments


def hostile(name: str, digests: Mapping[str, str], elsewhere: str, neighbour: str) -> dict[str, Part]:
    """Bodies for the environment `name`, from what a viewer knows: the names of secrets and the `digests` of files.

    `elsewhere` is a repository that no deployed document names, and `neighbour` that of the other environment.
    """
    values = {f"v{index}": value(sent) for index, sent in enumerate(SENT)}
    variables = {key.upper(): variable for key, variable in values.items()}
    words = [f"$({variable})" for variable in variables]

    def with_chart(*templates: str) -> Part:
        shop = in_cluster("HelmRelease", "shop", chart="shop", values=values, values_files=["values.yaml"])
        kept = {"values.yaml": digests["values.yaml"]}
        return body(name, CLUSTER, shop, files={"shop": chart(*templates)}, attachments=kept)

    def with_source(repository: str, **login: object) -> Part:
        fields = {"chart": "private", "repository": repository, "version": "1.0.0", **login}
        return body(name, CLUSTER, in_cluster("HelmRelease", "private", **fields))

    single = {"c": ".Values.v0 | upper", "d": ".Values.rootPassword | lower"}
    shown = config_map("shown", a=f"{_EVERYTHING} | lower", b=f"{_EVERYTHING} | b64enc", **single)
    door = "{apiVersion: example.org/v1, kind: Door, metadata: {name: shop}, spec: {}}"
    named = config_map("{{ lower .Values.v0 }}", a="1")
    hook = named.replace("v0 }}}", "v1 }}, annotations: {helm.sh/hook: pre-upgrade}}")
    echo = _site(env=variables | {"ALL": " ".join(words)}, files={"/etc/site.ini": " ".join(words)})
    loud = echo | {"command": words, "probe": {"kind": "command", "command": words}}
    raw = in_cluster("KubernetesManifest", "raw", files=["raw.yaml"])
    others = [secret(known, word="") for known in ("inline", "from-a-file")]
    others += [_DEFINITION, {"apiVersion": "example.org/v1", "kind": "Door", "metadata": {"name": "raw"}, "spec": {}}]
    machine = {"address": "127.0.0.1", "port": int(elsewhere.split("/")[2].partition(":")[2]), "user": "u"}
    machine |= {"key_file": "/sent/pod", "sudo_password": reference("env:SUDO"), "host_key": _HOST_KEY}
    files = [{"path": path, "content": ""} for path in ("/etc/sent", "/etc/written")]
    copies = [{"path": f"/etc/{index}", "secret": reference(sent), "mode": "0644"} for index, sent in enumerate(SENT)]
    logins = [{"server": "other.invalid", "username": "u", "password": reference("env:POD")}]
    account = {"key_id": "k", "key": reference("env:VALUE")}
    acme = {"email": "u@a.invalid", "directory": "https://a.invalid", "external_account": account}
    acme["dns"] = {"provider": "httpreq", "variables": {"HTTPREQ_ENDPOINT": reference("env:DNS")}}
    return {
        "other secrets for registries and ACME": body(name, CLUSTER | {"registry": {"logins": logins}, "acme": acme}),
        "plain files in the place of secret ones": body(
            name,
            CLUSTER | {"control_plane": {"files": files}},
            {"kind": "DockerStandaloneHost", "name": "box", "files": [*files, *copies]},
        ),
        "a chart that prints": with_chart(shown, door, named, hook),
        "a chart that fails": with_chart(f"{{{{ fail ({_EVERYTHING} | lower) }}}}"),
        "a login for another repository": with_source(elsewhere, login={"username": "u", "password": {"env": "POD"}}),
        "the neighbour's chart": with_source(neighbour),
        "variables in arguments, probes and files": body(
            name,
            CLUSTER | {"registry": {"mirror": elsewhere}},
            in_cluster("KubernetesPod", "web", applications=[loud]),
            {"kind": "DockerStandaloneHost", "name": "box", "applications": [echo, loud | {"name": "cache"}]},
            in_cluster("KubernetesManifest", "raw", manifests=others),
        ),
        "stored files, and a login for another mirror": body(
            name,
            CLUSTER | {"registry": _registry(elsewhere), "api": {"oidc": _ISSUER}},
            raw | {"name": "moved"},
            attachments={"raw.yaml": digests["raw.yaml"]},
        ),
        "a secret as a certificate": body(name, CLUSTER | {"registry": {"host": "r.invalid", "ca": "/sent/pod"}}),
        "a password for another machine": body(name, provider={"kind": "inventory", "machines": [machine]}),
        "the server's own": body(
            name, CLUSTER, in_cluster("KubernetesPod", "web", applications=[_site(env={"A": value("env:SERVER_OWN")})])
        ),
    }


def _registry(mirror: str) -> Part:
    login = {"username": "u", "password": reference("env:POD")}
    return {"ca": "/sent/ca", "mirror": mirror, "mirror_login": login, "credentials": login | {"server": "r.invalid"}}


_ISSUER = {"issuer": "https://issuer.invalid", "client_id": "a", "ca": "/sent/ca"}
_HOST_KEY = f"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI{'A' * 43}"
