"""Restores entries from the trash. Files come first and records last, so that a killed attempt can be repeated."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from core.cluster.encryption.snapshot_keys import required_keys
from core.cluster.encryption.snapshot_label import read_label
from core.cluster.etcd.restore_request import request_rebuild
from core.cluster.etcd.snapshots import cluster_of, is_intact
from core.cluster.spec.keyring import Keyring
from core.engine.consent import accepting_options
from core.engine.lock import acquire
from core.engine.step import Loss
from core.environment.trash.discarding import (
    ATTACHMENTS,
    DOCUMENT,
    HOSTS,
    KEYS,
    LAYERS,
    ROWS,
    SNAPSHOTS,
    forget_values,
    snapshots_of,
)
from core.model.attachments.content import digest_of
from core.model.attachments.paths import named_paths
from core.model.document import DocumentError, dump, parse
from core.model.environment import Environment
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.machine_names import machines
from core.providers.state_files import assignments_file
from core.store.documents import parse_stored
from core.store.images.keeping import layers_of
from core.store.images.layers import Layers
from core.store.keys import keys_directory
from core.store.own_draft import draft_of
from core.store.store import Store
from core.store.transfer import read_rows
from core.store.trash import Trash, TrashEntry, files_below, link_or_copy
from core.support.errors import Refusal


@dataclass(frozen=True, slots=True)
class _Rebuild:
    """How a cluster will be rebuilt.

    `volumes` are those that will start empty, or None if its snapshot does not say.
    """

    cluster: str
    text: str
    volumes: Sequence[str] | None


def restore_entry(store: Store, entry: TrashEntry) -> list[str]:
    """Take an entry out of the trash; returns messages on what was restored and what to do next.

    Raises:
        Refusal: its name or its keys are in use; nothing was changed.
    """
    trash = Trash(store.home)
    messages = (_restore_cluster if entry.cluster else _restore_environment)(store, entry, trash.directory(entry))
    trashed = Layers(trash.directory(entry) / LAYERS)
    layers_of(store, entry.environment).take(trashed, trashed.all())
    trash.delete(entry)
    return messages


def _restore_environment(store: Store, entry: TrashEntry, directory: Path) -> list[str]:
    name, rows = entry.environment, (directory / ROWS).read_bytes()
    document = read_rows(rows)["environments"][0]["document"]
    clusters = parse_stored(document, name).clusters() if entry.reason == "destroyed" else ()
    # An environment that does not exist has no lock: the transaction keeps others out.
    with store.transaction():
        if store.environments.get(name):
            fix = f"`gondolier abandon {name}` moves that one to the trash and leaves its machines; then try again"
            raise Refusal(f"environment {name} exists already", fix=fix)
        _refuse_other_keys(keys_directory(store.home, name), directory / KEYS)
        _restore_files(store, name, directory)
        store.import_environment(rows)
        if entry.reason == "abandoned":
            return [f"environment {name} is back with its keys: `gondolier status {name}` shows its state"]
        _finish_destruction(store, name)
        store.drafts.save(name, document, store.caller)
        rebuilds = [_request_rebuild(store, name, cluster, directory) for cluster in clusters]
    return [f"environment {name} is back with its keys, and its document is your draft", *_next_steps(name, rebuilds)]


def _finish_destruction(store: Store, environment: str) -> None:
    """The records were copied by the last step of the run that destroyed it."""
    if destruction := store.deployments.latest(environment):
        store.deployments.end(destruction.id, "succeeded")


def _restore_cluster(store: Store, entry: TrashEntry, directory: Path) -> list[str]:
    name, keys = entry.environment, f"clusters/{entry.cluster}"
    with store.transaction():
        store.environments.ensure(name)
        lock = acquire(store, name)
        if store.values.all(name, entry.cluster) or store.machines.list(name, entry.cluster):
            fix = (
                "only one cluster can have that name: save the present one with `gondolier backup`, "
                "and deploy the document without it, which moves its keys to the trash; then try again"
            )
            raise Refusal(f"environment {name} has a cluster {entry.cluster} already", fix=fix)
        _refuse_other_keys(keys_directory(store.home, name) / keys, directory / KEYS / keys)
        document = _document_with(store, entry, directory / DOCUMENT)
        _restore_files(store, name, directory)
        for key, value in entry.values.items():
            store.values.set(name, entry.cluster, key, value)
        (cluster,) = (
            declared for declared in parse_stored(document, name).clusters() if declared.name == entry.cluster
        )
        rebuild = _request_rebuild(store, name, cluster, directory)
        lock.release()
    return [f"{entry.subject} is back with its keys, and your draft declares it", *_next_steps(name, [rebuild])]


def _document_with(store: Store, entry: TrashEntry, file: Path) -> str:
    """Let the user's draft declare the cluster, and return it; a new one is made from the deployed document."""
    name, text = entry.environment, file.read_text(encoding="utf-8")
    draft = draft_of(store, name)
    current = draft.document if draft else store.environments.require(name).document
    declared = parse_stored(current, name) if current else None
    if current and declared and any(cluster.name == entry.cluster for cluster in declared.clusters()):
        text = current
    elif text and (merged := _merged(declared, parse_stored(text, name), entry.cluster)) != parse_stored(text, name):
        text = dump(merged)
    try:
        parse(text, name)
    except DocumentError as error:
        message = f"the cluster does not fit into the present document: {error.problems[0]}"
        fix = f"apply a document that declares cluster {entry.cluster}, as {file} did; then try again"
        raise Refusal(message, where=name, fix=fix) from None
    if draft is None or draft.document != text:
        trashed = (path.read_bytes() for path in files_below(file.parent / ATTACHMENTS).values())
        contents = {digest: content for content in trashed if (digest := digest_of(content)) in text}
        store.drafts.save(name, text, store.caller, draft.base if draft else None, contents)
    return text


