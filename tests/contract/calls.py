"""A call of every method of the API, with the error that it must raise; none changes the deployed environment."""

from __future__ import annotations

import inspect
from collections.abc import Awaitable, Callable, Mapping
from contextlib import AbstractAsyncContextManager, aclosing
from dataclasses import dataclass, replace
from importlib import import_module
from pathlib import Path
from pkgutil import walk_packages
from typing import Any

import core.api
from core.api.backend import BackendApi, ConsoleApi
from core.api.home.artifacts import BundleOptions
from core.api.home.backups import RestorePoint, VolumeChoice
from core.api.home.init import InitRequest
from core.api.home.losses import Consent
from core.api.home.maintenance import Retention
from core.api.home.orders import Order
from core.api.jobs import JobRequest
from core.api.live.changes import ChangesQuery
from core.api.live.comparison import NamespaceRef
from core.api.live.debugging import DebugSession
from core.api.live.releases import RELEASE
from core.api.live.search import SearchQuery
from core.api.live.writing import Manifests
from core.api.logs import LogQuery
from core.api.objects import ClusterRef, Right, Target
from core.api.operations import JournalQuery
from core.api.status import EndpointStatus
from core.api.tables import TableQuery
from core.api.team.interface import DocumentFile
from core.catalogue import entries
from core.kube.tables.kinds import DEPLOYMENT, POD
from core.model.catalogue.composition import AdditionRequest
from core.model.document import DocumentError
from core.support.errors import NotFound, Refusal, Trouble
from tests.simulator.lab import Lines

ALPHA = ClusterRef("lab", "alpha")
WEB = Target(ALPHA, DEPLOYMENT, "web", "default")
NO_POD = Target(ALPHA, POD, "absent", "default")
NO_RELEASE = Target(ALPHA, RELEASE, "absent", "default")
PODS = TableQuery((ALPHA,), "pods")
DEFAULT = NamespaceRef(ALPHA, "default")
SETTINGS = Manifests(ALPHA, "default", ({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "new"}},))
NO_FILE = Path("/nonexistent/file")
REDIS = AdditionRequest(next(entry for entry in entries() if entry.id == "redis"), "cache")


@dataclass(frozen=True, slots=True)
class Call:
    """Arguments and the expected error. If `scripted`, the fake answers what its test has prepared, and cannot fail."""

    arguments: tuple[object, ...]
    error: type[Exception] | None = None
    scripted: bool = False


def succeeds(*arguments: object) -> Call:
    return Call(arguments)


def raises(error: type[Exception], *arguments: object) -> Call:
    return Call(arguments, error)


def really_raises(error: type[Exception], *arguments: object) -> Call:
    return Call(arguments, error, scripted=True)


async def passphrase() -> str:
    return "open sesame"


def ignore(text: str, level: str = "info") -> None:
    """A report that nobody reads."""


_TABLES = {
    "clusters": succeeds(),
    "kinds": succeeds(ALPHA),
    "kind": raises(Refusal, ALPHA, "boats"),
    "namespaces": succeeds(ALPHA),
    "require_namespace": raises(NotFound, ALPHA, "nope"),
    "listing": raises(Refusal, replace(PODS, resource="boats")),
    "rights": succeeds([(ALPHA, Right("get", "pods"))]),
    "usage": succeeds(ALPHA),
}

