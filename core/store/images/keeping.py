"""Which own images an environment keeps. Each has layers of its own, so a digest gives nobody those of another."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass

from core.model.attachments.content import Image
from core.model.attachments.images import ImageConfig, is_own, key_of, own_name, parse_config, source_of, tag_of
from core.model.attachments.pinning import with_digests
from core.model.schema.declaration import Declaration
from core.store.documents import parse_stored
from core.store.images.layers import Layer, Layers, is_past_grace
from core.store.keys import discard_directory
from core.store.store import Store
from core.support.errors import Trouble

KEPT = 10
"""The number of images that the home keeps of each application."""

_FOLDER = "images"
_RECORD = "own-images"
"""Key in the store: the images that were deployed, newest first, by "COMPONENT/APPLICATION"."""


@dataclass(frozen=True, slots=True)
class OwnImage:
    """An image under its `name` on machines, with the `text` of its configuration."""

    name: str
    text: str
    config: ImageConfig


def layers_of(store: Store, environment: str) -> Layers:
    """Raises `NotFound` if there is no such environment."""
    return Layers(store.home / _FOLDER / store.environments.require(environment).id)


def find_image(store: Store, environment: str, name: str) -> OwnImage | None:
    """The image with this name, if a document of the environment has had it; its layers may be gone."""
    content = store.attachments.beginning_with(environment, f"sha256:{tag_of(name)}") if tag_of(name) else None
    return OwnImage(name, content.config, parse_config(content.config)) if isinstance(content, Image) else None


def declared_images(declared: Declaration) -> dict[str, str]:
    """The names of a stored document's own images, by "COMPONENT/APPLICATION"."""
    images = {}
    for _, component, application in declared.applications():
        source = source_of(application)
        digest = declared.attachments.get(key_of(source), "") if source else ""
        image = own_name(component.name, application.name, digest) if digest else application.image
        if is_own(image):
            images[f"{component.name}/{application.name}"] = image
    return images


def with_deployed_images(store: Store, environment: str, document: str) -> str:
    """A document with those images of the deployed one that have the same sources, as far as they are kept."""
    declared, layers = parse_stored(document, environment), layers_of(store, environment)
    deployed = next(_readable(environment, [store.environments.require(environment).document or ""]), declared)
    digests = dict(declared.attachments)
    for key, digest in deployed.attachments.items():
        content = store.attachments.get(environment, digest) if key in digests else None
        if isinstance(content, Image) and not layers.missing(parse_config(content.config).layers):
            digests[key] = digest
    return with_digests(document, declared, digests)


def recorded_images(store: Store, environment: str) -> Mapping[str, list[str]]:
    """The images that the home keeps, newest first, by "COMPONENT/APPLICATION"."""
    recorded: dict[str, list[str]] = store.values.get(environment, "", _RECORD, {})
    return recorded


def record_deployed(store: Store, declared: Declaration) -> None:
    """Put a document's images before the earlier ones of their applications."""
    before, images = recorded_images(store, declared.name), declared_images(declared)
    places = [f"{component.name}/{application.name}" for _, component, application in declared.applications()]
    lists = {place: filter(None, [images.get(place), *before.get(place, ())]) for place in places}
    after = {place: kept for place, names in lists.items() if (kept := list(dict.fromkeys(names))[:KEPT])}
    if after != before:
        store.values.set(declared.name, "", _RECORD, after)


def running_images(store: Store, environment: str) -> set[str]:
    """The images of the deployed document, and after failures those of the runs back to the last complete one."""
    if not layers_of(store, environment).directory.exists():
        return set()
    runs = store.deployments.list(environment)
    complete = (index for index, run in enumerate(runs) if (run.action, run.state) == ("deploy", "succeeded"))
    good = next(complete, len(runs))
    documents = [run.document for run in (*runs[:good][:KEPT], *runs[good : good + 1])]
    return _images_in(environment, documents)


def kept_images(store: Store, environment: str) -> set[str]:
    """All images that the environment keeps: those that may run, the recorded ones, and those of drafts."""
    if not layers_of(store, environment).directory.exists():
        return set()
    recorded = {name for names in recorded_images(store, environment).values() for name in names}
    drafts = _images_in(environment, [draft.document for draft in store.drafts.list(environment)])
    return running_images(store, environment) | recorded | drafts


def _images_in(environment: str, documents: Iterable[str]) -> set[str]:
    return {name for declared in _readable(environment, documents) for name in declared_images(declared).values()}


def _readable(environment: str, documents: Iterable[str]) -> Iterator[Declaration]:
    for text in filter(None, dict.fromkeys(documents)):
        # What this version cannot read, it cannot deploy either.
        with suppress(Trouble):
            yield parse_stored(text, environment)


def layer_ids(store: Store, environment: str, names: Iterable[str]) -> set[str]:
    """The ids of these images' layers."""
    images = (find_image(store, environment, name) for name in names)
    return {layer for image in images if image for layer in image.config.layers}


def stored_layers(store: Store, environment: str, names: Iterable[str]) -> list[Layer]:
    """These images' layers, as far as the home has them."""
    ids = layer_ids(store, environment, names)
    return [layer for layer in layers_of(store, environment).all().values() if layer.id in ids]


def share_layers(store: Store, source: str, environment: str) -> None:
    """Give an environment the layers that its documents need from the one that it is a copy of."""
    drafts = _images_in(environment, [draft.document for draft in store.drafts.list(environment)])
    layers_of(store, environment).take(layers_of(store, source), layer_ids(store, environment, drafts))


def prune(store: Store, environment: str) -> None:
    """Delete the layers that the environment does not keep, and those of environments that no longer exist."""
    if not (folder := store.home / _FOLDER).exists():
        return
    layers_of(store, environment).keep_only(layer_ids(store, environment, kept_images(store, environment)))
    existing = {record.id for record in store.environments.list()}
    for directory in folder.glob("[!.]*"):
        if directory.name not in existing and is_past_grace(directory):
            discard_directory(directory)
