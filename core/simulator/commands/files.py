"""Commands for files: those that Gondolier sends, that units run before their programs, and that users type."""

from __future__ import annotations

import base64
import gzip
import re
import shlex

from core.simulator.errors import no_file
from core.simulator.machine.kernel import ARP_TABLE
from core.simulator.machine.machine import Machine
from core.simulator.shell.calls import Call, command
from core.simulator.shell.scripts import script


@script(r"if \[ -e .+ \]; then base64 -w0 < ")
async def read(call: Call, text: str) -> int:
    """Prints a file's content in base64, or "absent-" if it does not exist."""
    path = shlex.split(text.partition("[ -e ")[2].partition(" ]; then")[0])[0]
    content = call.machine.files.read(path)
    call.out("absent-\n" if content is None else base64.b64encode(content).decode())
    return 0


@command("test", "[")
async def test(call: Call) -> int:
    """Supports -d, -e, -f, -s, -r, -x and -L for paths, -n, -z, = and != for texts, and a leading "!"."""
    words = [word for word in call.arguments if word != "]"]
    negated = words[:1] == ["!"]
    return 0 if _evaluate(call.machine, words[negated:]) != negated else 1


def _evaluate(machine: Machine, words: list[str]) -> bool:
    if len(words) == 3:
        return (words[0] == words[2]) == (words[1] in ("=", "=="))
    if len(words) < 2:
        return bool(words and words[0])
    flag, value = words
    if flag in ("-n", "-z"):
        return bool(value) == (flag == "-n")
    entry = machine.files.entry(value, follow=flag != "-L")
    if entry is None:
        return False
    kinds = {"-d": entry.kind == "d", "-f": entry.kind == "f", "-L": entry.kind == "l", "-s": entry.size > 0}
    return kinds.get(flag, bool(entry.mode & 0o111) if flag == "-x" else True)


@command("cat")
async def cat(call: Call) -> int:
    """Prints files, or standard input."""
    for path in call.arguments:
        kernel = call.machine.kernel
        content = kernel.arp_table.encode() if path == ARP_TABLE else call.machine.files.read(path)
        if content is None:
            raise no_file(path)
        call.stdout.write(content)
    if not call.arguments:
        call.stdout.write(await call.stdin.read())
    return 0


@command("ls")
async def ls(call: Call) -> int:
    """Lists directories; -l adds mode, owner, group and size."""
    flags = "".join(word for word in call.arguments if word.startswith("-"))
    for path in [word for word in call.arguments if not word.startswith("-")] or ["/root"]:
        entry = call.machine.files.entry(path)
        if entry is None:
            call.err(f"ls: cannot access '{path}': No such file or directory\n")
            return 2
        names = call.machine.files.listing(path) if entry.kind == "d" else [path]
        for name in names:
            call.out(f"{_long(call.machine, path, name) if 'l' in flags else name}\n")
    return 0


def _long(machine: Machine, folder: str, name: str) -> str:
    entry = machine.files.entry(name if name.startswith("/") else f"{folder}/{name}", follow=False)
    if entry is None:
        return name
    arrow = f" -> {entry.target}" if entry.kind == "l" else ""
    kind = "-" if entry.kind == "f" else entry.kind
    return f"{kind}{entry.mode:04o} {entry.owner:8} {entry.group:8} {entry.size:>9} {name}{arrow}"


@command("mv")
async def mv(call: Call) -> int:
    """Renames a file or directory."""
    source, target = (word for word in call.arguments if not word.startswith("-"))
    if not call.machine.files.exists(source):
        call.err(f"mv: cannot stat '{source}': No such file or directory\n")
        return 1
    call.machine.files.move(source, target)
    return 0


@command("rm")
async def rm(call: Call) -> int:
    """Removes files; with -r also directories; with -f ignores missing ones."""
    flags = "".join(word for word in call.arguments if word.startswith("-"))
    status = 0
    for path in (word for word in call.arguments if not word.startswith("-")):
        reason = "Is a directory" if call.machine.files.is_directory(path) and "r" not in flags else ""
        if reason or (not call.machine.files.remove(path) and "f" not in flags):
            call.err(f"rm: cannot remove '{path}': {reason or 'No such file or directory'}\n")
            status = 1
    return status


@command("ln")
async def ln(call: Call) -> int:
    """Creates a symbolic link (-s)."""
    target, path = (word for word in call.arguments if not word.startswith("-"))
    if call.machine.files.entry(path, follow=False) and "-sf" not in call.arguments:
        call.err(f"ln: failed to create symbolic link '{path}': File exists\n")
        return 1
    call.machine.files.link(path, target)
    return 0


@command("mkdir")
async def mkdir(call: Call) -> int:
    """Creates directories and their parents."""
    for path in (word for word in call.arguments if not word.startswith("-")):
        call.machine.files.mkdir(path)
    return 0


@command("touch")
async def touch(call: Call) -> int:
    """Creates empty files, or sets the time of those that exist; with -c it does nothing."""
    for path in () if "-c" in call.arguments else call.arguments:
        if call.machine.files.exists(path):
            call.machine.files.touch(path, call.machine.clock())
        else:
            call.machine.files.write(path, b"")
    return 0


@command("grep")
async def grep(call: Call) -> int:
    """Searches standard input or files; supports -q, -x, -F, -c and -v."""
    flags = "".join(word[1:] for word in call.arguments if word.startswith("-"))
    pattern, *paths = (word for word in call.arguments if not word.startswith("-"))
    text = "".join(call.machine.files.text(path) for path in paths) if paths else (await call.stdin.read()).decode()
    pattern = re.escape(pattern) if "F" in flags else pattern
    match = re.compile(pattern).fullmatch if "x" in flags else re.compile(pattern).search
    matching = [line for line in text.splitlines() if bool(match(line)) != ("v" in flags)]
    if "c" in flags:
        call.out(f"{len(matching)}\n")
    elif "q" not in flags:
        call.out("".join(f"{line}\n" for line in matching))
    return 0 if matching else 1


@command("head", "tail")
async def head_or_tail(call: Call) -> int:
    """Prints the first or last lines of standard input or a file; -n is their number."""
    words = list(call.arguments)
    count = 10
    if words and words[0].startswith("-n"):
        first = words.pop(0)
        count = int(first[2:] or words.pop(0))
    text = call.machine.files.text(words[0]) if words else (await call.stdin.read()).decode()
    lines = text.splitlines(keepends=True)
    call.out("".join(lines[:count] if call.argv[0].endswith("head") else lines[-count:]))
    return 0


@command("gzip")
async def compress(call: Call) -> int:
    """`gzip -c FILE` compresses to standard output; `gzip -dc` decompresses standard input."""
    if call.arguments[0].startswith("-d"):
        call.stdout.write(gzip.decompress(await call.stdin.read()))
        return 0
    path = call.arguments[-1]
    content = call.machine.files.read(path)
    if content is None:
        raise no_file(path)
    call.stdout.write(gzip.compress(content, 1))
    return 0