def _merged(current: Environment | None, former: Environment, cluster: str) -> Environment:
    """The current declaration with the former cluster, and with those components in it whose names are free."""
    components = current.components if current else ()
    used_names = {component.name for component in components}
    inside = {component.name for component in former.components if getattr(component, "cluster", "") == cluster}
    added = [component for component in former.components if component.name in {cluster, *(inside - used_names)}]
    merged = (current or former).model_copy(update={"components": (*components, *added)})
    digests = former.attachments | merged.attachments
    attachments = {named.path: digests[named.path] for named in named_paths(merged)}
    return merged.model_copy(update={"attachments": attachments})


def _refuse_other_keys(directory: Path, trashed: Path) -> None:
    """Files that the entry has as well are those of an attempt that was killed."""
    trashed_files = files_below(trashed)
    for name, path in files_below(directory).items():
        if name not in trashed_files or trashed_files[name].read_bytes() != path.read_bytes():
            raise Refusal(
                "other keys are in the way", where=str(directory), fix="move them away, if nothing needs them"
            )


def _restore_files(store: Store, environment: str, directory: Path) -> None:
    places = {KEYS: keys_directory(store.home, environment), SNAPSHOTS: snapshots_of(store, environment)}
    targets: Mapping[Path, Path] = {
        source: place / name for part, place in places.items() for name, source in files_below(directory / part).items()
    }
    for source, target in targets.items():
        if not target.exists():
            link_or_copy(source, target)
    if (directory / HOSTS).exists():
        link_or_copy((directory / HOSTS).read_bytes(), assignments_file(store.home, environment))


def _request_rebuild(store: Store, environment: str, cluster: KubernetesCluster, directory: Path) -> _Rebuild:
    """Let the next deployment start the cluster from its newest snapshot."""
    snapshots = [path for path in (directory / SNAPSHOTS).glob("*") if cluster_of(path) == cluster.name]
    keyring = Keyring(keys_directory(store.home, environment) / "clusters" / cluster.name)
    first_control_plane = next(machine.name for machine in machines(cluster) if machine.role == "control-plane")
    for snapshot in filter(is_intact, sorted(snapshots, reverse=True)):
        with snapshot.open("rb") as content:
            label, needs = read_label(content), required_keys(content, keyring.known)
        if not needs.missing:
            keyring.borrow(needs.keys)
            request_rebuild(store, environment, cluster.name, snapshot.name, first_control_plane)
            text = f"cluster {cluster.name} will start from {snapshot.name}; only a backup has the data of its volumes"
            return _Rebuild(cluster.name, text, label.local_volumes if label else None)
    forget_values(store, environment, cluster.name)
    text = f"cluster {cluster.name} left no usable snapshot: it will start empty, unless you restore a backup"
    return _Rebuild(cluster.name, text, [])


def _next_steps(environment: str, rebuilds: Sequence[_Rebuild]) -> list[str]:
    """The lines that tell the user how clusters are rebuilt and which command to run.

    No plan can name the empty volumes before the API is back, so that command accepts their loss in advance.
    """
    losses = [Loss("claim", f"{part.cluster}/{name}", "") for part in rebuilds for name in part.volumes or ()]
    command = f"gondolier deploy {environment} {accepting_options(losses)}".rstrip()
    hint = f"`{command}` creates the machines" + (", and starts these volumes empty" if losses else "")
    if any(part.volumes is None for part in rebuilds):
        hint += "; if it stops before volumes start empty, repeat it with the option that it names"
    return [*(part.text for part in rebuilds), hint]
