"""What a request to a cluster does, and which of its headers pass. Pure.

Paths are read as in k8s.io/apiserver, pkg/endpoints/request/requestinfo.go.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from urllib.parse import parse_qsl, unquote

from core.api.team.errors import InvalidRequest
from core.kube.tables.kinds import known_kind

REQUEST_HEADERS = frozenset(
    {"accept", "accept-encoding", "content-type", "content-encoding", "user-agent", "if-none-match", "kubectl-command"}
)
RESPONSE_HEADERS = frozenset(
    {
        "content-type",
        "content-encoding",
        "content-length",
        "retry-after",
        "warning",
        "audit-id",
        "etag",
        "cache-control",
    }
    | {"expires", "last-modified", "vary", "location"}
)
"""No other header passes, so none can carry another identity, or remove the proxy's (rancher/rancher#33588)."""

_SESSIONS = {"exec": "shell", "attach": "attach", "portforward": "forward", "proxy": "proxy"}
"""Subresources that are more than a read whatever their method: a WebSocket to a shell is a GET."""

_WRITES = {"POST": "create", "DELETE": "delete"}
_SUBRESOURCE_WRITES = {"scale": "scale", "eviction": "delete", "ephemeralcontainers": "debug"}
_REVIEWS = ("authorization.k8s.io", "authentication.k8s.io")
"""Their objects are questions, which are not stored."""


@dataclass(frozen=True, slots=True)
class ClusterRequest:
    """A request to a `path` as it was sent; the other fields are empty unless it names a resource."""

    method: str
    path: str
    group: str = ""
    resource: str = ""
    namespace: str = ""
    name: str = ""
    subresource: str = ""
    lists_content: bool = False
    is_dry_run: bool = False

    @property
    def action(self) -> str:
        """Its action in the journal, by the console's name for it; "" for a read that is not recorded."""
        if self.subresource in _SESSIONS:
            return _SESSIONS[self.subresource]
        if self.method in ("GET", "HEAD"):
            return (
                "reveal" if (self.group, self.resource) == ("", "secrets") and (self.name or self.lists_content) else ""
            )
        if self.group in _REVIEWS:
            return ""
        if self.is_dry_run and self.method == "PATCH" and not self.subresource:
            return "dry-run"
        return _SUBRESOURCE_WRITES.get(self.subresource) or _WRITES.get(self.method, "edit")

    @property
    def may_change(self) -> bool:
        """Whether read-only mode refuses it; as in the console, it allows a port-forward."""
        return self.action not in ("", "reveal", "forward")

    @property
    def subject(self) -> str:
        """Its object as the console names one: "Deployment default/web"."""
        if not self.resource:
            return self.path
        resource = f"{self.resource}.{self.group}".rstrip(".")
        kind = known_kind(resource)
        place = "/".join(filter(None, (self.namespace, self.name or "*")))
        return f"{kind.title if kind else resource} {place}"


def lists_content(accept: str, query: str) -> bool:
    """Whether a list would have whole objects, and does not merely continue or follow an earlier one.

    Source: kubernetes.io/docs/reference/using-api/api-concepts, "Alternate representations of resources".
    """
    form, options = accept.partition(",")[0], dict(parse_qsl(query))
    has_names_only = "as=PartialObjectMetadata" in form or (
        "as=Table" in form and options.get("includeObject") != "Object"
    )
    follows = "continue" in options or (
        options.get("watch") in ("1", "true") and options.get("resourceVersion", "0") not in ("", "0")
    )
    return not has_names_only and not follows


def is_dry_run(query: str) -> bool:
    """Whether the query asks for a dry run in a form that the API server cannot read otherwise."""
    return "dryRun=All" in query.split("&") and "#" not in query


def parse_request(method: str, path: str) -> ClusterRequest:
    """Raises `InvalidRequest` for a path that the proxy and the API server might read differently."""
    words = [unquote(word) for word in path.removeprefix("/").removesuffix("/").split("/")] if path != "/" else []
    if any(word in ("", ".", "..") or "/" in word for word in words) or "#" in path:
        raise InvalidRequest("the path has an empty or a relative part, or an encoded slash")
    match words:
        case ["api", _, *rest] if rest:
            return _of_resource(method, path, "", rest)
        case ["apis", group, _, *rest] if rest:
            return _of_resource(method, path, group, rest)
    return ClusterRequest(method, path)


def _of_resource(method: str, path: str, group: str, words: list[str]) -> ClusterRequest:
    if words[0] == "proxy":
        return ClusterRequest(method, path, group, "proxy", subresource="proxy")
    words, namespace = words[1:] if words[0] == "watch" else words, ""
    if words[:1] == ["namespaces"] and len(words) > 2 and words[2] not in ("status", "finalize"):
        namespace, words = words[1], words[2:]
    resource, name, subresource = (*words, "", "", "")[:3]
    return ClusterRequest(method, path, group, resource, namespace, name, subresource)


def passing(headers: Iterable[tuple[str, str]]) -> dict[str, str]:
    """The headers of a request that go to the cluster. Raises `InvalidRequest` for `kubectl --as`.

    Without a word, such a request would run with the caller's own rights, which is not what it asks for.
    """
    named = {name.lower(): text for name, text in headers}
    if any(name.startswith("impersonate-") for name in named):
        raise InvalidRequest("the server does not pass on another identity", fix="leave out --as")
    return {name: text for name, text in named.items() if name in REQUEST_HEADERS}
