"""A lazy dataclass behaves like a standard one."""

from __future__ import annotations

import copy
import dataclasses
import inspect
from typing import Any

import msgspec
import pytest
from pydantic import TypeAdapter

from core.support import lazy_dataclasses


def _declare(module: Any) -> Any:
    @module.dataclass(frozen=True, slots=True)
    class Port:
        number: int
        protocol: str = "tcp"
        notes: list[str] = dataclasses.field(default_factory=list, compare=False)
        password: str = dataclasses.field(default="", repr=False, kw_only=True)

        def __post_init__(self) -> None:
            if self.number < 0:
                raise ValueError("negative")

    return Port


@pytest.fixture(params=[dataclasses, lazy_dataclasses], ids=["standard", "lazy"])
def port(request: pytest.FixtureRequest) -> Any:
    return _declare(request.param)


def test_construction_comparison_and_text(port: Any) -> None:
    assert port(80) == port(80, "tcp", ["ignored"]) != port(80, "udp")
    assert len({port(80), port(80, notes=["ignored"]), port(81)}) == 2
    assert repr(port(80, password="secret")).endswith("Port(number=80, protocol='tcp', notes=[])")
    assert port(80).notes is not port(80).notes
    with pytest.raises(ValueError, match="negative"):
        port(-1)


def test_it_is_frozen_but_can_be_copied(port: Any) -> None:
    with pytest.raises(dataclasses.FrozenInstanceError):
        port(80).number = 81
    with pytest.raises(dataclasses.FrozenInstanceError):
        del port(80).number
    assert copy.deepcopy(port(81)) == dataclasses.replace(port(80), number=81)


def test_libraries_decode_it_before_its_first_use(port: Any) -> None:
    assert msgspec.convert({"number": 80}, port) == TypeAdapter(port).validate_python({"number": 80}) == port(80)


def test_a_subclass_adds_fields(port: Any) -> None:
    @lazy_dataclasses.dataclass(frozen=True, slots=True)
    class Named(port):
        name: str = ""

    assert [field.name for field in dataclasses.fields(Named)] == ["number", "protocol", "notes", "password", "name"]


@pytest.mark.parametrize("module", [dataclasses, lazy_dataclasses])
def test_a_plain_constructor(module: Any) -> None:
    declared = type("Port", (), {"__annotations__": {"number": int, "protocol": str}, "protocol": "tcp"})
    port = module.dataclass(frozen=True, slots=True)(declared)
    assert dataclasses.astuple(port(80)) == (80, "tcp")
    assert dataclasses.astuple(port(protocol="udp", number=53)) == (53, "udp")
    assert str(inspect.signature(port)) == "(number: int, protocol: str = 'tcp') -> None"
    with pytest.raises(TypeError, match=r"Port.__init__.. missing .* 'number'"):
        port()


def test_an_own_method_is_kept() -> None:
    @lazy_dataclasses.dataclass(frozen=True, slots=True)
    class Token:
        text: str

        def __repr__(self) -> str:
            return "hidden"

    assert repr(Token("secret")) == "hidden"


def test_signature_and_schema_are_the_standard_ones() -> None:
    lazy, standard = _declare(lazy_dataclasses), _declare(dataclasses)
    assert inspect.signature(lazy) == inspect.signature(standard)
    assert TypeAdapter(lazy).json_schema() == TypeAdapter(standard).json_schema()
    assert msgspec.json.schema(lazy) == msgspec.json.schema(standard)


def test_only_the_methods_in_use_are_compiled() -> None:
    port = _declare(lazy_dataclasses)
    port(80)
    assert [name for name in ("__init__", "__eq__", "__repr__") if inspect.isfunction(vars(port)[name])] == ["__init__"]
