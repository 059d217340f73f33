"""Parses and formats Kubernetes quantities, such as "250m" and "1.5Gi", and formats sizes."""

from __future__ import annotations

_FRACTIONS = {"n": 1e-9, "u": 1e-6, "m": 1e-3}
_MULTIPLES = {
    **{"k": 10**3, "M": 10**6, "G": 10**9, "T": 10**12, "P": 10**15, "E": 10**18},
    **{"Ki": 2**10, "Mi": 2**20, "Gi": 2**30, "Ti": 2**40, "Pi": 2**50, "Ei": 2**60},
}
_FACTORS = {"": 1.0, **_FRACTIONS, **_MULTIPLES}


def parse_quantity(text: str) -> float:
    """Parse any quantity: "250m" → 0.25, "128Mi" → 134217728.

    Raises:
        ValueError: the text is not a valid quantity.
    """
    number, suffix = _split(text)
    if suffix not in _FACTORS:
        raise ValueError(f"{text!r} is not a valid quantity")
    return float(number) * _FACTORS[suffix]


def memory_bytes(amount: str) -> int:
    """The exact bytes of an amount of memory in a document ("256Mi"), which has no fraction."""
    number, suffix = _split(amount)
    return int(number) * _MULTIPLES.get(suffix, 1)


def nano_processors(amount: str) -> int:
    """The exact billionths of a processor of an amount of CPU in a document ("500m", "2")."""
    number, suffix = _split(amount)
    return int(number) * (10**6 if suffix == "m" else 10**9)


def cpu_text(cores: float) -> str:
    """Format cores like Kubernetes: "250m", "1.5"."""
    return f"{cores * 1000:.0f}m" if cores < 1 else f"{cores:.1f}"


def memory_text(size: float) -> str:
    """Format bytes in the largest suitable unit: "300Mi", "1.5Gi"."""
    for unit in ("", "Ki", "Mi", "Gi"):
        if size < 1024:
            return f"{round(size, 1 if unit == 'Gi' and size < 10 else 0):g}{unit}"
        size /= 1024
    return f"{size:.1f}Ti"


def size_text(size: float) -> str:
    """Format the bytes of a file, a disk or a transfer: "40 kB", "1.5 GB"."""
    for unit in ("bytes", "kB", "MB", "GB"):
        if size < 999.5:
            return f"{round(max(size, 0), 1 if size < 100 and unit != 'kB' else 0):g} {unit}"
        size /= 1000
    return f"{size:.1f} TB"


def _split(text: str) -> tuple[str, str]:
    if text[-2:] in _MULTIPLES and text.endswith("i"):
        return text[:-2], text[-2:]
    return (text[:-1], text[-1]) if text[-1:].isalpha() else (text, "")
