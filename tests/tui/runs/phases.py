"""Finds the phase of every step that the backend can make, by reading its source."""

from __future__ import annotations

import ast
import importlib
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path

ROOT = Path(__file__).parents[3]

Function = ast.FunctionDef | ast.AsyncFunctionDef


@dataclass(frozen=True)
class Module:
    """A module's calls, each with the functions around it, outermost first."""

    name: str
    tree: ast.Module
    calls: tuple[tuple[ast.Call, tuple[Function, ...]], ...]


def _calls(node: ast.AST, around: tuple[Function, ...] = ()) -> Iterator[tuple[ast.Call, tuple[Function, ...]]]:
    if isinstance(node, ast.Call):
        yield node, around
    for child in ast.iter_child_nodes(node):
        yield from _calls(child, (*around, node) if isinstance(node, Function) else around)


def module_of(name: str, source: str) -> Module:
    tree = ast.parse(source)
    return Module(name, tree, tuple(_calls(tree)))


@cache
def backend_modules() -> tuple[Module, ...]:
    """The modules that know steps; the simulator's shell has another class of that name."""
    sources = {file: file.read_text() for file in (ROOT / "core").rglob("*.py") if "simulator" not in file.parts}
    return tuple(
        module_of(".".join(file.relative_to(ROOT).with_suffix("").parts), source)
        for file, source in sources.items()
        if "step" in source.lower()
    )


def phases_in(modules: tuple[Module, ...], computed: Collection[str] = ()) -> tuple[set[str], set[str]]:
    """The phases that reach `Step` through any chain of parameters, and the expressions that are no constants.

    The expressions in `computed` are not followed.
    """
    phases, expressions = set[str](), set[str]()
    pending, seen = [("", "Step", 3, "phase"), ("", "replace", 99, "phase")], set()
    while pending:
        home, function, place, keyword = pending.pop()
        for module in (module for module in modules if home in ("", module.name)):
            for argument, around in _arguments(module, function, place, keyword):
                expression = f"{module.name}: {ast.unparse(argument)}"
                if expression not in computed and (parameter := _parameter(module, argument, around)):
                    pending += [parameter] if parameter not in seen else []
                    seen.add(parameter)
                elif values := _values(module, argument, around):
                    phases |= values
                else:
                    expressions.add(expression)
    return phases, expressions


def _arguments(module: Module, name: str, place: int, keyword: str) -> Iterator[tuple[ast.expr, tuple[Function, ...]]]:
    for call, around in module.calls:
        if getattr(call.func, "attr", getattr(call.func, "id", "")) == name:
            named = [argument.value for argument in call.keywords if argument.arg == keyword]
            yield from ((argument, around) for argument in named or _unpacked(call, around)[place : place + 1])


def _unpacked(call: ast.Call, around: tuple[Function, ...]) -> list[ast.expr]:
    """The positional arguments, with the items of starred tuples, also of those in local variables."""
    arguments: list[ast.expr] = []
    for argument in call.args:
        starred = argument.value if isinstance(argument, ast.Starred) else None
        values = _assigned(starred.id, around) if isinstance(starred, ast.Name) else [starred]
        arguments += values[0].elts if len(values) == 1 and isinstance(values[0], ast.Tuple) else [argument]
    return arguments


def _assigned(name: str, around: tuple[Function, ...]) -> Sequence[ast.expr | None]:
    assignments = (node for function in around for node in ast.walk(function) if isinstance(node, ast.Assign))
    return [node.value for node in assignments if ast.unparse(node.targets[0]) == name]


def _parameter(module: Module, argument: ast.expr, around: tuple[Function, ...]) -> tuple[str, str, int, str] | None:
    """If the argument is a parameter: the module that may call its function, that function, its place and name."""
    for function in reversed(around):
        names = [parameter.arg for parameter in function.args.args if parameter.arg != "self"]
        keywords = [parameter.arg for parameter in function.args.kwonlyargs]
        if isinstance(argument, ast.Name) and argument.id in (*names, *keywords):
            place = names.index(argument.id) if argument.id in names else 99
            return module.name if function.name.startswith("_") else "", function.name, place, argument.id
    return None


def _values(module: Module, argument: ast.expr, around: tuple[Function, ...]) -> set[str]:
    """The texts that a literal, a module's constant or a local variable with a literal stands for."""
    if isinstance(argument, ast.Constant):
        return {str(argument.value)}
    if not isinstance(argument, ast.Name):
        return set()
    if argument.id.isupper():
        return {getattr(importlib.import_module(module.name), argument.id)}
    values = _assigned(argument.id, around)
    literals = [value.value for value in values if isinstance(value, ast.Constant)]
    return set(map(str, literals)) if len(literals) == len(values) else set()


def tabled_phases(module_name: str) -> set[str]:
    """The first texts of a module's tuples with a phase, a title, a reconciler and a deadline."""
    by_name: Mapping[str, Module] = {module.name: module for module in backend_modules()}
    rows = (node.elts for node in ast.walk(by_name[module_name].tree) if isinstance(node, ast.Tuple))
    return {str(row[0].value) for row in rows if len(row) == 4 and isinstance(row[0], ast.Constant)}
