"""The kinds that a cluster serves: the built-in ones, and those of its CustomResourceDefinitions."""

from __future__ import annotations

from collections.abc import Iterator

from core.simulator.kubernetes.kinds import BY_RESOURCE, Column, Kind
from core.simulator.kubernetes.unstructured import Object


class KindRegistry:
    """Kinds by resource ("pods", "deployments.apps"), including custom ones."""

    def __init__(self) -> None:
        self._custom: dict[str, Kind] = {}

    def __iter__(self) -> Iterator[Kind]:
        yield from BY_RESOURCE.values()
        yield from self._custom.values()

    def find(self, resource: str) -> Kind | None:
        """The kind of a resource, None if it is unknown."""
        return BY_RESOURCE.get(resource) or self._custom.get(resource)

    def find_served(self, group: str, version: str, plural: str) -> Kind | None:
        """The kind at an API path, None if that version is not served."""
        kind = self.find(f"{plural}.{group}" if group else plural)
        return kind if kind is not None and kind.version == version else None

    def add(self, definition: Object) -> Kind:
        """Add a CustomResourceDefinition's kind; only its storage version is served."""
        kind = _custom_kind(definition["spec"])
        self._custom[kind.resource] = kind
        return kind

    def remove(self, definition: Object) -> None:
        """Remove a CustomResourceDefinition's kind."""
        spec = definition["spec"]
        self._custom.pop(f"{spec['names']['plural']}.{spec['group']}", None)


def _custom_kind(spec: Object) -> Kind:
    names = spec["names"]
    version = next((candidate for candidate in spec["versions"] if candidate.get("storage")), spec["versions"][0])
    subresources = version.get("subresources") or {}
    columns = version.get("additionalPrinterColumns") or ()
    return Kind(
        spec["group"],
        version["name"],
        names["plural"],
        names["kind"],
        tuple(names.get("shortNames") or ()),
        namespaced=spec.get("scope") == "Namespaced",
        categories=tuple(names.get("categories") or ()),
        status="status" in subresources,
        has_scale="scale" in subresources,
        has_generation=True,
        singular=names.get("singular", ""),
        custom=True,
        columns=tuple(
            Column(column["name"], column["type"], column["jsonPath"], column.get("priority", 0)) for column in columns
        ),
    )
