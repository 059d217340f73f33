"""A drop-in `dataclass` for the modules that the console needs for its first rows.

The standard one compiles six methods for each frozen class, most of which are never called: a sixth of the console's
start. This one makes the same class, and compiles each method when it is first used.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any, NoReturn

__all__ = ["dataclass"]

_RECORD = {"frozen": True, "slots": True}
_NO_METHODS = {"init": False, "repr": False, "eq": False}

_OPTIONS_FOR: Mapping[str, Mapping[str, bool]] = {
    "__init__": {"init": True, **_RECORD},
    "__repr__": {"repr": True},
    "__eq__": {"eq": True},
    "__hash__": {"unsafe_hash": True},
}
"""For each method, the options of `dataclass` that generate it."""


@dataclasses.dataclass(frozen=True, slots=True)
class _Template:
    """Holds what all records share: the options, which subclasses and pydantic read, and the methods for copies."""


def _refuse_change(record: object, name: str, value: object = None) -> NoReturn:
    raise dataclasses.FrozenInstanceError(f"cannot change field {name!r}")


_SHARED = {name: vars(_Template)[name] for name in ("__dataclass_params__", "__getstate__", "__setstate__")}
_SHARED |= {"__setattr__": _refuse_change, "__delattr__": _refuse_change}


class _LazyMethod:
    """A descriptor that replaces itself with the real method on first use. `declare` returns the class as written."""

    def __init__(self, owner: type, name: str, declare: Callable[[], type]) -> None:
        self._owner, self._name, self._declare = owner, name, declare

    def __get__(self, instance: object, cls: type | None = None) -> Any:
        method = _plain_init(self._owner) if self._name == "__init__" and _is_plain(self._owner) else self._standard()
        setattr(self._owner, self._name, method)
        return method.__get__(instance, cls)

    def _standard(self) -> Any:
        twin: type = dataclasses.dataclass(**{**_NO_METHODS, **_OPTIONS_FOR[self._name]})(self._declare())
        return vars(twin)[self._name]


def _is_plain(record: Any) -> bool:
    """Whether a record's constructor only stores positional arguments."""
    fields = dataclasses.fields(record)
    positional = record.__match_args__ == tuple(field.name for field in fields)
    has_factory = any(field.default_factory is not dataclasses.MISSING for field in fields)
    return positional and not has_factory and not hasattr(record, "__post_init__")


def _plain_init(record: Any) -> Any:
    """A constructor that fills the slots directly; the standard one takes longer both to make and to call."""
    fields, names = dataclasses.fields(record), record.__match_args__
    scope = {f"__set_{name}": getattr(record, name).__set__ for name in names}
    body = "; ".join(f"__set_{name}(self, {name})" for name in names)
    exec(f"def __init__(self, {', '.join(names)}): {body or 'pass'}", scope)
    init = scope["__init__"]
    init.__qualname__ = f"{record.__qualname__}.__init__"
    init.__defaults__ = tuple(field.default for field in fields if field.default is not dataclasses.MISSING)
    init.__annotations__ = {**{field.name: field.type for field in fields}, "return": None}
    return init


def _lazy_record(cls: type) -> type:
    # Without a docstring, the standard decorator would compute one from the signature.
    cls.__doc__ = cls.__doc__ or f"{cls.__name__}(...)"
    declare = partial(type(cls), cls.__name__, cls.__bases__, dict(vars(cls)))
    record: type = dataclasses.dataclass(slots=True, **_NO_METHODS)(cls)
    for name, member in (_SHARED | {name: _LazyMethod(record, name, declare) for name in _OPTIONS_FOR}).items():
        setattr(record, name, member)
    return record


def _dataclass(cls: type | None = None, /, **options: bool) -> Any:
    """A `dataclass` decorator that compiles the methods of records lazily.

    Classes with other options, inherited fields or their own special methods are left to the standard decorator.
    """
    if cls is None:
        return partial(_dataclass, **options)
    if options != _RECORD or dataclasses.is_dataclass(cls) or vars(cls).keys() & {*_OPTIONS_FOR, *_SHARED}:
        return dataclasses.dataclass(**options)(cls)
    return _lazy_record(cls)


if TYPE_CHECKING:
    from dataclasses import dataclass
else:
    dataclass = _dataclass