CALLS: Mapping[str, Mapping[str, Call]] = {
    "": {"finish_opening": succeeds(), "close": succeeds()},
    "tables": _TABLES,
    "live": {
        **_TABLES,
        **dict.fromkeys(("close", "forwards"), succeeds()),
        **dict.fromkeys(("describe", "yaml", "editable", "owners", "used_by", "rollout", "ports"), succeeds(WEB)),
        **dict.fromkeys(("containers", "variables", "shell", "attach"), really_raises(Trouble, NO_POD)),
        **dict.fromkeys(("logs", "log_containers"), succeeds(LogQuery((WEB,), follow=False))),
        **dict.fromkeys(("check_allowed", "command"), succeeds("restart", [WEB])),
        "access_rules": succeeds(ALPHA, "default"),
        "replace": really_raises(Refusal, WEB, "", "- not an object"),
        "secret": really_raises(Refusal, WEB),
        "perform": succeeds("restart-instance", [NO_POD]),
        "forward": succeeds(WEB, 80),
        "stop_forward": really_raises(Trouble, 99),
        "reachability": succeeds(EndpointStatus("web", "site", "127.0.0.1", 80, "internal", "public", 80, "tcp")),
        "program": succeeds(WEB, "true"),
    },
    "contexts": {
        "list": succeeds(),
        "errors": succeeds(),
        "logins": succeeds(),
        "retry_logins": succeeds(),
        "details": raises(Trouble, ClusterRef.of_context("nope")),
    },
    "search": {"find": succeeds(SearchQuery("web", (ALPHA,)))},
    "comparison": {
        "objects": succeeds(WEB, WEB),
        "applied": really_raises(Trouble, NO_POD),
        "namespaces": succeeds(DEFAULT, DEFAULT),
    },
    "debugging": {
        "default_image": succeeds(),
        "start": really_raises(Trouble, NO_POD),
        "end": succeeds(DebugSession(NO_POD)),
    },
    "undo": {"find": succeeds(), **dict.fromkeys(("preview", "perform"), raises(NotFound, "nope"))},
    "apply": {"preview": succeeds(SETTINGS), "perform": really_raises(Refusal, SETTINGS, "another state")},
    "incidents": {"report": succeeds(WEB)},
    "releases": {
        "history": really_raises(Trouble, NO_RELEASE),
        "text": really_raises(Trouble, NO_RELEASE, 1, "values"),
        "compare": really_raises(Trouble, NO_RELEASE, 1, 2),
        "compare_live": really_raises(Trouble, NO_RELEASE, 1),
        "managers": succeeds(WEB),
    },
    "changes": {
        **dict.fromkeys(("timeline", "read"), succeeds(ChangesQuery((ALPHA,)))),
        "versions": succeeds(WEB),
        "compare": really_raises(Trouble, WEB, "nope"),
    },
    "diagnosis": dict.fromkeys(("explain", "follow"), succeeds(WEB)),
    "environments": {
        **dict.fromkeys(("list", "troubles", "refresh"), succeeds()),
        **dict.fromkeys(("get", "status", "endpoints", "changes"), raises(NotFound, "nope")),
    },
    "documents": {
        **dict.fromkeys(("state", "drafts", "discard"), raises(NotFound, "nope")),
        **dict.fromkeys(("rename", "clone"), raises(NotFound, "nope", "other")),
        "apply": raises(DocumentError, "environment: 7", "lab.yaml"),
        "problems": succeeds("environment: 7"),
        "save": raises(Refusal, "environment: 7"),
        "export": raises(NotFound, "nope", NO_FILE),
        "read": really_raises(Trouble, NO_FILE),
        "sample": succeeds("new"),
        "choices": raises(Refusal, "no-such-cloud"),
    },
    "init": {"sources": succeeds(), "propose": really_raises(Refusal, InitRequest("new"), print)},
    "catalogue": {
        **dict.fromkeys(("entries", "troubles"), succeeds()),
        "entry": raises(Refusal, "nope"),
        "add": raises(NotFound, "nope", REDIS),
    },
    "runs": {
        **dict.fromkeys(
            ("losses", "deploy", "list", "preview", "destroy", "removal", "abandon"), raises(NotFound, "nope")
        ),
        **dict.fromkeys(("cancel", "pause", "resume"), really_raises(Refusal, "lab")),
        "act": raises(NotFound, "lab", "nope", "scale-workers-up"),
        **dict.fromkeys(("action_steps", "set_count"), raises(NotFound, "nope", "alpha", "set-workers", 2)),
        "events": succeeds("lab"),
        "record": raises(NotFound, "lab", 999),
        "versions": succeeds("lab", "web"),
        "component_lines": succeeds("lab", "alpha"),
    },
    "guards": {
        "read_only": succeeds(),
        "guardrails": succeeds(),
        "identity": succeeds(),
        "set_read_only": succeeds("lab", False),
    },
    "journal": {"find": succeeds(JournalQuery())},
    "machines": {
        "service_logs": succeeds(ALPHA, "kube-1", "kubelet"),
        "ssh": succeeds(ALPHA, "kube-1"),
        "gateway": succeeds(ALPHA, "gateway-1"),
        "etcd": succeeds(ALPHA),
    },
    "applications": {
        "host_logs": really_raises(NotFound, "nope", "box", ""),
        "logs": succeeds("lab", "web", False),
        "usage": really_raises(Refusal, "lab", "web"),
        "describe": really_raises(Refusal, "lab", "web"),
        "passwords": succeeds("lab", "web"),
        "shell": raises(NotFound, "nope", "box/site"),
        "profile": succeeds("lab", "web"),
        "job_runs": succeeds("lab", "web"),
        "job_log": really_raises(NotFound, "lab", "web", "nope"),
        "run": raises(NotFound, "nope", "web", JobRequest("migrate")),
    },
    "plans": {"deployment": succeeds("lab"), "action": raises(NotFound, "lab", "nope", "scale-workers-up")},
    "foreground": {
        "deploy": succeeds("lab", Lines()),
        "act": raises(NotFound, "lab", "nope", "scale-workers-up", Lines()),
        "destroy": raises(NotFound, "nope", Lines()),
        "cancel": succeeds(),
        **dict.fromkeys(("check_deployable", "lock_holder"), succeeds("lab")),
    },
    "maintenance": {
        "maintain": raises(NotFound, "nope", Lines(), Retention()),
        "rotate": raises(NotFound, "lab", "nope", "authorities", Lines()),
    },
    "orders": {
        "run": raises(NotFound, "nope", Order("maintain"), Lines()),
        "cancel": raises(Refusal, "lab", Order("maintain")),
    },
    "transfer": {
        "export": raises(Refusal, "lab", NO_FILE, passphrase),
        "backup": raises(Refusal, "lab", NO_FILE, passphrase, ignore),
        "request_backup": raises(Refusal, "lab", ignore),
        "import_": raises(Refusal, Path(__file__), passphrase, ignore),
        "rehearse": raises(Refusal, Path(__file__), passphrase, ignore),
        "backups": succeeds([Path(__file__)]),
    },
    "backups": {
        **dict.fromkeys(("last_backup", "snapshots"), succeeds("lab")),
        "directories": raises(NotFound, "nope"),
        "verify_snapshot": raises(NotFound, "nope", "name"),
    },
    "restores": {
        "restore_point": raises(Refusal, Path(__file__), passphrase),
        "volume_point": raises(Refusal, Path(__file__), passphrase, VolumeChoice("ledger")),
        "extract_volume": raises(Refusal, Path(__file__), passphrase, "ledger", Path(__file__).with_name("nothing")),
        "save_draft": raises(Refusal, RestorePoint("lab", Path(__file__)), "", "lab.yaml", {}),
        "describe_restore": really_raises(Refusal, RestorePoint("lab", Path(__file__))),
        "restore": raises(Refusal, RestorePoint("lab", Path(__file__)), Lines()),
        "describe_recovery": raises(NotFound, "nope", "alpha"),
        "recover": raises(NotFound, "nope", "alpha", Lines()),
    },
    "trash": {"entries": succeeds(), "restore": raises(NotFound, "nope"), "empty": raises(NotFound, ["nope"])},
    "kubeconfigs": dict.fromkeys(("text", "file"), succeeds("lab", "alpha")) | {"clusters": succeeds("lab")},
    "artifacts": {
        "bundle": raises(Refusal, "lab", NO_FILE, BundleOptions("amd64"), ignore),
        "image": raises(Refusal, NO_FILE, ["0.1"], "x86_64", "debian-12"),
    },
    "orphans": {"find": raises(Refusal), "remove": succeeds([], ignore)},
    "versions": {
        "known": succeeds(),
        "read": raises(Trouble, str(NO_FILE)),
        "accept": raises(Refusal, b"", "0"),
    },
    "team": {
        "tokens": succeeds(),
        "create_token": raises(Refusal, "no name", 60, []),
        "revoke": raises(NotFound, "nope"),
        "plan_file": raises(DocumentError, "lab", DocumentFile("environment: 7", "lab.yaml", {})),
        **dict.fromkeys(("plans", "tasks", "secrets"), succeeds("lab")),
        **dict.fromkeys(("plan", "approve", "withdraw_approval", "cancel_task"), raises(NotFound, "lab", 999)),
        "deploy_plan": raises(NotFound, "lab", 999, Lines(), Consent()),
        "follow": raises(NotFound, "lab", 999, Lines()),
        "fetch_backup": raises(NotFound, Path("server:lab/none.backup"), Path("/tmp/never.backup"), passphrase),
        "report": raises(Trouble, "lab", 999),
        "send_secrets": really_raises(Refusal, "lab", [f"file:{NO_FILE}"]),
        "emergency_kubeconfig": raises(NotFound, "lab", "nope"),
        **dict.fromkeys(("move_to_server", "move_home"), raises(NotFound, "nope", Lines())),
    },
}
"""By part and method; "" is the backend itself."""


