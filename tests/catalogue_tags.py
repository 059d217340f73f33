"""Before a release: `python -m tests.catalogue_tags` names the catalogue's images that have newer tags.

It needs skopeo and the internet, and exits with 1 if a tag is gone, or its series has a later release.
"""

from __future__ import annotations

import json
import re
import subprocess
import sys
from collections.abc import Iterable

from core.catalogue import library


def numbers(tag: str) -> tuple[int, ...]:
    return tuple(map(int, re.findall(r"\d+", tag)))


def later_tags(tag: str, published: Iterable[str]) -> list[str]:
    """Those of the same form, the newest first."""
    form = re.compile(r"\d+".join(map(re.escape, re.split(r"\d+", tag))))
    return sorted((each for each in published if form.fullmatch(each) and numbers(each) > numbers(tag)), key=numbers)[
        ::-1
    ]


def fault(tag: str, published: list[str]) -> str:
    """A tag with fewer than three numbers names a series, and moves by itself."""
    if tag not in published:
        return "is not published"
    later = [each for each in later_tags(tag, published) if numbers(each)[0] == numbers(tag)[0]]
    return f"lacks the fixes of {later[0]}" if later and re.match(r"\d+\.\d+\.\d+", tag) else ""


def main() -> int:
    faults = 0
    for image in sorted({entry.image for entry in library().entries.values() if entry.image}):
        repository, _, tag = image.rpartition(":")
        published = json.loads(subprocess.check_output(["skopeo", "list-tags", f"docker://{repository}"]))["Tags"]
        problem, later = fault(tag, published), later_tags(tag, published)
        faults += bool(problem)
        print(image, problem or (f"may no longer be rebuilt: the newest is {later[0]}" if later else "is the newest"))
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
