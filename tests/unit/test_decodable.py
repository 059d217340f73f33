"""Two threads can be the first to decode a type."""

from __future__ import annotations

import ast
import re
import subprocess
import sys
from collections.abc import Iterator

from tests.unit.source_files import ROOT, sources

_RACE = """
import msgspec, threading, time
from core.support.decodable import decodable

examining = threading.Event()

def slowly():
    examining.set()
    time.sleep(0.2)
    return int

class Inner(msgspec.Struct):
    number: "slowly()"

class Outer(msgspec.Struct):
    inner: Inner

def decode():
    return msgspec.json.decode(b'{"inner": {"number": 7}}', type=decodable(Outer))

threading.Thread(target=decode).start()
examining.wait()
print(decode().inner.number)
"""

_CALL = re.compile(r"msgspec\.(convert|\w+\.(decode|Decoder))")


def unguarded_types(source: str) -> Iterator[ast.expr]:
    for call in ast.walk(ast.parse(source)) if "msgspec" in source else ():
        if isinstance(call, ast.Call) and _CALL.fullmatch(name := ast.unparse(call.func)):
            types = [*call.args[0 if name.endswith("Decoder") else 1 :]]
            types += [keyword.value for keyword in call.keywords if keyword.arg == "type"]
            yield from (each for each in types if not ast.unparse(each).startswith(("decodable(", "dict[str, Any]")))


def test_a_thread_waits_while_another_examines_the_type() -> None:
    assert subprocess.check_output([sys.executable, "-c", _RACE], text=True) == "7\n"


def test_every_decoded_type_is_guarded() -> None:
    """The simulator decodes on its event loop alone."""
    files = [file for file in sources() if not file.is_relative_to(ROOT / "core/simulator")]
    assert [file.name for file in files if any(unguarded_types(file.read_text(encoding="utf-8")))] == ["decodable.py"]
