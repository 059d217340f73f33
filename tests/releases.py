"""A chart for tests of declared releases, and a user who deploys it; for simulated and real API servers."""

from __future__ import annotations

import shutil
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from core.api.local.attachments import read_attachments
from core.cli.environments.plan_lines import plan_lines
from core.kube.client.api import Object
from tests.simulator.lab import Lab

Part = dict[str, Any]

needs_helm = pytest.mark.skipif(shutil.which("helm") is None, reason="the program `helm` is not installed")

SHOP = {
    "Chart.yaml": "{apiVersion: v2, name: shop, version: 1.0.0}",
    "values.yaml": "{greeting: Hello, door: none, claim: false, image: '', hook: '', objects: []}",
    "templates/settings.yaml": """\
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name }}}
data: {greeting: {{ quote .Values.greeting }}, door: {{ printf "open %s" .Values.door | quote }}}
---
{{- $former := lookup "v1" "Secret" .Release.Namespace .Release.Name }}
apiVersion: v1
kind: Secret
metadata: {name: {{ .Release.Name }}}
data: {token: {{ if $former }}{{ $former.data.token }}{{ else }}{{ randAlphaNum 20 | b64enc }}{{ end }}}
""",
    "templates/optional.yaml": """\
{{- if .Values.claim }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: {{ .Release.Name }}-data, annotations: {{ .Values.claimAnnotations | default dict | toJson }}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
{{- end }}
---
{{- if .Values.image }}
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ .Release.Name }}}
spec:
  selector: {matchLabels: {app: {{ .Release.Name }}}}
  template:
    metadata: {labels: {app: {{ .Release.Name }}}}
    spec: {containers: [{name: site, image: {{ quote .Values.image }}}]}
{{- end }}
---
{{- if .Values.hook }}
apiVersion: batch/v1
kind: Job
metadata: {name: {{ .Release.Name }}-migrate, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}
spec: {template: {spec: {restartPolicy: Never, containers: [{name: migrate, image: {{ quote .Values.hook }}}]}}}
{{- end }}
{{- range .Values.objects }}
---
{{ toJson . }}
{{- end }}
""",
}


def write_files(folder: Path, files: Mapping[str, str]) -> Path:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return folder


def isolate_helm(monkeypatch: pytest.MonkeyPatch, folder: Path) -> None:
    """Keep the settings, logins and caches of the person who runs the tests away from them."""
    for part in ("CACHE", "CONFIG", "DATA"):
        monkeypatch.setenv(f"HELM_{part}_HOME", str(folder / "helm" / part))
    monkeypatch.setenv("DOCKER_CONFIG", str(folder / "docker"))
    monkeypatch.setenv("GONDOLIER_CACHE", str(folder / "cache"))
    monkeypatch.setenv("GONDOLIER_CONFIG", str(folder / "config.toml"))


def release(name: str = "shop", **fields: Any) -> Part:
    return {"kind": "HelmRelease", "name": name, "chart": "shop", **fields}


def manifest(name: str, *objects: Object) -> Part:
    return {"kind": "KubernetesManifest", "name": name, "manifests": list(objects)}


def claim(name: str, annotations: Mapping[str, str] | None = None) -> Object:
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
    metadata = {"name": name, "annotations": annotations or {}}
    return {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": spec}


def hook(manifest: Object, events: str, policy: str = "") -> Object:
    """An object as a hook of its chart."""
    marks = {"helm.sh/hook": events} | ({"helm.sh/hook-delete-policy": policy} if policy else {})
    metadata = manifest["metadata"]
    return manifest | {"metadata": metadata | {"annotations": {**metadata.get("annotations", {}), **marks}}}


@dataclass
class Operator:
    """Deploys documents from a `folder` with the chart."""

    lab: Lab
    folder: Path
    document: Callable[..., str]

    def __post_init__(self) -> None:
        write_files(self.folder / "shop", SHOP)

    async def apply(self, *components: Part) -> None:
        text = self.document(*components)
        attachments = await read_attachments(text, self.folder / "lab.yaml")
        await self.lab.backend.documents.apply(text, "lab.yaml", attachments=attachments)

    async def deploy(self, *components: Part) -> None:
        """Deploy these components; this must succeed and leave no changes."""
        await self.apply(*components)
        outcome = await self.lab.deploy_consenting()
        assert outcome.good, "\n".join([*self.lab.report.texts, outcome.message])
        assert await self.lab.plan() == []

    async def failure(self, *components: Part) -> str:
        """The message of a deployment that must fail."""
        await self.apply(*components)
        outcome = await self.lab.deploy()
        assert not outcome.good
        return outcome.message

    async def plan(self, *components: Part) -> str:
        """The plan for these components as it is printed."""
        await self.apply(*components)
        return "\n".join(plan_lines(await self.lab.backend.plans.deployment(self.lab.environment)))

    async def losses(self, *components: Part) -> list[str]:
        """The names of the losses, without that of the cluster before them."""
        await self.apply(*components)
        steps = await self.lab.plan()
        assert [step["trouble"] for step in steps if step["trouble"]] == []
        return sorted(loss["name"].partition("/")[2] for step in steps for loss in step["losses"])
