"""The model of a Helm release in a document."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Annotated, Any, Literal

from pydantic import BeforeValidator, Field

from core.model.base import EMPTY_IF_NULL, BaseComponent, Boolean, Integer, Path, Role, invalid_value
from core.model.schema.manifest import NAMESPACE
from core.model.schema.registry import MirrorLogin
from core.model.schema.strings import DnsLabel, DocumentPath, Line, MirrorUrl

OCI = "oci://"
MAX_NAME = 53
"""The longest name of a release (helm/helm, pkg/chart/v2/util/validate_name.go)."""

_VERSION = r"^v?[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?$"
_LABEL = r"[a-z0-9]([a-z0-9-]*[a-z0-9])?"


def _no_registry(url: Any) -> Any:
    """Reject an OCI registry as `repository`, which is where the dependencies in a Chart.yaml would name it."""
    if isinstance(url, str) and url.startswith(OCI):
        raise invalid_value("for a registry, `chart: oci://HOST/PATH/NAME` and no `repository`")
    return url


class HelmRelease(BaseComponent):
    """A chart that is installed in a cluster; `core.model.checks.releases` validates it."""

    IN_CLUSTER = True

    kind: Literal["HelmRelease"] = Field("HelmRelease", description="HelmRelease")
    """A Helm chart with its values."""
    name: DnsLabel
    """The component's name, unique in the environment. Example: `web`."""
    cluster: DnsLabel = Field("", description="the name of a KubernetesCluster of this document")
    """The cluster that it runs in. Example: `alpha`."""
    chart: Line = Field(
        description="a chart's name in `repository`, `oci://HOST/PATH`, or the path of its folder or archive"
    )
    """A chart's name in `repository`; `oci://HOST/PATH` without a tag; or the path of a chart's folder or archive,
    which `apply` reads. Example: `cert-manager`."""
    repository: Annotated[MirrorUrl, BeforeValidator(_no_registry)] | None = Field(
        None, description="the URL of a chart repository, with `https://` or `http://`"
    )
    """Where a chart that is given by name comes from, with `https://` or `http://`. Example:
    `https://charts.example.org`."""
    version: str | None = Field(
        None, pattern=_VERSION, description="one version of the chart with three numbers, such as 1.2.3"
    )
    """The chart's version, and no range; required unless `chart` is a path, which takes none."""
    login: MirrorLogin | None = Field(None, description="`username` and `password` for the repository or registry")
    """The `username` and secret `password` for a private repository or registry."""
    release: str | None = Field(
        None,
        pattern=rf"^{_LABEL}(\.{_LABEL})*$",
        description="a name of lower-case letters and digits, with `-` or `.` in between; by default the component's",
    )
    """The name under which Helm lists it; it may have dots, and at most 53 characters. Default: the name. Example:
    `shop`."""
    namespace: DnsLabel | None = Field(None, description=NAMESPACE)
    """Where the chart is installed; it is created if it is missing. Default: that of the pods. Example: `shop`."""
    pod_network: Boolean = Field(False, description="true or false")
    """Whether it is the [pod network](../guides/pod-networks.md#a-network-of-your-own) of a cluster with `network:
    none`."""
    values_files: tuple[DocumentPath, ...] = Field(
        (), description="a list of paths of files with values, relative to the document"
    )
    """Paths of files with values, which `apply` reads; later ones override earlier ones. A reference to a secret is
    refused there. Example: `[values.yaml]`."""
    values: Annotated[dict[str, Any], EMPTY_IF_NULL] = Field(
        {}, description="a mapping of the chart's values; a secret is `{kind: secret, file: PATH}`"
    )
    """Values that override those of the files; `{kind: secret, file: PATH}` or `{kind: secret, env: VARIABLE}` at any
    depth is replaced by that secret. Example: `replicaCount: 2`."""
    wait: Boolean = Field(True, description="true or false")
    """Whether a deployment waits until the release's Deployments, StatefulSets and DaemonSets are ready."""
    timeout: Integer = Field(300, ge=1, le=86400, description="a whole number of seconds from 1 to 86400")
    """Seconds that a hook, or a wait without progress, may take. Example: `600`."""

    def data(self) -> dict[str, Any]:
        return {"values": self.values}

    def references(self) -> Iterator[tuple[Path, dict[str, Any]]]:
        return ((("values", *path), reference) for path, reference in secret_references(self.values))

    def named_paths(self) -> Iterator[tuple[Path, str, Role]]:
        if self.is_local:
            yield ("chart",), self.chart, "chart"
        for position, path in enumerate(self.values_files):
            yield ("values_files", position), path, "values"

    @property
    def release_name(self) -> str:
        return self.release or self.name

    @property
    def is_local(self) -> bool:
        """Whether `chart` is a path."""
        return self.repository is None and "://" not in self.chart

    @property
    def source(self) -> str:
        """The chart in messages; for one that is downloaded, with all that identifies it."""
        if self.is_local:
            return self.chart
        return f"{self.chart} {self.version}" + (f" from {self.repository}" if self.repository else "")


def secret_references(values: Any, path: Path = ()) -> Iterator[tuple[Path, dict[str, Any]]]:
    """The mappings with `kind: secret` among a release's values, at any depth."""
    if path and isinstance(values, dict) and values.get("kind") == "secret":
        yield path, values
    elif isinstance(values, dict | list):
        for key, inner in values.items() if isinstance(values, dict) else enumerate(values):
            yield from secret_references(inner, (*path, key))
