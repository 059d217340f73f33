"""What the current user may do in a namespace."""

from __future__ import annotations

from core.support.lazy_dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class AccessRule:
    """The verbs that are allowed on a resource ("deployments.apps", "pods/log", "*"); `names` limit it to objects."""

    resource: str
    verbs: tuple[str, ...]
    names: tuple[str, ...] = ()

    @property
    def allowed(self) -> str:
        """The allowed verbs, for display, with the object names that they are limited to."""
        verbs = "everything" if "*" in self.verbs else " ".join(self.verbs)
        return f"{verbs} (only {', '.join(self.names)})" if self.names else verbs


@dataclass(frozen=True, slots=True)
class AccessRules:
    """The rules of a namespace by resource; `incomplete` says why more may be allowed, "" if the list is complete."""

    rules: tuple[AccessRule, ...]
    incomplete: str = ""
