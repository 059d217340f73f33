"""The tables of fields in the reference, from the schema: `python -m tests.manual.field_tables` writes them."""

import re
from enum import Enum
from typing import Literal, get_args, get_origin

from pydantic import BaseModel, TypeAdapter

from core.model.field_help import field_help
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.container import Application
from core.model.schema.declaration import Declaration
from core.model.schema.docker_host import DockerStandaloneHost
from core.model.schema.manifest import KubernetesManifest
from core.model.schema.node_groups import NodeGroup
from core.model.schema.pod import KubernetesPod
from core.model.schema.providers import InventoryMachine, Kubeconfig, Nspawn, OpenStack
from core.model.schema.release import HelmRelease
from core.model.schema.secret import SecretReference
from core.model.schema.strings import DocumentPath, FilePath
from tests.manual.pages import PAGES, ROOT
from tui.documents.form_entries import unwrap

DOCUMENT = "docs/reference/document.md"
SETTINGS = ("packages", "sysctls", "modules", "files", "units")

TABLES = {
    (DOCUMENT, "Environment"): (Declaration, ()),
    (DOCUMENT, "KubernetesCluster"): (KubernetesCluster, ()),
    (DOCUMENT, "Node groups"): (NodeGroup, SETTINGS),
    (DOCUMENT, "Machine settings"): (NodeGroup, NodeGroup.model_fields.keys() - SETTINGS),
    (DOCUMENT, "KubernetesPod"): (KubernetesPod, ()),
    (DOCUMENT, "Application"): (Application, ()),
    (DOCUMENT, "DockerStandaloneHost"): (DockerStandaloneHost, SETTINGS),
    (DOCUMENT, "KubernetesManifest"): (KubernetesManifest, ()),
    (DOCUMENT, "HelmRelease"): (HelmRelease, ()),
    ("docs/reference/providers/nspawn.md", "nspawn"): (Nspawn, ()),
    ("docs/reference/providers/inventory.md", "inventory"): (InventoryMachine, ()),
    ("docs/reference/providers/openstack.md", "openstack"): (OpenStack, ()),
    ("docs/reference/providers/kubeconfig.md", "kubeconfig"): (Kubeconfig, ()),
}
"""By page and section: the model, and its fields that another table has."""

DESCRIBED_ELSEWHERE = {
    *("provider", "components", "applications", "bastion", "instance", "daemons", "probe", "liveness", "resources"),
    *("capabilities", "login", "logins", "credentials", "mirror_login", "registry_logins"),
}
"""The fields of their mappings get no rows: a section, a guide or the field's own help describes them."""

_TYPES = {"string": "text", "boolean": "flag", "array": "list", "object": "mapping"}


def table(model, omitted):
    rows = ["| Field | Type | Default | Meaning |", "| --- | --- | --- | --- |", *_rows(model, "", omitted)]
    return "".join(f"{row}\n" for row in rows)


def _rows(model, prefix, omitted):
    for name, field in model.model_fields.items():
        if name in omitted or name == "kind":
            continue
        inner, is_list = _inner(field.annotation)
        is_shared = model is DockerStandaloneHost or _is_secret(inner) or name in DESCRIBED_ELSEWHERE
        helped = field_help(model, name)
        if is_shared or not (inner and isinstance(_default(field), BaseModel)):
            default = helped.default or _default_text(field)
            yield f"| `{prefix}{name}` | {_type(field)} | {default} | {helped.markdown} |"
        if inner and not is_shared:
            common = NodeGroup.model_fields if issubclass(inner, NodeGroup) else ()
            yield from _rows(inner, f"{prefix}{name}{'[]' * is_list}.", common)


def _inner(annotation):
    """The model of a field's mapping or of its list's items, if any, and whether it is a list."""
    annotation = unwrap(annotation)
    if isinstance(annotation, type) and issubclass(annotation, BaseModel):
        return annotation, False
    models = (_inner(part)[0] for part in get_args(annotation) if get_origin(annotation) not in (dict, Literal))
    return next(filter(None, models), None), get_origin(annotation) is tuple


def _is_secret(annotation):
    return isinstance(annotation, type) and issubclass(annotation, SecretReference)


def _type(field):
    annotation = unwrap(field.annotation)
    if _is_secret(annotation):
        return "secret"
    if field.rebuild_annotation() in (FilePath, FilePath | None, DocumentPath | None):
        return "path"
    if get_origin(annotation) is Literal or (isinstance(annotation, type) and issubclass(annotation, Enum)):
        return ", ".join(map(_code, get_args(annotation) or annotation))
    schema = TypeAdapter(field.rebuild_annotation()).json_schema()
    return " or ".join(dict.fromkeys(_types_in(schema)))


def _types_in(schema):
    if choices := schema.get("anyOf") or schema.get("oneOf"):
        yield from (name for choice in choices for name in _types_in(choice))
    elif {"minimum", "maximum"} <= schema.keys():
        yield f"{schema['minimum']:g}–{schema['maximum']:g}"
    else:
        names = name if isinstance(name := schema.get("type", "object"), list) else [name]
        yield from (_TYPES.get(name, name) for name in names if name != "null")


def _default(field):
    return None if field.default_factory_takes_validated_data else field.get_default(call_default_factory=True)


def _default_text(field):
    """An empty text stands for a required field that another one can replace."""
    if field.is_required() or (default := _default(field)) == "":
        return "required"
    return _code(default) if isinstance(default, int | float | str | Enum) else "none"


def _code(value):
    return f"`{str(value).lower() if isinstance(value, bool) else getattr(value, 'value', value)}`"


def pages():
    """The pages with their tables as the schema has them."""
    texts = {page: PAGES[page] for page, _ in TABLES}
    for (page, title), (model, omitted) in TABLES.items():
        place = re.search(rf"(?ms)^#+ {title}$.*?^(\| Field [^\n]*\n(?:\|[^\n]*\n)+)", texts[page])
        texts[page] = texts[page][: place.start(1)] + table(model, omitted) + texts[page][place.end(1) :]
    return texts


if __name__ == "__main__":
    for page, text in pages().items():
        (ROOT / page).write_text(text, encoding="utf-8")
