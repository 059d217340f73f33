"""The cluster, the time and the rows that tests of diagnoses use."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Any, TypeVar

import msgspec

from core.api.objects import ClusterRef

T = TypeVar("T")
Object = dict[str, Any]

PROD = ClusterRef.of_context("prod")
NOW = datetime(2026, 12, 24, 12, 0, tzinfo=UTC)


def row(kind: type[T], name: str = "web", **parts: Any) -> T:
    metadata = {"name": name, "namespace": "shop", "uid": f"uid-{name}", **parts.pop("metadata", {})}
    return msgspec.convert({"metadata": metadata, **parts}, kind, strict=False)
