"""Parses the text of a kubeconfig as kubectl does: its first document, and only the fields that kubectl knows.

The fields are those of k8s.io/client-go, tools/clientcmd/api/v1/types.go. A value that has to be text is taken as it
is written, also where kubectl would reject it as a number.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from yaml.nodes import MappingNode, Node, ScalarNode, SequenceNode

from core.model.parsing.confusables import describe_foreign_line, find_confusable
from core.model.parsing.syntax_problems import UnreadableYaml, split_lines
from core.model.parsing.yaml_nodes import MAX_DEPTH, MAX_VALUES, PLAIN, TAG, compose_all

Shape = Any
"""`str`, `bool`, `object` for any data, `[SHAPE]` for a list, or the shapes of fields by name; "*" is any name."""

_CLUSTER: Shape = {
    **dict.fromkeys(("server", "tls-server-name", "certificate-authority", "certificate-authority-data"), str),
    "proxy-url": str,
    "insecure-skip-tls-verify": bool,
    "disable-compression": bool,
    "extensions": [{"name": str, "extension": object}],
}
_PLUGIN: Shape = {
    **dict.fromkeys(("command", "apiVersion", "installHint", "interactiveMode"), str),
    "args": [str],
    "env": [{"name": str, "value": str}],
    "provideClusterInfo": bool,
}
_USER: Shape = {
    **dict.fromkeys(("client-certificate", "client-certificate-data", "client-key", "client-key-data"), str),
    **dict.fromkeys(("token", "tokenFile", "username", "password", "as", "as-uid"), str),
    "as-groups": [str],
    "as-user-extra": {"*": [str]},
    "auth-provider": {"name": str, "config": {"*": str}},
    "exec": _PLUGIN,
}
_KUBECONFIG: Shape = {
    "kind": str,
    "current-context": str,
    "clusters": [{"name": str, "cluster": _CLUSTER}],
    "users": [{"name": str, "user": _USER}],
    "contexts": [{"name": str, "context": dict.fromkeys(("cluster", "user", "namespace"), str)}],
}

_NULL = frozenset(("", "~", "null", "Null", "NULL"))
_NAMES = {ScalarNode: "a single value", SequenceNode: "a list", MappingNode: "a mapping"}


class KubeconfigText:
    """The parsed text of a kubeconfig; `root` is None if it is empty.

    Raises (also every method):
        UnreadableYaml: the text is not YAML, or a field has the wrong type. No message contains a value.
    """

    def __init__(self, text: str) -> None:
        self._text = text
        # Only aliases can make more values than the text has characters.
        self._limit = self._remaining = len(text) + MAX_VALUES
        self.root = next(compose_all(text, self._limit), None)

    def config(self) -> dict[str, Any]:
        """The known fields, without those that are null or an empty text."""
        config: dict[str, Any] = {} if self.root is None else self._value(self.root, _KUBECONFIG, "the file")
        return config or {}

    def fields(self, node: Node, depth: int = 0) -> dict[str, Node]:
        """The fields of a mapping; the last of a name wins, also if `<<` brings it (go-yaml v2, `decoder.merge`)."""
        self._count(node, depth, len(node.value))
        fields: dict[str, Node] = {}
        for key, item in node.value:
            if key.tag == PLAIN and key.value == "<<":
                for source in reversed(item.value) if isinstance(item, SequenceNode) else [item]:
                    fields |= self.fields(self._expect(source, MappingNode, "`<<`"), depth + 1)
            else:
                fields[self._name(key)] = item
        return fields

    def _name(self, key: Node) -> str:
        name: str = self._expect(key, ScalarNode, "the name of a field").value
        # Indented with no-break spaces, a field would be an unknown one further up, and be ignored.
        if not name.isascii() and (confusable := find_confusable(self._source(key), name)):
            raise UnreadableYaml(_line(key), *confusable)
        return name

    def _value(self, node: Node, shape: Shape, field: str) -> Any:
        if node.tag == f"{TAG}null" or (node.tag == PLAIN and node.value in _NULL):
            return None
        if shape is str:
            return self._expect(node, ScalarNode, field).value
        if shape is bool:
            return self._flag(node, field)
        if shape is object:
            return self._data(node, 0)
        if isinstance(shape, list):
            return self._items(self._expect(node, SequenceNode, field), shape[0], field)
        return self._mapping(self._expect(node, MappingNode, field), shape)

    def _items(self, node: Node, shape: Shape, field: str) -> list[Any]:
        self._count(node, 0, len(node.value))
        items = (self._value(item, shape, f"an item of {field}") for item in node.value)
        return [item or ("" if shape is str else {}) for item in items]

    def _mapping(self, node: Node, shapes: Mapping[str, Shape]) -> dict[str, Any]:
        values = {
            name: self._value(item, shape, f"`{name}`")
            for name, item in self.fields(node).items()
            if (shape := shapes.get(name, shapes.get("*")))
        }
        return {name: value for name, value in values.items() if value not in (None, "")}

    def _flag(self, node: Node, field: str) -> bool:
        flag = self._data(self._expect(node, ScalarNode, field), 0)
        if not isinstance(flag, bool):
            raise UnreadableYaml(_line(node), f"text as {field}", "true or false, without quotes")
        return flag

    def _data(self, node: Node, depth: int) -> Any:
        self._count(node, depth, 1)
        if isinstance(node, MappingNode):
            return {name: self._data(item, depth + 1) for name, item in self.fields(node).items()}
        if isinstance(node, SequenceNode):
            return [self._data(item, depth + 1) for item in node.value]
        return node.value if node.tag == f"{TAG}str" else _scalar(node.value)

    def _expect(self, node: Node, kind: type[Node], field: str) -> Node:
        if isinstance(node, kind):
            return node
        source = self._source(node)
        mismatch = f"{_NAMES[type(node)]} as {field}", _NAMES[kind]
        raise UnreadableYaml(_line(node), *(describe_foreign_line(source) or find_confusable(source) or mismatch))

    def _count(self, node: Node, depth: int, values: int) -> None:
        self._remaining -= values
        if depth > MAX_DEPTH:
            raise UnreadableYaml(_line(node), "an alias that contains itself", f"at most {MAX_DEPTH} levels")
        if self._remaining < 0:
            raise UnreadableYaml(_line(node), "aliases that expand to too many values", f"at most {self._limit}")

    def _source(self, node: Node) -> str:
        return split_lines(self._text)[_line(node) - 1]


def _scalar(text: str) -> object:
    if text in ("true", "false"):
        return text == "true"
    # This import takes longer than reading most kubeconfigs.
    from core.model.parsing.yaml_scalars import object_scalar

    return object_scalar(text, ())


def _line(node: Node) -> int:
    line: int = node.start_mark.line
    return line + 1
