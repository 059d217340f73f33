"""What `core.kube` reads and changes, against a real API server: its tables, watches, conflicts, patches, reviews."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextlib import aclosing
from pathlib import Path
from typing import Any

import pytest

from core.api.objects import ClusterRef, Kind, Right, Target
from core.api.operations import EditConflict, Finished, Replaced
from core.api.tables import TableChanged, TableQuery
from core.backend import Backend
from core.kube.authorization.reviews import AccessReviews
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.errors import Conflict
from core.kube.describe.describing import describe
from core.kube.listings.listing import Listing
from core.kube.metrics import watch_usage
from core.kube.objects.discovery import Kinds, discover, serves
from core.kube.objects.editing import read_yaml, replace_yaml
from core.kube.objects.relations import owners, used_by
from core.kube.operations import rollout
from core.kube.operations.scale import scale
from core.kube.tables.kinds import CONFIG_MAP, DEPLOYMENT, POD, SECRET, TYPED, TypedKind, typed_kind
from core.kube.trees.listing import TreeListing
from core.store.store import Store
from core.support.errors import Refusal, Trouble
from tests.apiserver.servers import REAL
from tests.simulator.live.parity import differences
from tests.simulator.live.world import DOCUMENT, SingleConnection

CRD = {
    "apiVersion": "apiextensions.k8s.io/v1",
    "kind": "CustomResourceDefinition",
    "metadata": {"name": "widgets.example.org"},
    "spec": {
        "group": "example.org",
        "scope": "Namespaced",
        "names": {"plural": "widgets", "singular": "widget", "kind": "Widget", "shortNames": ["wd"]},
        "versions": [
            {
                "name": "v1",
                "served": True,
                "storage": True,
                "schema": {
                    "openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True},
                },
                "additionalPrinterColumns": [
                    {"name": "Size", "type": "integer", "jsonPath": ".spec.size"},
                    {"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"},
                ],
            }
        ],
    },
}


def _target(kind: Kind, name: str) -> Target:
    return Target(REAL, kind, name, "default" if kind.namespaced else "")


def _listing(cluster: Cluster, kind: Kind) -> Listing:
    async def opened(ref: ClusterRef) -> Cluster:
        return cluster

    return Listing(TableQuery((REAL,), kind.id), kind, opened)


async def _until(listing: Listing, condition: Callable[[], bool]) -> None:
    async with asyncio.timeout(60), aclosing(listing.changes()) as changes:
        async for _ in changes:
            if condition():
                return


async def _until_listed(listing: Listing) -> None:
    """Wait until the first list has arrived or failed."""
    await _until(listing, lambda: listing.sources[0].synced or bool(listing.sources[0].trouble))


async def _eventually(condition: Callable[[], Any], seconds: float = 60) -> Any:
    async with asyncio.timeout(seconds):
        while not (answer := await condition()):
            await asyncio.sleep(0.1)
        return answer


def _template(image: str = "nginx:1.29", **spec: Any) -> dict[str, Any]:
    return {
        "metadata": {"labels": {"app": "web"}},
        "spec": {"containers": [{"name": "main", "image": image}], **spec},
    }


async def _deploy(cluster: Cluster, name: str, replicas: int = 2, **spec: Any) -> Target:
    labels = {"app": name}
    template = _template(**spec)
    template["metadata"]["labels"] = labels
    body = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
    manifest = {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": name, "namespace": "default"},
        "spec": body,
    }
    await cluster.create(paths.collection("apps/v1", "deployments", "default"), manifest)
    return _target(DEPLOYMENT, name)


@pytest.mark.parametrize("kind", [typed.kind for typed in TYPED], ids=lambda kind: str(kind.id))
async def test_every_typed_table_reads_what_a_real_server_sends(cluster: Cluster, kind: Kind) -> None:
    listing = _listing(cluster, kind)
    async with listing.running():
        await _until_listed(listing)
        assert not listing.sources[0].trouble
        for row in listing.rows.values():
            assert all(isinstance(column.text(row, 2e9), str) for column in listing.shape.columns)
            listing.shape.health(row)


async def test_every_other_kind_is_listed_and_watched_as_the_servers_table(cluster: Cluster) -> None:
    failed = {}
    for kind in await discover(cluster):
        if typed_kind(kind) is None and kind.id != "widgets.example.org":
            listing = _listing(cluster, kind)
            async with listing.running():
                await _until_listed(listing)
                if listing.sources[0].trouble:
                    failed[kind.id] = listing.sources[0].trouble
                for row in listing.rows.values():
                    assert [column.text(row, 2e9) for column in listing.shape.columns]
    assert failed == {}


async def test_the_table_of_a_custom_resource_follows_its_changes(cluster: Cluster) -> None:
    await cluster.apply(CRD)
    kinds = Kinds(cluster)

    async def served() -> Kind | None:
        try:
            return await kinds.find("wd")
        except Refusal:
            return None

    kind: Kind = await _eventually(served)
    assert (kind.kind, kind.version, kind.namespaced) == ("Widget", "example.org/v1", True)
    path = paths.collection(kind.version, kind.resource, "default")
    widget = {"apiVersion": kind.version, "kind": "Widget", "metadata": {"name": "w"}, "spec": {"size": 3}}
    await cluster.create(path, widget)
    listing = _listing(cluster, kind)
    async with listing.running():
        await _until(listing, lambda: len(listing.rows) == 1 and listing.sources[0].synced)
        row = next(iter(listing.rows.values()))
        assert [column.title for column in listing.shape.columns] == ["NAMESPACE", "NAME", "SIZE", "AGE"]
        await cluster.patch(f"{path}/w", {"spec": {"size": 4}})
        size = listing.shape.columns[2]
        await _until(listing, lambda: size.text(listing.rows[row.key], 0.0) == "4")
        await cluster.delete(f"{path}/w")
        await _until(listing, lambda: not listing.rows)


async def test_a_watch_reports_each_change_once(cluster: Cluster) -> None:
    web = await _deploy(cluster, "watched", 3)
    listing = _listing(cluster, POD)
    batches: list[TableChanged] = []

    def replicas() -> set[str]:
        return {row.key for row in listing.rows.values() if row.labels.get("app") == "watched"}

    async with asyncio.timeout(100), listing.running(), aclosing(listing.changes()) as changes:

        async def read_until(count: int) -> set[str]:
            batches.append(await anext(changes))
            while len(replicas()) != count:
                batches.append(await anext(changes))
            return replicas()

        before = await read_until(3)
        await scale(cluster, "Deployment", "default", web.name, 1)
        after = await read_until(1)

    rows: list[Any] = [row for batch in batches for row in batch.rows if row.key in before]
    assert {row.key for row in rows} == before
    assert len({(row.key, row.row.metadata.resource_version) for row in rows}) == len(rows)
    assert sorted(key for batch in batches for key in batch.gone if key in before) == sorted(before - after)


async def test_a_conflicting_edit_is_detected_and_merged(cluster: Cluster) -> None:
    path = paths.collection("v1", "configmaps", "default")
    await cluster.create(path, {"metadata": {"name": "edited"}, "data": {"a": "1", "b": "1"}})
    target = _target(CONFIG_MAP, "edited")
    base = await read_yaml(cluster, target)
    first = await replace_yaml(cluster, target, base, base.replace("a: '1'", "a: mine"))
    assert isinstance(first, Replaced)
    clash = await replace_yaml(cluster, target, base, base.replace("b: '1'", "b: other"))
    assert isinstance(clash, EditConflict)
    assert "modified" in clash.message
    assert clash.merged is not None
    merged = await replace_yaml(cluster, target, clash.theirs, clash.merged)
    assert isinstance(merged, Replaced)
    assert (await cluster.get(f"{path}/edited") or {})["data"] == {"a": "mine", "b": "other"}
    with pytest.raises(Refusal, match=r"strict|unknown|cannot|invalid|unmarshal"):
        await replace_yaml(cluster, target, merged.text, merged.text.replace("a: mine", "a: [1]"))
    managed = (await cluster.get(f"{path}/edited") or {})["metadata"]["managedFields"]
    assert {entry["manager"] for entry in managed} == {"gondolier"}


async def test_a_deployment_has_revisions_and_is_rolled_back(cluster: Cluster) -> None:
    web = await _deploy(cluster, "rolled")

    async def kept(count: int) -> bool:
        return len([revision for revision in await rollout.revisions(cluster, web) if revision.number]) == count

    await _eventually(lambda: kept(1))
    change = {"op": "replace", "path": "/spec/template/spec/containers/0/image", "value": "nginx:1.30"}
    await cluster.patch_json(paths.item("apps/v1", "deployments", "default", "rolled"), [change])
    await _eventually(lambda: kept(2))
    assert [revision.images for revision in await rollout.revisions(cluster, web)] == ["nginx:1.29", "nginx:1.30"]
    assert (await rollout.undo(cluster, web)).number == 1
    spec = (await cluster.get(paths.item("apps/v1", "deployments", "default", "rolled")) or {})["spec"]
    assert spec["template"]["spec"]["containers"][0]["image"] == "nginx:1.29"
    assert await rollout.toggle_pause(cluster, web)
    await rollout.restart(cluster, web)
    assert not await rollout.toggle_pause(cluster, web)
    assert (await rollout.status_lines(cluster, web))[0].startswith("rolled: ")


@pytest.mark.parametrize("kind", ["daemonsets", "statefulsets"])
async def test_daemon_sets_and_stateful_sets_are_rolled_back(cluster: Cluster, kind: str) -> None:
    workload_kind = await Kinds(cluster).find(kind)
    extra = {"serviceName": "x"} if kind == "statefulsets" else {}
    body = {"selector": {"matchLabels": {"app": "web"}}, "template": _template(), **extra}
    path = paths.collection("apps/v1", kind, "default")
    await cluster.create(path, {"metadata": {"name": "other"}, "spec": body})
    target = _target(workload_kind, "other")

    async def kept(count: int) -> bool:
        return len(await rollout.revisions(cluster, target)) == count

    await _eventually(lambda: kept(1))
    change = {"op": "replace", "path": "/spec/template/spec/containers/0/image", "value": "nginx:1.30"}
    await cluster.patch_json(f"{path}/other", [change])
    await _eventually(lambda: kept(2))
    assert (await rollout.undo(cluster, target)).images == "nginx:1.29"
    spec = (await cluster.get(f"{path}/other") or {})["spec"]
    assert spec["template"]["spec"]["containers"][0]["image"] == "nginx:1.29"


async def test_owners_and_users_are_found(cluster: Cluster) -> None:
    volume = {"name": "v", "configMap": {"name": "used"}}
    web = await _deploy(cluster, "owned", 1, volumes=[volume])
    service = {"metadata": {"name": "front"}, "spec": {"selector": {"app": "owned"}, "ports": [{"port": 80}]}}
    await cluster.create(paths.services("default"), service)

    async def pod() -> Target | None:
        pods = (await cluster.get(paths.pods("default"), [("labelSelector", "app=owned")]) or {})["items"]
        return _target(POD, pods[0]["metadata"]["name"]) if pods else None

    replica: Target = await _eventually(pod)
    assert [owner.name for owner in (await owners(cluster, replica, Kinds(cluster)))[1:]] == [web.name]
    assert replica.name in {related.name for related in await used_by(cluster, _target(CONFIG_MAP, "used"))}
    assert {"front", "used"} <= {related.name for related in await used_by(cluster, replica)}


async def test_access_reviews_explain_a_denial(cluster: Cluster, stranger: Cluster) -> None:
    right = Right("delete", "pods", namespace="default")
    assert await AccessReviews(cluster).answers([right]) == {right: None}
    refused = (await AccessReviews(stranger).answers([right]))[right]
    assert refused is not None
    assert refused.startswith("you may not delete pods in namespace default")


async def test_a_newer_object_of_the_name_is_not_deleted(cluster: Cluster) -> None:
    path = paths.collection("v1", "configmaps", "default")
    await cluster.create(path, {"metadata": {"name": "newer"}})
    with pytest.raises(Conflict):
        await cluster.delete(f"{path}/newer", uid="00000000-0000-0000-0000-000000000000")
    assert await cluster.delete(f"{path}/newer")
    assert not await cluster.delete(f"{path}/newer")


async def test_secret_values_are_not_in_tables_or_descriptions(cluster: Cluster) -> None:
    path = paths.collection("v1", "secrets", "default")
    await cluster.create(path, {"metadata": {"name": "hidden"}, "stringData": {"password": "hunter2"}})
    listing = _listing(cluster, SECRET)
    async with listing.running():
        await _until(listing, lambda: listing.sources[0].synced)
        row = next(row for row in listing.rows.values() if row.name == "hidden")
        cells = {column.title: column.text(row, 2e9) for column in listing.shape.columns}
    assert (cells["TYPE"], cells["DATA"]) == ("Opaque", "1")
    assert "aHVudGVyMg" not in repr(listing.rows)
    assert "password: 7 bytes" in await describe(cluster, _target(SECRET, "hidden"))


async def test_a_missing_metrics_server_is_reported(cluster: Cluster) -> None:
    async with aclosing(watch_usage(cluster)) as samples:
        usage = await anext(samples)
    assert not usage.available
    assert "no metrics server" in usage.reason


async def test_objects_of_every_kind_can_be_described(cluster: Cluster) -> None:
    for kind in await discover(cluster):
        page = await cluster.get(paths.collection(kind.version, kind.resource), [("limit", "2")]) or {}
        for item in page.get("items") or ():
            metadata = item["metadata"]
            target = Target(REAL, kind, metadata["name"], metadata.get("namespace", ""))
            assert metadata["name"] in await describe(cluster, target), kind.id


async def test_actions_on_a_deployment_succeed(cluster: Cluster, config: dict[str, Any], tmp_path: Path) -> None:
    await _deploy(cluster, "operated", 1)
    with Store(tmp_path) as store:
        store.environments.create("lab")
        store.drafts.save("lab", DOCUMENT, "somebody")
        live = Backend(store, connections=SingleConnection(Cluster(config, "real"))).live
        for action, arguments in (
            ("scale", {"replicas": 3}),
            ("scale-down", {}),
            ("set-image", {"container": "main", "image": "nginx:1.30"}),
            ("restart", {}),
            ("hold", {}),
            ("delete", {"grace": 0}),
        ):
            events = [event async for event in live.perform(action, [_target(DEPLOYMENT, "operated")], arguments)]
            assert isinstance(events[-1], Finished)
            assert events[-1].failed == 0, events
        await live.close()


def _several() -> list[dict[str, Any]]:
    """An object of each kind, some with what makes columns differ."""
    ports = [{"name": "a", "port": 80, "nodePort": 30080}, {"name": "b", "port": 53, "protocol": "UDP"}]
    selector = {"matchExpressions": [{"key": "app", "operator": "In", "values": ["web"]}]}
    job = {"template": _template(restartPolicy="Never"), "completions": 3}
    backend = {"service": {"name": "front", "port": {"number": 80}}}
    rules = [{"host": "a.test", "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": backend}]}}]
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    slices = {"addressType": "IPv4", "endpoints": [{"addresses": [f"10.0.0.{n}"]} for n in range(1, 6)], "ports": []}
    node = {
        "metadata": {"name": "n1", "labels": {"node-role.kubernetes.io/control-plane": ""}},
        "spec": {"unschedulable": True},
    }
    return [
        {"apiVersion": "v1", "kind": "Node", **node},
        {"apiVersion": "v1", "kind": "Service", "spec": {"type": "NodePort", "ports": ports}},
        {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "spec": claim},
        {"apiVersion": "v1", "kind": "ReplicationController", "spec": {"replicas": 1, "template": _template()}},
        {"apiVersion": "apps/v1", "kind": "Deployment", "spec": {"selector": selector, "template": _template()}},
        {"apiVersion": "apps/v1", "kind": "DaemonSet", "spec": {"selector": selector, "template": _template()}},
        {
            "apiVersion": "apps/v1",
            "kind": "StatefulSet",
            "spec": {"serviceName": "x", "selector": selector, "template": _template()},
        },
        {"apiVersion": "batch/v1", "kind": "Job", "spec": job},
        {"apiVersion": "batch/v1", "kind": "CronJob", "spec": {"schedule": "@daily", "jobTemplate": {"spec": job}}},
        {
            "apiVersion": "networking.k8s.io/v1",
            "kind": "Ingress",
            "spec": {"rules": rules, "tls": [{"hosts": ["a.test"]}]},
        },
        {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", **slices},
    ]


async def test_columns_match_the_servers_table(cluster: Cluster) -> None:
    for manifest in _several():
        named = {"name": "several", "namespace": "default"} | manifest.get("metadata", {})
        await cluster.apply(manifest | {"metadata": named})
    for typed in TYPED:

        async def same(typed: TypedKind = typed) -> bool:
            # Controllers go on between the two lists.
            compared, wrong = await differences(cluster, typed)
            return compared > 0 and not wrong

        try:
            await _eventually(same, 10)
        except TimeoutError:
            pytest.fail(f"{typed.kind.id}: {await differences(cluster, typed)}")


async def test_a_tree_shows_what_the_user_may_see(cluster: Cluster, stranger: Cluster) -> None:
    secret = {"name": "keys", "secret": {"secretName": "keys"}}
    await _deploy(cluster, "branch", 1, volumes=[secret, {"name": "settings", "configMap": {"name": "lost"}}])
    groups = {"": ("pods", "services", "configmaps"), "apps": ("deployments", "replicasets")}
    rules = [
        {"apiGroups": [group], "resources": list(kinds), "verbs": ["list", "watch"]} for group, kinds in groups.items()
    ]
    metadata = {"name": "gardener", "namespace": "default"}
    rights = "rbac.authorization.k8s.io/v1"
    await cluster.apply({"apiVersion": rights, "kind": "Role", "metadata": metadata, "rules": rules})
    role = {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "gardener"}
    subjects = [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": "guest"}]
    binding = {"apiVersion": rights, "kind": "RoleBinding", "metadata": metadata, "roleRef": role, "subjects": subjects}
    await cluster.apply(binding)

    async def opened(ref: ClusterRef) -> Cluster:
        return stranger

    query = TableQuery((REAL,), "tree deployments", ("default",), fields="metadata.name=branch")
    listing = TreeListing(query, [DEPLOYMENT], opened)
    async with listing.running():
        await _until(listing, lambda: any(row.what == "container" for row in _lines(listing)))
    lines = [(row.what, row.status) for row in _lines(listing)]
    assert lines[:3] == [("Deployment", "0/1 ready"), ("ConfigMap", "missing"), ("Secret", "unchecked")]
    assert [what for what, _ in lines[3:]] == ["ReplicaSet", "Pod", "container"]
    assert not any(source.trouble for source in listing.sources)


def _lines(listing: Listing) -> list[Any]:
    rows: list[Any] = list(listing.rows.values())
    return sorted(rows, key=lambda row: row.place)


@pytest.mark.parametrize("cause", ["good", ""])
async def test_a_roll_back_restores_the_change_cause(cluster: Cluster, cause: str) -> None:
    web = await _deploy(cluster, f"caused{cause}", replicas=0)
    path = paths.item("apps/v1", "deployments", "default", web.name)

    async def has_causes(*expected: tuple[int, str]) -> bool:
        return (
            tuple((revision.number, revision.cause) for revision in await rollout.revisions(cluster, web)) == expected
        )

    await cluster.patch(path, {"metadata": {"annotations": {"kubernetes.io/change-cause": cause or None}}})
    await _eventually(lambda: has_causes((1, cause)))
    bad = {"template": {"metadata": {"annotations": {"version": "bad"}}}}
    await cluster.patch(path, {"metadata": {"annotations": {"kubernetes.io/change-cause": "bad"}}, "spec": bad})
    await _eventually(lambda: has_causes((1, cause), (2, "bad")))
    await rollout.undo(cluster, web)
    await _eventually(lambda: has_causes((2, "bad"), (3, cause)))


async def test_columns_of_a_custom_kind_may_repeat_a_name(cluster: Cluster) -> None:
    fields = {"a": "Name", "b": "Size", "c": "Size", "d": "Namespace"}
    columns = [{"name": title, "type": "string", "jsonPath": f".spec.{field}"} for field, title in fields.items()]
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    version = {"name": "v1", "served": True, "storage": True, "schema": schema, "additionalPrinterColumns": columns}
    names = {"plural": "disks", "kind": "Disk"}
    spec = {"group": "columns.example", "scope": "Cluster", "names": names, "versions": [version]}
    definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    await cluster.create(definitions, {"metadata": {"name": "disks.columns.example"}, "spec": spec})
    await _eventually(lambda: serves(cluster, "disks", "columns.example/v1"))
    disk = {"apiVersion": "columns.example/v1", "kind": "Disk", "metadata": {"name": "first"}}
    await cluster.create("/apis/columns.example/v1/disks", {**disk, "spec": {field: field for field in fields}})
    listing = _listing(cluster, Kind("Disk", "disks", "columns.example/v1", namespaced=False))
    async with listing.running():
        await _until(listing, lambda: bool(listing.rows) and listing.sources[0].synced)
    (row,) = listing.rows.values()
    cells = {column.title: column.text(row, 0) for column in listing.shape.columns[:-1]}
    assert cells == {"NAME": "first", "NAME-2": "a", "SIZE": "b", "SIZE-2": "c", "NAMESPACE-2": "d"}


async def test_a_kind_of_an_unavailable_api_is_not_called_unknown(cluster: Cluster) -> None:
    services = "/apis/apiregistration.k8s.io/v1/apiservices"
    backend = {"service": {"namespace": "default", "name": "absent"}, "insecureSkipTLSVerify": True}
    spec = {"group": "away.example", "version": "v1", "groupPriorityMinimum": 100, "versionPriority": 100, **backend}
    await cluster.create(services, {"metadata": {"name": "v1.away.example"}, "spec": spec})

    async def is_listed() -> bool:
        return "away.example" in [group["name"] for group in (await cluster.get("/apis") or {})["groups"]]

    async def is_gone() -> bool:
        return not await is_listed()

    try:
        await _eventually(is_listed)
        with pytest.raises(Trouble, match=r"the API away\.example/v1, which would serve pods\.away\.example, is un"):
            await Kinds(cluster).find("pods.away.example")
        with pytest.raises(Refusal, match=r"no kind gadgets, unless in an unavailable API \(away\.example/v1\)"):
            await Kinds(cluster).find("gadgets")
    finally:
        await cluster.delete(f"{services}/v1.away.example")
        await _eventually(is_gone)
