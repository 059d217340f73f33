"""The objects that a Helm release, a Flux Kustomization or an Argo CD Application manages, as a live table."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from core.api.live.releases import RELEASE_OBJECTS
from core.api.objects import Kind, Target
from core.api.tables import TableQuery
from core.kube.client.api import Cluster, Object
from core.kube.helm.manifests import read_manifests
from core.kube.helm.revisions import read_revision
from core.kube.listings.listing import ClusterOpener
from core.kube.listings.mixed import MixedListing, NamesByKind
from core.kube.objects.discovery import Kinds
from core.kube.objects.editing import read_object
from core.support.errors import Refusal

_NAME = "metadata.name="
_MANAGED = "app.kubernetes.io/managed-by=Helm"
"""Helm sets this label on all objects of releases (helm/helm, pkg/action/validate.go `setMetadataVisitor`)."""


async def release_objects_listing(
    query: TableQuery, cluster: Cluster, kinds: Kinds, open_cluster: ClusterOpener
) -> MixedListing:
    """The table of the objects in the latest revision of a release.

    Raises:
        Refusal: the query does not name a release.
    """
    if len(query.namespaces) != 1 or not query.fields.startswith(_NAME):
        raise Refusal("the objects of a release: open them from `:releases`")
    namespace, name = query.namespaces[0], query.fields.removeprefix(_NAME)
    release = await read_revision(cluster, namespace, name)
    return await _listing(query, read_manifests(release.manifest, namespace), _MANAGED, kinds, open_cluster)


async def applied_listing(
    query: TableQuery, cluster: Cluster, kinds: Kinds, open_cluster: ClusterOpener
) -> MixedListing:
    """The table of the objects that a Kustomization or an Application has applied, by its own status.

    Raises:
        Refusal: the query does not name one.
    """
    kind_id, _, name = query.fields.partition("=")
    if len(query.namespaces) != 1 or not name:
        raise Refusal("applied objects: open them from `:releases`, `:kustomizations` or `:applications`")
    kind, namespace = await kinds.find(kind_id), query.namespaces[0]
    manifest = await read_object(cluster, Target(query.clusters[0], kind, name, namespace))
    labels = f"{kind.group}/name={name},{kind.group}/namespace={namespace}" if kind.kind == "Kustomization" else ""
    return await _listing(query, applied_objects(manifest), labels, kinds, open_cluster)


async def _listing(
    query: TableQuery, manifests: Iterable[Object], labels: str, kinds: Kinds, open_cluster: ClusterOpener
) -> MixedListing:
    named = named_objects(manifests, await kinds.all())
    return MixedListing(
        TableQuery(query.clusters, query.resource, query.namespaces, labels), RELEASE_OBJECTS, named, open_cluster
    )


def applied_objects(manifest: Object) -> list[Object]:
    """The objects in the status of a Kustomization or an Application, as manifests without contents.

    Flux writes NAMESPACE_NAME_GROUP_KIND (fluxcd/cli-utils, pkg/object/objmetadata.go `ParseObjMetadata`), and Argo CD
    separate fields (argoproj/argo-cd, pkg/apis/application/v1alpha1/types.go `ResourceStatus`).
    """
    status = manifest.get("status") or {}
    objects = [
        _reference(
            resource.get("group", ""),
            resource["version"],
            resource["kind"],
            resource.get("namespace", ""),
            resource["name"],
        )
        for resource in status.get("resources") or ()
    ]
    for entry in (status.get("inventory") or {}).get("entries") or ():
        namespace, _, rest = entry["id"].partition("_")
        name, group, kind = rest.rsplit("_", 2)
        objects.append(_reference(group, entry["v"], kind, namespace, name.replace("__", ":")))
    return objects


def _reference(group: str, version: str, kind: str, namespace: str, name: str) -> Object:
    metadata = {"namespace": namespace, "name": name}
    return {"apiVersion": f"{group}/{version}" if group else version, "kind": kind, "metadata": metadata}


def named_objects(manifests: Iterable[Object], kinds: Iterable[Kind]) -> NamesByKind:
    """The objects by kind; a kind that the cluster no longer has gets no verbs."""
    served: Mapping[tuple[str, str], Kind] = {(kind.group, kind.kind): kind for kind in kinds}
    names_by_kind: dict[Kind, set[tuple[str, str]]] = {}
    for manifest in manifests:
        version, name = str(manifest["apiVersion"]), str(manifest["kind"])
        group = version.rpartition("/")[0]
        kind = served.get((group, name)) or Kind(name, f"{name.lower()}s", version, verbs=frozenset())
        metadata = manifest["metadata"]
        names_by_kind.setdefault(kind, set()).add((metadata["namespace"] if kind.namespaced else "", metadata["name"]))
    return names_by_kind
