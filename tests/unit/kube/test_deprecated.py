"""Deprecated APIs in use, as an API server's metrics tell, with the objects that were written with them."""

from __future__ import annotations

from typing import Any

from core.kube.objects.deprecated_apis import DeprecatedApi, describe_users, requested_apis

METRICS = """\
# HELP apiserver_requested_deprecated_apis [STABLE] Gauge of deprecated APIs that have been requested
# TYPE apiserver_requested_deprecated_apis gauge
apiserver_requested_deprecated_apis{group="",removed_release="",resource="endpoints",subresource="",version="v1"} 1
apiserver_requested_deprecated_apis{group="networking.k8s.io",removed_release="1.37",resource="servicecidrs",subresource="",version="v1beta1"} 1
apiserver_requested_deprecated_apis{group="networking.k8s.io",removed_release="1.37",resource="servicecidrs",subresource="status",version="v1beta1"} 1
apiserver_request_total{group="apps",resource="deployments",version="v1"} 12
"""  # noqa: E501
RANGES = DeprecatedApi("networking.k8s.io", "v1beta1", "servicecidrs", "1.37")


def test_each_api_is_listed_once_and_ends_with_its_release() -> None:
    endpoints, ranges = requested_apis(METRICS)
    assert ranges == RANGES
    assert [api.is_removed_in("1.36.4") for api in (endpoints, ranges)] == [False, False]
    assert [api.is_removed_in("1.37.0") for api in (endpoints, ranges)] == [False, True]


class Api:
    """Answers with recorded objects."""

    async def get(self, path: str, query: object = ()) -> dict[str, Any] | None:
        if path == "/apis/networking.k8s.io":
            return {"preferredVersion": {"groupVersion": "networking.k8s.io/v1"}}
        assert path == "/apis/networking.k8s.io/v1/servicecidrs"
        old = {"manager": "helm", "apiVersion": "networking.k8s.io/v1beta1"}
        new = {"manager": "kube-apiserver", "apiVersion": "networking.k8s.io/v1"}
        names = {"kubernetes": [new], "more": [new, old]}
        return {"items": [{"metadata": {"name": name, "managedFields": by}} for name, by in names.items()]}


async def test_the_writers_of_objects_are_named() -> None:
    assert await describe_users(Api(), RANGES) == "more by helm"
