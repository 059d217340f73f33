"""Decodes the protobuf messages that kubectl's typed clients send; responses are always JSON.

Source: kubernetes.io, "API Concepts", "Kubernetes Protobuf encoding"; protobuf.dev, "Encoding".
"""

from __future__ import annotations

import base64
from collections.abc import Callable, Iterator
from typing import Any

from core.simulator.kubernetes.errors import bad_request
from core.simulator.kubernetes.unstructured import Object
from core.simulator.kubernetes.web.protobuf_messages import MESSAGES

MEDIA = "application/vnd.kubernetes.protobuf"
_MAGIC = b"k8s\x00"
_VARINT, _LENGTH = 0, 2
_LIST, _MAP = "*", "map "
_VARINT_BITS = 64


def decode(body: bytes) -> Object:
    """Decode the object in a body.

    Raises:
        ApiError: 400, the body is invalid, or contains fields that are missing in the table of messages.
    """
    if not body.startswith(_MAGIC):
        raise bad_request("provided data does not appear to be a protobuf message, expected prefix 6b 38 73 00")
    try:
        envelope = _message("Unknown", body[len(_MAGIC) :])
        type_meta: Object = envelope.get("typeMeta", {})
        return type_meta | _message(type_meta.get("kind", ""), base64.b64decode(envelope.get("raw", "")))
    except (IndexError, UnicodeDecodeError):
        raise bad_request("the protobuf message ends too soon, or has a string that is not valid UTF-8") from None


def _message(name: str, content: bytes) -> Object:
    table = MESSAGES.get(name)
    if table is None:
        raise bad_request(f"the simulated API server does not support {name or 'this message'} in protobuf: send JSON")
    message: Object = {}
    for number, value in _fields(content):
        if number not in table:
            raise bad_request(
                f"the simulated API server does not support field {number} of {name} in protobuf: send JSON"
            )
        key, kind = table[number]
        _add_field(message, key, kind, value)
    return message


def _add_field(message: Object, key: str, kind: str, value: bytes | int) -> None:
    if kind.startswith(_LIST):
        message.setdefault(key, []).append(_value(kind[1:], value))
    elif kind.startswith(_MAP):
        entry = dict(_fields(_bytes(value)))
        name = _bytes(entry.get(1, b"")).decode()
        message.setdefault(key, {})[name] = _value(kind.removeprefix(_MAP), entry.get(2, b""))
    elif kind != "ignored" and (read := _value(kind, value)) not in ("", {}):
        # Empty values count as absent: typed clients also write empty strings.
        message[key] = read


def _value(kind: str, value: bytes | int) -> Any:
    plain = _PLAIN.get(kind)
    return plain(value) if plain else _message(kind, _bytes(value))


def _int_or_string(value: bytes | int) -> int | str:
    message = _message("IntOrString", _bytes(value))
    return str(message.get("text", "")) if message.get("type") else int(message.get("number", 0))


def _number(value: bytes | int) -> int:
    """A signed number; negative ones are encoded as very large unsigned ones."""
    unsigned = value if isinstance(value, int) else 0
    return unsigned - (1 << _VARINT_BITS) if unsigned >> (_VARINT_BITS - 1) else unsigned


def _bytes(value: bytes | int) -> bytes:
    if isinstance(value, int):
        raise bad_request("the protobuf message has a number where bytes are expected")
    return value


_PLAIN: dict[str, Callable[[bytes | int], Any]] = {
    "text": lambda value: _bytes(value).decode(),
    "bytes": lambda value: base64.b64encode(_bytes(value)).decode(),
    "number": _number,
    "flag": bool,
    "either": _int_or_string,
}


def _fields(content: bytes) -> Iterator[tuple[int, bytes | int]]:
    """The numbers and values of a message's fields; a value is a number, or bytes for all other types."""
    position = 0
    while position < len(content):
        tag, position = _varint(content, position)
        value, position = _varint(content, position)
        if tag & 7 == _VARINT:
            yield tag >> 3, value
        elif tag & 7 == _LENGTH and position + value <= len(content):
            yield tag >> 3, content[position : position + value]
            position += value
        else:
            raise bad_request("the protobuf message cannot be read")


def _varint(content: bytes, position: int) -> tuple[int, int]:
    number = shift = 0
    while True:
        byte = content[position]
        number |= (byte & 0x7F) << shift
        position, shift = position + 1, shift + 7
        if not byte & 0x80:
            return number, position
        if shift > _VARINT_BITS:
            raise bad_request("the protobuf message has a number that is too long")