def declared_methods(api: type) -> dict[tuple[str, str], Callable[..., Any]]:
    """All methods of `ConsoleApi` or `BackendApi` and of their parts, by part and name."""
    modules = [import_module(module.name) for module in walk_packages(core.api.__path__, "core.api.")]
    protocols = {name: member for module in modules for name, member in vars(module).items() if name.endswith("Api")}
    properties = inspect.getmembers(api, lambda member: isinstance(member, property))
    parts = {"": api} | {name: protocols[getter.fget.__annotations__["return"]] for name, getter in properties}
    return {
        (part, name): method
        for part, protocol in parts.items()
        for name, method in inspect.getmembers(protocol, inspect.isfunction)
        if not name.startswith("_")
    }


CONSOLE_METHODS, ALL_METHODS = declared_methods(ConsoleApi), declared_methods(BackendApi)


def method_of(backend: object, part: str, name: str) -> Any:
    return getattr(getattr(backend, part) if part else backend, name)


async def make_call(backend: object, part: str, name: str) -> None:
    """Make the table's call as its protocol declares it: await it, enter it, or read its first element."""
    declared = ALL_METHODS[part, name]
    returned = method_of(backend, part, name)(*CALLS[part][name].arguments)
    annotation = declared.__annotations__["return"]
    assert isinstance(returned, Awaitable) == inspect.iscoroutinefunction(declared)
    if isinstance(returned, Awaitable):
        await returned
    elif annotation.startswith(AbstractAsyncContextManager.__name__):
        async with returned:
            pass
    elif annotation.startswith(("AsyncIterator", "AsyncGenerator")):
        async with aclosing(returned):
            await anext(returned, None)
